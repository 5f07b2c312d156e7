import { locationText } from '../../copies/copyAddress';
import type { BackgroundJob } from '../backgroundQueue';
import type { ClusterRunner } from '../clusterRunner';
import type { AgentDependencies } from '../ports';

/**
 * Asks a location, between the runs that compare all copies, for the copy of the verdict's backup.
 *
 * @param found called if that copy is gone
 */
export function copyLookJob(
  { work, clock }: Pick<AgentDependencies, 'work' | 'clock'>,
  to: string,
  found: (run: ClusterRunner) => void,
): BackgroundJob {
  return {
    describe: (cluster) => `Looking for the copy of "${cluster}" at ${locationText(to)}`,
    dueAt: (run, now) => (work.isCopyGone ? run.copies.lookDueAt(to, now) : Infinity),
    async work(run, signal) {
      run.copies.looked(to, clock.now().getTime());
      const { backup } = run.verdict.current;
      if (backup?.copies?.includes(to) !== true) return true;
      const isGone = await work.isCopyGone?.(run.cluster, to, backup.id, signal);
      run.verdict.copiesSeen(to, isGone ? [backup.id] : []);
      if (isGone) found(run);
      return true;
    },
    // The queue logs it. The next copy run notifies a location that stays unreachable.
    failed() {},
    done() {},
  };
}
