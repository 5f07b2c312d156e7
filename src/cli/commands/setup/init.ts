import type { Command } from 'commander';
import type { WithCli } from '../../cli';
import type { InitOptions } from './runInit';
import { collectPairs } from '../../options/restoreChoices';

export function initCommand(program: Command, withCli: WithCli): void {
  program
    .command('init')
    .description('find a cluster on this machine, test it, and add it to the configuration')
    .argument('[name]', 'name for the cluster')
    .option('--system <type>', 'cluster type, e.g. consul or swarm')
    .option(
      '--set <field=value>',
      'with --system: use this field, such as an address, and do not search; repeatable',
      collectPairs,
    )
    .option('--encrypt', 'encrypt the backups with a passphrase')
    .option('--no-encrypt', 'do not turn on encryption')
    .action(
      withCli<InitOptions>(async (cli, [name], options) => {
        await (await import('./runInit')).runInit(cli, name, options);
      }),
    );
}
