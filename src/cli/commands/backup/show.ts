import type { Command } from 'commander';
import { backupSheet } from '../../../sheets/backup';
import { findAnyBackup } from '../../lookup/folderBackups';
import { backupDocument } from '../../terminal/backupOutput';
import { loadPolicyFacts } from '../../lookup/policyFacts';
import type { WithCli } from '../../cli';
import { printHostedBackup } from './hosted';

export function showCommand(program: Command, withCli: WithCli): void {
  program
    .command('show')
    .description('show the details of a backup')
    .argument('<backup>', 'ID, at least 6 characters of its start or end, or file name')
    .action(
      withCli<object>(async (cli, [text = '']) => {
        const found = await findAnyBackup(cli, text);
        if ('hosted' in found) {
          printHostedBackup(cli, found);
          return;
        }
        const { backupFolder, backup } = found;
        // The policy's decision depends on all backups of the cluster.
        const opened = await cli.services.openFolderOrCopies(backupFolder, cli.context.log);
        const all = (await opened.list(backup.manifest.cluster)).map((one) => ({
          backupFolder,
          backup: one,
        }));
        const policy = (await loadPolicyFacts(cli, all)).get(backup.manifest.id);
        cli.out.document({ backup: backupDocument(found, policy) });
        const { kind } = backup.manifest.system;
        const system = (await cli.services.systems()).find(({ id }) => id === kind);
        const sheet = backupSheet(backup, { backupFolder, policy, system, fullAddresses: true });
        cli.out.sheet(sheet, cli.services.clock.now());
      }),
    );
}
