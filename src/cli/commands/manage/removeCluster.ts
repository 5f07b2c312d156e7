import { join } from 'node:path';
import type { Command } from 'commander';
import { locationsOf } from '../../../core/copies/copyAddress';
import { removeCluster } from '../../../flows/setup/removeCluster';
import type { Cli, WithCli } from '../../cli';
import { configOption, requireCluster } from '../../configuration';
import { terminalCaller } from '../../init/terminalCaller';
import { programCall } from '../../terminal/programCall';
import { assertCanConfirm, confirmByTyping } from '../../terminal/prompt';

export function removeCommand(program: Command, withCli: WithCli): void {
  program
    .command('remove')
    .description('remove a cluster from the configuration; its backups and secrets are kept')
    .argument('<cluster>', 'name of a cluster of the configuration')
    .option('--yes', 'do not ask for confirmation')
    .action(withCli<{ yes?: true }>((cli, [name = ''], { yes }) => runRemove(cli, name, yes)));
}

async function runRemove(cli: Cli, given: string, yes: boolean | undefined): Promise<void> {
  const { out } = cli;
  const configuration = await cli.configuration();
  const config = requireCluster(configuration, given);
  const { name, file, backupFolder, policy } = config;
  assertCanConfirm(cli, yes, 'Removing a cluster');
  const question = `Stop backing up "${name}", and remove it from the configuration? Its backups and stored secrets are kept. Type ${name} to confirm: `;
  await confirmByTyping(cli, yes, question, name);
  await removeCluster(terminalCaller(cli, file), config);

  const locations = locationsOf(config);
  out.document({ cluster: name, file, backupFolder, locations });
  out.text(`Removed "${name}" from ${file}\n`);
  out.text(`Its backups stay in ${join(backupFolder, name)}\n`);
  for (const location of locations) out.text(`Its copies stay at ${location}\n`);
  const init = `${programCall()} init ${name}${await configOption(cli, config)}`;
  out.note(`To get its backups and its settings back, run "${init}".`);
  if (policy?.heartbeat !== undefined)
    out.note('Its heartbeat is no longer called, so delete that check.');
  const hasOtherPolicy = configuration.clusters.some((other) => other !== config && other.policy);
  if (policy?.schedules !== undefined && !hasOtherPolicy) {
    const stop = `cluster-backup agent stop${await configOption(cli, config)}`;
    const where = cli.terminal.laptop === undefined ? '' : ' on the server';
    out.note(`No schedule is left. To stop the agent, run "${stop}"${where}.`);
  }
}
