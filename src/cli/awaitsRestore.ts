import type { ClusterConfig } from '../core/config/parse';
import type { Cli } from './cli';

/** Whether `init --from` has added a cluster that is not restored yet. Use it only for hints: a failure counts as no. */
export async function awaitsRestore(
  cli: Cli,
  { name, backupFolder }: Pick<ClusterConfig, 'name' | 'backupFolder'>,
): Promise<boolean> {
  const folder = await cli.services.openFolder(backupFolder, cli.context.log);
  return (await folder.records.takeover.read(name).catch(() => undefined))?.awaitsRestore === true;
}
