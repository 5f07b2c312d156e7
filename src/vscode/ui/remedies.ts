import type { ClusterEntry } from '../../runtime/cluster/clusterEntry';
import type { StoredBackup } from '../../core/backups/backup';
import { refillHelps } from '../../core/backups/policyBackup';
import { PERMISSIONS } from '../../core/config/permissions';
import { isMissingFromFolder } from '../../core/verdict/verdict';
import type { Verdict } from '../../core/verdict/verdict';
import { commands } from '../../ids';
import type { CommandId } from '../../ids';

/** The command that solves a problem. */
export interface Remedy {
  command: CommandId;
  /** The title of its button in a notification. */
  title: string;
  /** The words that announce it in a row. */
  hint: string;
  /** The context value that gives the row its button. */
  menu: string;
}

function remedy(command: CommandId, title: string, verb: string): Remedy {
  return { command, title, hint: `click to ${verb}`, menu: `problem+${verb.replace(' ', '')}` };
}

export const BACK_UP = remedy(commands.createBackup, 'Back Up Now', 'back up');
export const CHOOSE_FOLDERS = remedy(commands.chooseFolders, 'Choose Folders…', 'choose');
const VERIFY = remedy(commands.verifyBackup, 'Verify', 'verify');
const COPY = remedy(commands.copyBackups, 'Copy', 'copy');
const REFILL = remedy(commands.refillFolder, 'Refill from Copies…', 'refill');
export const REPLACE = {
  ...REFILL,
  title: 'Replace from Copy…',
  hint: 'click to replace from copy',
};
const ACKNOWLEDGE = remedy(commands.acknowledgeLoss, 'Acknowledge…', 'acknowledge');
/** The cluster's page explains the problem, and has its buttons. */
export const REVIEW = {
  ...remedy(commands.showProtection, 'Review and Fix…', 'fix'),
  menu: 'problem',
};
export const UPDATE_SECRETS = {
  ...remedy(commands.setUpSchedules, 'Update Secrets…', 'update'),
  menu: 'problem',
};
const OPEN_CONFIGURATION = {
  ...remedy(commands.openConfig, 'Open Configuration', 'open'),
  menu: 'problem',
};
const RESTORE = remedy(commands.restoreBackup, 'Restore…', 'restore');
const REHEARSE = remedy(commands.rehearseRestore, 'Rehearse…', 'rehearse');
const RESOLVE = remedy(commands.resolveRestore, 'Resolve…', 'resolve');

/** By the problem's code. What can't be read has an error row with a retry instead. */
const REMEDIES: Readonly<Record<string, Remedy>> = {
  noBackup: BACK_UP,
  vanished: ACKNOWLEDGE,
  damaged: BACK_UP,
  missing: ACKNOWLEDGE,
  unverified: VERIFY,
  onlyCopy: BACK_UP,
  rehearsalFailed: BACK_UP,
  incomplete: BACK_UP,
  partial: BACK_UP,
  foldersUndecided: CHOOSE_FOLDERS,
  foldersPending: BACK_UP,
  selectionWider: BACK_UP,
  newPlace: BACK_UP,
  gap: REVIEW,
  emptied: REVIEW,
  unmounted: REVIEW,
  liveDatabase: remedy(commands.dumpDatabases, 'Protect Databases…', 'turn on'),
  databaseNotDumped: REVIEW,
  databaseCrashed: REVIEW,
  dumpOnly: REHEARSE,
  rewritten: REVIEW,
  dumpInexact: REVIEW,
  notReached: REVIEW,
  writtenOutside: REVIEW,
  mountedOver: REVIEW,
  staleMount: REVIEW,
  noFiles: REVIEW,
  folderSkipped: REVIEW,
  projectFilesMissing: REVIEW,
  imageNotSaved: REVIEW,
  notExported: REVIEW,
  secretNotStored: REVIEW,
  noSecretValue: REVIEW,
  changedWhileRead: REVIEW,
  unusedExclusion: REVIEW,
  undated: BACK_UP,
  keysChanged: BACK_UP,
  dataUnread: VERIFY,
  settingsOff: OPEN_CONFIGURATION,
  mistake: OPEN_CONFIGURATION,
  notOpened: remedy(commands.enterSecrets, 'Enter Secrets…', 'enter'),
  outdatedSecrets: UPDATE_SECRETS,
  overdue: BACK_UP,
  platformOverdue: {
    ...remedy(commands.backUpWithOptions, 'Back Up with Options…', 'back up'),
    menu: 'problem',
  },
  missed: BACK_UP,
  copyDamaged: COPY,
  notCopied: COPY,
  undelivered: remedy(commands.testNotification, 'Send Test Notification', 'test'),
  failed: BACK_UP,
  checkOverdue: VERIFY,
  rehearsalOverdue: REHEARSE,
  pruneStopped: remedy(commands.pruneCluster, 'Show Why', 'see why'),
  noLeader: remedy(commands.recoverCluster, 'Recover Quorum or Unseal…', 'recover'),
  halfRestored: BACK_UP,
  unfinishedRestore: RESOLVE,
  stopped: RESOLVE,
  otherCluster: RESTORE,
};

/**
 * Returns the command that solves a problem, if one does.
 *
 * @param id of the backup that has the problem
 */
export function remedyFor(
  code: string,
  verdict: Verdict | undefined,
  { backups, vanished }: Pick<ClusterEntry, 'backups' | 'vanished'>,
  id?: string,
): Remedy | undefined {
  if (code === 'damaged' && backups.some((one) => one.id === id && one.canReplace)) return REPLACE;
  if (code === 'missing' || code === 'vanished') {
    // Accepting a loss is the last resort.
    const lostIds = new Set(vanished.map(({ id }) => id));
    const isLost = (one: StoredBackup) =>
      code === 'missing' ? isMissingFromFolder(one) : one.ids.some((id) => lostIds.has(id));
    if (backups.some((one) => one.intactCopy !== undefined && isLost(one))) return REFILL;
  }
  if (code === 'onlyCopy' && verdict?.reasons.some((one) => one.madeElsewhere)) return undefined;
  if (code === 'onlyCopy' && verdict?.reasons.some((one) => one.awaitsRestore)) return RESTORE;
  if (code === 'onlyCopy' && verdict?.backup && refillHelps(verdict.backup))
    return verdict.backup.canReplace ? REPLACE : REFILL;
  const field = verdict?.reasons.find((reason) => reason.code === code)?.needsPermission;
  if (field === undefined) return REMEDIES[code];
  const { action, button } = PERMISSIONS[field];
  return { ...REVIEW, command: commands[action], title: `${button}…` };
}
