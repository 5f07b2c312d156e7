import { isVerified, type PolicyBackup } from '../backups/policyBackup';
import { writableLocations } from '../copies/copyAddress';
import { reasonsOf } from '../protection/protection';
import type { ProtectionCode } from '../protection/reasons';
import type { BackgroundJob } from './backgroundQueue';
import type { ClusterRunner } from './clusterRunner';
import type { AgentDependencies } from './ports';

const LAST_CALL = 'heartbeatBackup';
/** These have happened after the backup, and the next backup ends them. */
const LATER_CHANGES: readonly ProtectionCode[] = ['newPlace', 'selectionWider', 'foldersPending'];

/**
 * Calls a cluster's heartbeat once for each scheduled time. It decides by what is stored, so it does not matter which
 * process has made, verified or copied the backup.
 */
export function heartbeatJob(
  { hooks, clock }: AgentDependencies,
  agent: { runs(): ClusterRunner[]; isOnce(): boolean },
): BackgroundJob {
  const watched = () => agent.runs().filter(isWatched);
  return {
    describe: (cluster) => `The heartbeat of "${cluster}"`,
    dueAt(run, now) {
      if (!isWatched(run)) return Infinity;
      const last = run.memory.all.get(LAST_CALL);
      if (last?.type === 'backup' && last.at === run.currentBackup?.created) return Infinity;
      // There is only one attempt, and a cluster that is not listed yet would prevent it.
      if (agent.isOnce() && watched().some(({ isListing }) => isListing)) return Infinity;
      return finishedBackup(run) === undefined ? Infinity : now;
    },
    async work(run, signal) {
      const { cluster } = run;
      const backup = finishedBackup(run);
      if (backup === undefined) return false;
      const event = {
        kind: 'done',
        cluster: cluster.name,
        at: clock.now().toISOString(),
        text: `The scheduled backup of "${cluster.name}" is finished.`,
        backupId: backup.id,
      } as const;
      const unfinished = watched().flatMap((other) => (finishedBackup(other) ? [] : other.cluster));
      const isCalled = (await hooks.heartbeat?.(cluster, event, unfinished, signal)) === true;
      if (isCalled) run.memory.set(LAST_CALL, { type: 'backup', at: backup.created });
      return isCalled;
    },
    failed: (run, error) => run.notices.heartbeatFailed(error),
    done: (run) => run.notices.heartbeatCalled(),
  };
}

/** An entry that can't be read may have a schedule. */
function isWatched({ cluster: { policy, unread } }: ClusterRunner): boolean {
  return policy.heartbeat !== undefined && (unread === true || Boolean(policy.schedules?.length));
}

/** Returns the backup of the last scheduled time, if it is complete, verified and at every location. */
function finishedBackup(run: ClusterRunner): PolicyBackup | undefined {
  const backup = run.currentBackup;
  if (backup === undefined || backup.incomplete || backup.halfRestored) return undefined;
  const hasUnreadData = backup.incremental !== undefined && backup.checked === undefined;
  if (!isVerified(backup) || hasUnreadData) return undefined;
  const locations = backup.hosted ? [] : writableLocations(run.cluster.policy.copies);
  if (!locations.every(({ to }) => backup.copies?.includes(to))) return undefined;
  const { protection = [] } = run.verdict.current;
  return reasonsOf(protection).every(({ code }) => LATER_CHANGES.includes(code))
    ? backup
    : undefined;
}
