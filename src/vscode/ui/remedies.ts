import type { ClusterEntry } from '../../runtime/cluster/clusterEntry';
import type { StoredBackup } from '../../core/backups/backup';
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

export const BACK_UP = remedy(commands.createBackup, 'Back Up Now…', 'back up');
export const CHOOSE_FOLDERS = remedy(commands.chooseFolders, 'Choose Folders…', 'choose');
const VERIFY = remedy(commands.verifyBackup, 'Verify', 'verify');
const COPY = remedy(commands.copyBackups, 'Copy', 'copy');
const REFILL = remedy(commands.refillFolder, 'Refill from Copies…', 'refill');
const ACKNOWLEDGE = remedy(commands.acknowledgeLoss, 'Acknowledge…', 'acknowledge');
const SHOW_WHY = { ...remedy(commands.showProtection, 'Show Why', 'see why'), menu: 'problem' };

/** By the problem's code. What can't be read has an error row with a retry instead. */
const REMEDIES: Readonly<Record<string, Remedy>> = {
  noBackup: BACK_UP,
  vanished: ACKNOWLEDGE,
  damaged: BACK_UP,
  missing: ACKNOWLEDGE,
  unverified: VERIFY,
  onlyCopy: REFILL,
  rehearsalFailed: BACK_UP,
  incomplete: BACK_UP,
  partial: BACK_UP,
  foldersUndecided: CHOOSE_FOLDERS,
  foldersPending: BACK_UP,
  selectionWider: BACK_UP,
  newPlace: BACK_UP,
  gap: SHOW_WHY,
  emptied: SHOW_WHY,
  unmounted: SHOW_WHY,
  liveDatabase: remedy(commands.dumpDatabases, 'Turn On Dumps…', 'turn on'),
  databaseNotDumped: SHOW_WHY,
  databaseCrashed: SHOW_WHY,
  dumpInexact: SHOW_WHY,
  notReached: SHOW_WHY,
  writtenOutside: SHOW_WHY,
  mountedOver: SHOW_WHY,
  staleMount: SHOW_WHY,
  noFiles: SHOW_WHY,
  imageNotSaved: SHOW_WHY,
  unusedExclusion: SHOW_WHY,
  undated: BACK_UP,
  keysChanged: BACK_UP,
  dataUnread: VERIFY,
  settingsOff: { ...remedy(commands.openConfig, 'Open Configuration', 'open'), menu: 'problem' },
  notOpened: remedy(commands.enterSecrets, 'Enter Secrets…', 'enter'),
  overdue: BACK_UP,
  copyDamaged: COPY,
  notCopied: COPY,
  undelivered: remedy(commands.testNotification, 'Send Test Notification', 'test'),
  failed: BACK_UP,
  checkOverdue: VERIFY,
  rehearsalOverdue: remedy(commands.rehearseRestore, 'Rehearse…', 'rehearse'),
  pruneStopped: remedy(commands.pruneCluster, 'Show Why', 'see why'),
  noLeader: remedy(commands.recoverCluster, 'Recover…', 'recover'),
  halfRestored: BACK_UP,
  unfinishedRestore: remedy(commands.resolveRestore, 'Resolve…', 'resolve'),
};

/** Returns the command that solves a problem, if one does. */
export function remedyFor(
  code: string,
  verdict: Verdict | undefined,
  { backups, vanished }: Pick<ClusterEntry, 'backups' | 'vanished'>,
): Remedy | undefined {
  if (code === 'missing' || code === 'vanished') {
    // Accepting a loss is the last resort.
    const lostIds = new Set(vanished.map(({ id }) => id));
    const isLost = (one: StoredBackup) =>
      code === 'missing' ? isMissingFromFolder(one) : one.ids.some((id) => lostIds.has(id));
    if (backups.some((one) => one.intactCopy !== undefined && isLost(one))) return REFILL;
  }
  const { missing, copyOnly } = verdict?.backup ?? {};
  // A refill downloads what is lost, but does not replace a damaged file.
  return code === 'onlyCopy' && !missing && !copyOnly ? BACK_UP : REMEDIES[code];
}
