import type { ClusterConfig } from '../../core/config/parse';
import type { ClusterStatus } from '../../core/model/model';
import { withGoneCopies } from '../../core/verdict/goneCopies';
import { withStopped } from '../../core/verdict/stopped';
import type { Cli } from '../cli';
import type { JudgedBackups } from '../lookup/clusterVerdict';
import type { SeenCopy } from './lookForCopies';

/** What a command has just found out, and no backup folder records. */
interface LiveFindings {
  status: ClusterStatus | undefined;
  seenCopies: readonly SeenCopy[] | undefined;
  isCronStopped: boolean;
}

/** Returns the verdict as `status` and `status --deep` show it: with stopped workloads, gone copies and a stopped cron. */
export async function withLiveFindings(
  { services }: Cli,
  config: ClusterConfig,
  { list, verdict }: JudgedBackups,
  { status, seenCopies = [], isCronStopped }: LiveFindings,
): Promise<JudgedBackups> {
  const goneAt = (location: string) => {
    const isGone = seenCopies.some(({ at, state }) => at === location && state === 'gone');
    return isGone && verdict.backup ? [verdict.backup.id] : [];
  };
  const withCopies = withGoneCopies(verdict, goneAt, config.name);
  const judged = { list, verdict: withStopped(withCopies, status?.stopped, config.name) };
  if (!isCronStopped) return judged;
  const { withStoppedCron } = await import('./stoppedCron');
  const definition = await services.system(config.system);
  return withStoppedCron(judged, config, definition, services.clock.now());
}

/** Whether one of these clusters has a schedule, and cron should run it but is stopped. */
export async function isCronStoppedFor(
  cli: Cli,
  clusters: readonly ClusterConfig[],
): Promise<boolean> {
  if (!clusters.some(({ policy }) => policy?.schedules?.length)) return false;
  const { isCronStopped } = await import('./stoppedCron');
  return isCronStopped(cli);
}
