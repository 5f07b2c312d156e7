import type { Command } from 'commander';
import { commandPart } from '../../../core/advice';
import { areDumpsOn, dumpsObstacle, withDumpsOn } from '../../../core/config/databases';
import { isPauseOn, planPause } from '../../../core/protection/allowPause';
import { databasesOf } from '../../../core/operations/backup/listDatabases';
import { changeConfigFile } from '../../../runtime/setup/configFiles';
import type { Cli, WithCli } from '../../cli';
import { requireCluster } from '../../configuration';
import { printDatabases } from '../../init/printDatabases';
import { terminalCaller } from '../../init/terminalCaller';
import { warnOfUnreachedNodes } from '../../init/warnOfUnreachedNodes';
import { listStoredBackups } from '../../lookup/allBackups';
import { requireSystem, resolveClusterSecrets } from '../../secrets';
import type { ClusterConfig } from '../../../core/config/parse';
import { survey } from '../../../flows/setup/survey';
import { actionCommand } from '../../terminal/programCall';

export function databasesCommand(program: Command, withCli: WithCli): void {
  program
    .command('databases')
    .description('list the databases of a cluster and how each is backed up, or protect them')
    .argument('<cluster>', 'name of a cluster of the configuration')
    .option('--dump', 'turn the backups of databases on again')
    .option('--pause', 'the same, and allow the short pause again')
    .action(withCli<object>((cli, [name = ''], options) => manageDatabases(cli, name, options)));
}

export async function manageDatabases(
  cli: Cli,
  name: string,
  { dump = false, pause = false },
): Promise<void> {
  const { out } = cli;
  let config = requireCluster(await cli.configuration(), name);
  const system = await requireSystem(cli, config);
  databasesOf(system);
  const isChange = dump || pause;
  if (pause) {
    const { backups } = await listStoredBackups(cli, config, { locations: 'never' });
    const { isNeeded, effects, affected, apply } = planPause(config, system, backups);
    if (isNeeded) await changeConfigFile(config.file, apply);
    out.note(`The short pause is allowed in ${config.file}`);
    out.alert([...effects, ...affected].join(' '));
    const added = { pause, ...(!areDumpsOn(config) && { databases: true }) };
    config = { ...config, connection: { ...config.connection, ...added } };
  } else if (dump && !areDumpsOn(config)) {
    await changeConfigFile(config.file, (text) => withDumpsOn(text, config));
    out.note(`Turned database backups on in ${config.file}`);
    config = { ...config, connection: { ...config.connection, databases: true } };
  }
  // Once the choice is stored, a cluster that does not respond is no failure.
  const databases = isChange
    ? await survey(terminalCaller(cli, config.file), 'listDatabases', config, system)
    : await listDatabases(cli, config);
  const dumps = areDumpsOn(config);
  out.document({ cluster: name, dumps, pause: isPauseOn(config), databases });
  const isPartial = databases && (await warnOfUnreachedNodes(cli, config, 'databases'));
  if (databases?.length === 0 && !isPartial) out.text(`No database was found in "${name}".\n`);
  printDatabases(cli, databases);
  const obstacle = dumpsObstacle(config, system);
  if (obstacle !== undefined) out.alert(obstacle);
  else if (isChange) out.note(`To back them up, run "${actionCommand('backUp', name)}".`);
  if (!dumps)
    out.note(
      `Database backups are off. To turn them on, run ${out.adviceText([commandPart('dumpDatabases', name)])}.`,
    );
  else if (!isPauseOn(config) && databases?.some(({ state }) => state === 'live'))
    out.note(
      `The short pause is off. To allow it, run ${out.adviceText([commandPart('allowPause', name)])}.`,
    );
}

/** That needs no passphrase. */
async function listDatabases(cli: Cli, config: ClusterConfig) {
  const cluster = await resolveClusterSecrets(cli, { ...config, encryption: 'none' });
  return (await cli.operations()).listDatabases({ cluster }, cli.context);
}
