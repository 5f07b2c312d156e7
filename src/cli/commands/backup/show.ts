import type { Command } from 'commander';
import { filesInFolder } from '../../../core/backups/backup';
import type { Fact } from '../../../core/sheet';
import { backupSheet } from '../../../sheets/backup';
import { findAnyBackup } from '../../lookup/folderBackups';
import type { ListedBackup } from '../../lookup/lookupTypes';
import { backupDocument } from '../../lookup/backupOutput';
import { loadPolicyFacts } from '../../lookup/policyFacts';
import type { WithCli } from '../../cli';
import { printHostedBackup } from './hosted';

export function showCommand(program: Command, withCli: WithCli): void {
  program
    .command('show')
    .description('show the details of a backup')
    .argument(
      '<backup>',
      'ID, at least 6 characters of its start or end, file name, or a cluster for its newest restorable backup',
    )
    .action(
      withCli<object>(async (cli, [text = '']) => {
        const found = await findAnyBackup(cli, text);
        if ('hosted' in found) {
          printHostedBackup(cli, found);
          return;
        }
        const { backupFolder, backup, stored, list } = found;
        const policy = (await loadPolicyFacts(cli, [list])).get(stored.id);
        cli.out.document({ backup: backupDocument(found, policy) });
        const { kind } = backup.manifest.system;
        const system = (await cli.services.systems()).find(({ id }) => id === kind);
        const sheet = backupSheet(backup, { backupFolder, policy, system, fullAddresses: true });
        const facts = [...(sheet.facts ?? []), ...twinFacts(found)];
        cli.out.sheet({ ...sheet, facts }, cli.services.clock.now());
      }),
    );
}

/** Returns the backup's other IDs, and its other files in the backup folder. */
function twinFacts({ backup, stored }: ListedBackup): Fact[] {
  const ids = stored.ids.filter((id) => id !== backup.manifest.id);
  const files = filesInFolder(stored).filter((file) => file !== backup);
  return [
    ...ids.map((id): Fact => ['Other ID', id]),
    ...files.map(({ path }): Fact => ['Other file', path]),
  ];
}
