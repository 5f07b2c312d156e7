import { type Command, Option } from 'commander';
import { HOSTED_STATES } from '../../sheets/hosted';
import type { Cli } from '../cli';
import { cliErrors } from '../cliErrors';
import { findHostedInCluster, type FoundHosted, type GroupOptions } from '../lookup/hostedBackups';

export interface PlatformOptions extends GroupOptions {
  cluster?: string;
}

export const GROUP_HELP = 'on a platform: only backups of this group, e.g. an environment';
export const PLATFORM_HELP = "use a backup on the cluster's platform";

/** Adds the options that say where on a platform a backup is. */
export function withPlatformOptions(command: Command): Command {
  const help = 'search only the platform of this cluster, and wait until it responds';
  return command
    .addOption(new Option('--cluster <name>', help).conflicts('at'))
    .option('--group <name>', GROUP_HELP);
}

/**
 * Finds a backup on the platform that the options name. Returns undefined if they name none.
 *
 * @throws `cli.usage`, and the errors of `findHostedInCluster`
 */
export async function findOnNamedPlatform(
  cli: Cli,
  text: string,
  options: PlatformOptions,
  capability?: Parameters<typeof findHostedInCluster>[3],
): Promise<FoundHosted | undefined> {
  const chosen = cli.chosenBackups.get(text);
  const name = options.cluster ?? (chosen && 'hosted' in chosen ? chosen.cluster : undefined);
  if (name !== undefined) return findHostedInCluster(cli, name, text, capability, options);
  if (options.group === undefined) return undefined;
  throw cliErrors.usage({
    message: '--group needs a cluster whose platform stores the backups.',
    next: 'Remove --group. To name a backup in a group, write GROUP/ID.',
  });
}

export function stateOption(): Option {
  const help = 'on a platform: only backups in this state';
  return new Option('--state <state>', help).choices(Object.keys(HOSTED_STATES));
}
