import type { Command } from 'commander';
import { changeFiles, findBackup } from '../../lookup/folderBackups';
import type { ListedBackup } from '../../lookup/lookupTypes';
import { backupDocument } from '../../lookup/backupOutput';
import type { BackupDocument } from '../../lookup/backupOutput';
import type { WithCli } from '../../cli';

const BACKUPS_HELP = 'IDs of the backups';

export function pinCommand(program: Command, withCli: WithCli): void {
  program
    .command('pin')
    .description('pin backups, so that no policy deletes them')
    .argument('<backup...>', BACKUPS_HELP)
    .action(pinAction(withCli, true));
}

export function unpinCommand(program: Command, withCli: WithCli): void {
  program
    .command('unpin')
    .description('unpin backups, so that the policy can delete them')
    .argument('<backup...>', BACKUPS_HELP)
    .action(pinAction(withCli, false));
}

function pinAction(withCli: WithCli, pin: boolean): ReturnType<WithCli> {
  return withCli<object>(async (cli, [texts]) => {
    // Finds all backups before changing any.
    const found: ListedBackup[] = [];
    for (const text of [texts ?? []].flat()) found.push(await findBackup(cli, text));
    const operations = await cli.operations();
    const backups: BackupDocument[] = [];
    for (const one of found) {
      const changed = await changeFiles(one, ({ backupFolder, backup: { manifest } }) => {
        const { id, cluster } = manifest;
        return operations.pin({ backupFolder, cluster, id, pin }, cli.context);
      });
      backups.push(backupDocument(changed));
      const { id } = one.stored;
      cli.out.text(`${id} is ${pin ? 'pinned: no policy will delete it' : 'no longer pinned'}.\n`);
    }
    cli.out.document({ backups });
  });
}
