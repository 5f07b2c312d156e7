import { newerFirst } from '../backups/backup';
import { newestRestorable } from '../backups/restorable';
import type { PolicyConfig } from '../config/policy';
import { addInterval, parseInterval } from '../time/interval';
import type { PolicyBackup } from '../backups/policyBackup';

/** A rehearsal is due after this fraction of its interval, so that it does not become overdue while it runs. */
const DUE_FRACTION = 3 / 4;

/** The state of a cluster's restore rehearsals. */
export interface RehearsalState {
  /** The newest restorable backup, which is the one to rehearse. */
  newest: PolicyBackup;
  isDue: boolean;
  isOverdue: boolean;
  /** The backup whose restore was rehearsed last. */
  last?: PolicyBackup;
}

/** @returns undefined if no rehearsals are configured, or there is no backup to rehearse */
export function rehearsalState(
  policy: PolicyConfig,
  backups: readonly PolicyBackup[],
  now: Date,
): RehearsalState | undefined {
  const every = policy.rehearse && parseInterval(policy.rehearse.every, 'backupFolder');
  if (every === undefined) return undefined;
  const time = now.getTime();
  const past = backups.filter(({ created }) => created <= time).sort(newerFirst);
  const newest = newestRestorable(past, { policy }, now);
  if (newest === undefined || newest.incomplete !== undefined) return undefined;
  const at = ({ rehearsed }: PolicyBackup) => rehearsed?.at ?? -Infinity;
  const last = past
    .filter((one) => at(one) <= time)
    .reduce((a, b) => (at(b) > at(a) ? b : a), newest);
  const wasNeverRehearsed = at(last) === -Infinity || at(last) > time;
  const since = wasNeverRehearsed ? (past.at(-1)?.created ?? time) : at(last);
  const intervalMs = addInterval(new Date(since), every).getTime() - since;
  return {
    newest,
    isDue: wasNeverRehearsed || since + intervalMs * DUE_FRACTION <= time,
    isOverdue: since + intervalMs < time,
    ...(!wasNeverRehearsed && { last }),
  };
}
