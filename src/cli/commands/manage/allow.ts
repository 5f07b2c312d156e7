import { Argument, type Command } from 'commander';
import { editConfig } from '../../../core/config/edit';
import { offersPermission, PERMISSION_FIELDS, PERMISSIONS } from '../../../core/config/permissions';
import { changeConfigFile } from '../../../runtime/setup/configFiles';
import type { Cli, WithCli } from '../../cli';
import { cliErrors } from '../../cliErrors';
import { requireCluster } from '../../configuration';
import { requireSystem } from '../../secrets';
import { actionCommand, programCall } from '../../terminal/programCall';

export function allowCommand(program: Command, withCli: WithCli): void {
  const about =
    'relay reaches all nodes; secretValues stores the values of secrets; incremental runs restic on the nodes';
  program
    .command('allow')
    .description('give the backups of a cluster more access, by setting a field to true')
    .argument('<cluster>', 'name of a cluster of the configuration')
    .addArgument(new Argument('<field>', about).choices(PERMISSION_FIELDS))
    .action(withCli((cli, [name = '', field = '']) => allow(cli, name, field)));
}

export async function allow(cli: Cli, name: string, given: string): Promise<void> {
  const config = requireCluster(await cli.configuration(), name);
  const system = await requireSystem(cli, config);
  const field = PERMISSION_FIELDS.find((known) => known === given);
  if (field === undefined || !offersPermission(system, field)) {
    throw cliErrors.usage({
      message: `${system.title} has no field "${given}".`,
      next: `To see what the cluster needs, run "${programCall()} status ${name}".`,
    });
  }
  const { file, encryption } = config;
  if (field === 'incremental') {
    const operations = await cli.operations();
    await operations.assertCanBeIncremental({ name, encryption }, cli.context);
  }
  // "incremental" may have settings already.
  if (!config.connection[field])
    await changeConfigFile(file, (text) => editConfig(text, ['clusters', name, field], true));
  const { effect, gain } = PERMISSIONS[field];
  cli.out.document({ cluster: name, file, field });
  cli.out.text(`Set "${field}": true in ${file}\n`);
  cli.out.note(effect);
  cli.out.note(`New backups ${gain}. To make one, run "${actionCommand('backUp', name)}".`);
}
