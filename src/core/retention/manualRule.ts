import { olderFirst } from '../backups/order';
import { isCompleteBackup, type PolicyBackup } from '../backups/policyBackup';
import type { FolderRetention } from '../config/policy';
import { durationText } from '../time/dateText';
import { addInterval, parseInterval } from '../time/interval';
import { byKind } from './kinds';
import { KEEPS_ONLY, keptCountText } from './scheduleRule';
import { counted } from '../../text/figures';

// The one rule for backups that no schedule made. `applyPolicy` uses it for what is kept now, and `computeLifetimes`
// for how long.

export type ManualRetention = Pick<FolderRetention, 'keepManual' | 'manualCount'>;
type Facts = Pick<PolicyBackup, 'id' | 'created' | 'scheduled'> & Partial<PolicyBackup>;

/** When the rule stops keeping a backup. Without a limit, nothing is set. */
export interface ManualEnd {
  /** Milliseconds since 1970. */
  endsAt?: number;
  /** The number of further backups of its kind. */
  endsAfter?: number;
  /** Why it would stay even then, although newer backups are good. */
  staysBecause?: string;
}

interface ManualTerm extends ManualEnd {
  whyKept: string;
  whyDeleted: string;
}

/** Whether a policy has the limit that is applied without an agent, and in every storage. */
export function limitsManualBackups({ keepManual = 'all' }: ManualRetention = {}): boolean {
  return keepManual !== 'all';
}

export const FOREIGN_REASON = 'not made by Cluster Backup';

/** Returns why a policy neither deletes nor counts a backup on a platform, if that is so. */
export function exemptionOf(policy: ManualRetention, backup: PolicyBackup): string | undefined {
  if (backup.foreign) return FOREIGN_REASON;
  if (!backup.hosted || backup.scheduled || limitsManualBackups(policy)) return undefined;
  return 'not made by a schedule of Cluster Backup';
}

/**
 * Returns how long each backup is kept that is neither scheduled nor pinned.
 *
 * @param backups oldest first
 */
export function manualTerms<T extends Facts>(
  policy: ManualRetention,
  backups: readonly T[],
): Map<T, ManualTerm> {
  const manual = backups.filter(({ scheduled, pinned }) => !scheduled && !pinned);
  const good = manual.filter(
    (backup) => isCompleteBackup(backup) && !backup.safety && !backup.imported,
  );
  // A backup of one environment or stack does not replace that of another.
  const scopeOf = ({ part, alike = '' }: T) => (limitsManualBackups(policy) && part ? alike : '');
  const terms = new Map<T, ManualTerm>();
  for (const kind of byKind(manual, scopeOf)) {
    const { imported, safety, hosted, part } = kind.backups[0] as T;
    // A file is often imported because it is old.
    const keepManual = imported ? undefined : policy.keepManual;
    const limit = keepManual ?? policy.manualCount ?? 'all';
    const members = new Set(kind.backups);
    // Good backups push out a safety backup, but not the reverse, and not that of another environment.
    const rivals =
      safety && keepManual && !(hosted && part)
        ? [...members, ...good].sort(olderFirst)
        : kind.backups;
    rivals.forEach((backup, at) => {
      if (!members.has(backup)) return;
      const isNewestOfEnvironment = hosted && part && !safety && backup === rivals.at(-1);
      const term =
        typeof limit === 'number'
          ? termByCount(limit, kind.text, rivals, at)
          : termByAge(limit, kind.text, backup);
      const { endsAt: _, ...withoutDate } = term;
      terms.set(backup, isNewestOfEnvironment ? { endsAfter: 1, ...withoutDate } : term);
    });
  }
  return terms;
}

function termByCount(
  count: number,
  kind: string,
  rivals: readonly Facts[],
  at: number,
): ManualTerm {
  const newer = rivals.length - 1 - at;
  const endsAt = rivals[at + count]?.created;
  return {
    ...(endsAt === undefined ? { endsAfter: count - newer } : { endsAt }),
    whyKept: `${kind} ${keptCountText(count)}`,
    whyDeleted:
      count === 0
        ? `backups ${kind} are not kept`
        : `${KEEPS_ONLY}${counted(count, 'backup')} ${kind}`,
  };
}

function termByAge(limit: string, kind: string, { created }: Facts): ManualTerm {
  const age = parseInterval(limit, 'backupFolder');
  if (age === undefined) return { whyKept: kind, whyDeleted: '' };
  return {
    endsAt: addInterval(new Date(created), age).getTime(),
    whyKept: `${kind} in the last ${durationText(age)}`,
    whyDeleted: `${kind} more than ${age.number === 1 ? '1 ' : ''}${durationText(age)} ago`,
  };
}
