import type { Command } from 'commander';
import { findAnyBackup } from '../backups';
import { backupDetails, backupDocument } from '../backupText';
import { policyFactsOf } from '../policyFacts';
import type { WithCli } from '../cli';
import { showHosted } from './hosted';

export function showCommand(program: Command, withCli: WithCli): void {
  program
    .command('show')
    .description('show the details of a backup')
    .argument('<backup>', 'ID, at least 6 characters of its start or end, or file name')
    .action(
      withCli<object>(async (cli, [text = '']) => {
        const found = await findAnyBackup(cli, text);
        if ('hosted' in found) {
          showHosted(cli, found);
          return;
        }
        const policy = await policyFactsOf(cli, found);
        cli.out.document({ backup: backupDocument(found, policy) });
        const { kind } = found.backup.manifest.system;
        const system = (await cli.services.systems()).find(({ id }) => id === kind);
        cli.out.text(backupDetails(found, cli.services.clock.now(), policy, system));
      }),
    );
}
