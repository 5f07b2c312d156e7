import { fixedBy } from '../../core/advice';
import { resumeAdvice } from '../../core/backups/halfRestored';
import type { ClusterConfig } from '../../core/config/parse';
import type { ClusterStatus } from '../../core/model/model';
import { unfinishedText } from '../../core/operations/replace/unfinishedText';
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

/** Returns the verdict as `status` and `status --deep` show it: with a killed restore, stopped workloads, gone copies and a stopped cron. */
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
  const withRestore = withKilledRestore(withCopies, status, config.name);
  const judged = { list, verdict: withStopped(withRestore, status?.stopped, config.name) };
  if (!isCronStopped) return judged;
  const { withStoppedCron } = await import('./stoppedCron');
  const definition = await services.system(config.system);
  return withStoppedCron(judged, config, definition, services.clock.now());
}

/** A killed restore could not mark its backups as needed, so only its record shows that it is unfinished. */
function withKilledRestore(
  verdict: JudgedBackups['verdict'],
  status: ClusterStatus | undefined,
  cluster: string,
): JudgedBackups['verdict'] {
  const recorded = status?.unfinished?.filter(({ record }) => record !== undefined) ?? [];
  const isKnown = verdict.reasons.some(({ code }) => code === 'unfinishedRestore');
  if (isKnown || recorded.length === 0) return verdict;
  const reason = {
    code: 'unfinishedRestore',
    label: 'restore not finished',
    text: `A restore is unfinished. ${unfinishedText(recorded)}`,
    ...fixedBy(resumeAdvice(cluster), 'cleanUp'),
  } as const;
  const state = verdict.state === 'restorable' ? 'atRisk' : verdict.state;
  return { ...verdict, state, reasons: [reason, ...verdict.reasons] };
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
