import { dumpsObstacle, withWeeklyRehearsal } from '../../core/config/databases';
import type { ClusterConfig } from '../../core/config/parse';
import { isPauseOn, newPauseText } from '../../core/protection/allowPause';
import { messageOf, throwIfCancelled } from '../../core/errors';
import type { ListedDatabase, SystemDefinition } from '../../core/ports';
import { changeConfigFile } from '../../runtime/setup/configFiles';
import { databaseProblems, foundDatabasesTable } from '../../sheets/foundDatabases';
import type { Cli } from '../cli';
import { resolveClusterSecrets } from '../secrets';

const SURVEY_TIMEOUT_MS = 60_000;

/**
 * Names the databases of a cluster that was just added, and sets a weekly rehearsal if it has any.
 *
 * @returns undefined if the cluster type has none, or they could not be listed
 */
export async function initDatabases(
  cli: Cli,
  added: ClusterConfig,
  system: SystemDefinition,
): Promise<ListedDatabase[] | undefined> {
  if (system.capabilities.databases === undefined) return undefined;
  const { name, file } = added;
  // Folders may have been included since.
  const { clusters = [] } = (await cli.services.readConfig(file, cli.context.log)) ?? {};
  const config = clusters.find((one) => one.name === name) ?? added;
  if (isPauseOn(config)) cli.out.note(newPauseText(system));
  const found = await tryListingDatabases(cli, config);
  if (found === undefined || found.length === 0) return found;
  printDatabases(cli, found);
  const obstacle = dumpsObstacle(config, system);
  if (obstacle !== undefined) cli.out.alert(obstacle);
  if (config.policy?.drill === undefined) {
    await changeConfigFile(file, (text) => withWeeklyRehearsal(text, name));
    cli.out.note(
      `Added "policy.rehearse" to ${file}: while the agent runs, it rehearses a restore each week.`,
    );
  }
  return found;
}

/** That needs no passphrase. */
export async function listDatabases(
  cli: Cli,
  config: ClusterConfig,
  signal = cli.context.signal,
): Promise<ListedDatabase[]> {
  const cluster = await resolveClusterSecrets(cli, { ...config, encryption: 'none' });
  return (await cli.operations()).listDatabases({ cluster }, { ...cli.context, signal });
}

/** Reports a failure, and then returns undefined. */
export async function tryListingDatabases(
  cli: Cli,
  config: ClusterConfig,
): Promise<ListedDatabase[] | undefined> {
  const { signal } = cli.context;
  const timeout = AbortSignal.timeout(SURVEY_TIMEOUT_MS);
  try {
    return await listDatabases(cli, config, AbortSignal.any([signal, timeout]));
  } catch (error) {
    throwIfCancelled(signal);
    const reason = timeout.aborted ? 'It took too long.' : messageOf(error);
    cli.out.alert(
      `The databases were not listed. ${reason} To try again, run "cluster-backup manage databases ${config.name}".`,
    );
    return undefined;
  }
}

export function printDatabases({ out }: Cli, databases: readonly ListedDatabase[] = []): void {
  if (databases.length > 0) out.sheet({ tables: [foundDatabasesTable(databases)] });
  for (const problem of databaseProblems(databases)) out.alert(problem);
}
