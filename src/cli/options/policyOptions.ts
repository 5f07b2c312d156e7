import { type Command, InvalidArgumentError } from 'commander';
import { defined } from '../../core/util/defined';
import type { ResolvedCluster } from '../../runtime/cluster/resolvedCluster';
import { coreErrors } from '../../core/errors';
import { intervalProblem, type StorageKind } from '../../core/time/interval';
import type { Cli } from '../cli';
import { cliErrors } from '../cliErrors';
import { requireCluster } from '../configuration';
import { resolveClusterSecrets } from '../secrets';
import type {
  RetentionPolicy,
  RetentionSchedule,
  RetentionOfKind,
  RetentionSettings,
} from '../../core/ports';

/** The options that override parts of the current policy. */
export interface PolicyOptions {
  schedule?: RetentionSchedule[];
  withoutSchedules?: boolean;
  manualCount?: number;
  maxBackups?: number;
}

export const CLUSTER_HELP = 'name of a cluster of the configuration';

/** @param storage where the backups are stored; only a backup folder allows intervals of seconds and minutes */
export function withPolicyOptions(command: Command, storage: StorageKind = 'platform'): Command {
  return command
    .option(
      '--schedule <interval=count>',
      'interval of automated backups and how many to keep, e.g. 1d=7; repeatable; replaces all existing schedules',
      (text: string, previous?: RetentionSchedule[]) => collectSchedules(text, storage, previous),
    )
    .option('--without-schedules', 'turn off automated backups')
    .option('--manual-count <n>', 'how many manual backups to keep', parseCount)
    .option('--max-backups <n>', 'maximum number of all backups', parseCount);
}

/**
 * Returns the named cluster with its secrets resolved, if its platform has retention settings.
 *
 * @throws `core.unsupported`, `core.unknownCluster`
 */
export async function resolveRetentionCluster(cli: Cli, name: string): Promise<ResolvedCluster> {
  const config = requireCluster(await cli.configuration(), name);
  const system = await cli.services.system(config.system);
  if (system?.capabilities.retention === undefined) {
    throw coreErrors.unsupported({
      message: `${system?.title ?? config.system} has no retention settings that can be read or changed.`,
    });
  }
  return resolveClusterSecrets(cli, config);
}

/**
 * Returns the settings for the named kind of environment, or for the first kind if none is named.
 *
 * @throws `cli.usage`
 */
export function findRetentionKind(
  { kinds }: RetentionSettings,
  name: string | undefined,
): RetentionOfKind {
  const found = name === undefined ? kinds[0] : kinds.find(({ id }) => id === name);
  if (found !== undefined) return found;
  throw cliErrors.usage({
    message: `There is no kind "${name ?? ''}".`,
    next: `Use one of: ${kinds.map(({ id }) => id).join(', ')}.`,
  });
}

/**
 * Returns the policy with the options' overrides applied.
 *
 * @throws `cli.usage`
 */
export function applyPolicyOptions(
  policy: RetentionPolicy,
  options: PolicyOptions,
): RetentionPolicy {
  const { schedule, withoutSchedules, manualCount, maxBackups } = options;
  if (schedule !== undefined && withoutSchedules === true) {
    throw cliErrors.usage({ message: 'Use either --schedule or --without-schedules, not both.' });
  }
  return {
    ...policy,
    schedules: withoutSchedules === true ? [] : (schedule ?? policy.schedules),
    ...defined({ manualCount, maxBackups }),
  };
}

export function hasPolicyOptions(options: PolicyOptions): boolean {
  const { schedule, withoutSchedules, manualCount, maxBackups } = options;
  return [schedule, withoutSchedules, manualCount, maxBackups].some((one) => one !== undefined);
}

function collectSchedules(
  text: string,
  storage: StorageKind,
  previous: RetentionSchedule[] = [],
): RetentionSchedule[] {
  const [interval = '', count = '', ...more] = text.split('=');
  const problem = intervalProblem(interval, storage);
  if (problem !== undefined) throw new InvalidArgumentError(`Write INTERVAL=COUNT. ${problem}`);
  if (more.length > 0 || !/^[1-9]\d{0,5}$/.test(count)) {
    throw new InvalidArgumentError('Write INTERVAL=COUNT, e.g. 1d=7; the count is 1 or more.');
  }
  if (previous.some((one) => one.interval === interval)) {
    throw new InvalidArgumentError(`${interval} is given twice.`);
  }
  return [...previous, { interval, count: Number(count) }];
}

function parseCount(text: string): number {
  if (!/^\d{1,6}$/.test(text)) throw new InvalidArgumentError('Use a whole number.');
  return Number(text);
}
