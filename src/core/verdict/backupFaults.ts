import { hasAllData, type Requirement } from '../backups/restorable';
import type { LackCause } from '../model/inventory';
import { LASTING } from '../protection/reasons';
import type { Verdict, VerdictReason } from './verdict';

type Code = VerdictReason['code'];

/**
 * How grave a reason is while the verdict has a backup to restore from.
 *
 * - `failure`: the backups are not what the policy promises.
 * - `failureIfIncomplete`: a failure, unless the verdict rests on an older backup that has all data.
 * - `risk`: only the verdict's state changes, because the reason is about other backups, copies, keys or settings.
 */
type Effect = 'failure' | 'failureIfIncomplete' | 'risk';

/** A new reason does not compile until it has a row here, unless it is a gap: those are in `LASTING`. */
const EFFECTS: Readonly<Partial<Record<Code, Effect>>> = {
  clusterReplaced: 'failure',
  emptied: 'failure',
  onlyCopy: 'failure',
  otherCluster: 'failure',
  overdue: 'failure',
  platformOverdue: 'failure',
  stopped: 'failure',
  unfinishedRestore: 'failure',
  unmounted: 'failure',

  halfRestored: 'failureIfIncomplete',
  incomplete: 'failureIfIncomplete',
  partial: 'failureIfIncomplete',

  copyDamaged: 'risk',
  damaged: 'risk',
  dataUnread: 'risk',
  foldersPending: 'risk',
  foldersUndecided: 'risk',
  keysChanged: 'risk',
  missing: 'risk',
  newPlace: 'risk',
  noBackup: 'risk',
  notCopied: 'risk',
  notOpened: 'risk',
  notRunning: 'risk',
  plainCopies: 'risk',
  plainOnPlatform: 'risk',
  rehearsalFailed: 'risk',
  selectionWider: 'risk',
  settingsOff: 'risk',
  testFailed: 'risk',
  undated: 'risk',
  undelivered: 'risk',
  unreadable: 'risk',
  unverified: 'risk',
  vanished: 'risk',
} satisfies Record<Exclude<Code, 'gap' | 'empty' | LackCause>, Effect>;

/** The reasons of a verdict that are about its backups, each list in the verdict's order. */
export interface BackupFaults {
  failures: VerdictReason[];
  /** What each backup lacks, until the user changes something. */
  gaps: VerdictReason[];
}

export function backupFaults({ backup, reasons }: Verdict, cluster: Requirement): BackupFaults {
  const isComplete = backup !== undefined && hasAllData(backup, cluster);
  const isFailure = ({ code }: VerdictReason) =>
    EFFECTS[code] === 'failure' || (EFFECTS[code] === 'failureIfIncomplete' && !isComplete);
  return {
    failures: reasons.filter(isFailure),
    gaps: reasons.filter(({ code }) => LASTING.has(code)),
  };
}
