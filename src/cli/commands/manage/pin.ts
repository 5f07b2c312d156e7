import type { Command } from 'commander';
import { changeFiles, findAnyBackup } from '../../lookup/folderBackups';
import type { FoundHosted } from '../../lookup/hostedBackups';
import type { ListedBackup } from '../../lookup/lookupTypes';
import { backupDocument, type BackupDocument } from '../../lookup/backupOutput';
import type { WithCli } from '../../cli';
import { BackupArgument } from '../../options/atOption';

const BACKUPS_HELP = 'IDs of the backups';

export function pinCommand(program: Command, withCli: WithCli): void {
  program
    .command('pin')
    .description('pin backups, so that no policy deletes them')
    .addArgument(new BackupArgument('<backup...>', BACKUPS_HELP))
    .action(pinAction(withCli, true));
}

export function unpinCommand(program: Command, withCli: WithCli): void {
  program
    .command('unpin')
    .description('unpin backups, so that the policy can delete them')
    .addArgument(new BackupArgument('<backup...>', BACKUPS_HELP))
    .action(pinAction(withCli, false));
}

function pinAction(withCli: WithCli, pin: boolean): ReturnType<WithCli> {
  return withCli<object>(async (cli, [texts]) => {
    // Finds all backups before changing any.
    const found: (ListedBackup | FoundHosted)[] = [];
    for (const text of [texts ?? []].flat()) found.push(await findAnyBackup(cli, text));
    const operations = await cli.operations();
    const backups: BackupDocument[] = [];
    const hosted: { cluster: string; id: string; pinned: boolean }[] = [];
    for (const backup of found) {
      const { id } = 'hosted' in backup ? backup.hosted : backup.stored;
      if ('hosted' in backup) {
        await operations.pinOnPlatform({ cluster: backup.cluster, id, pin }, cli.context);
        if (pin && backup.capabilities.remove && !backup.capabilities.pin)
          cli.out.note(
            'Pin it on each machine that prunes this cluster with its own backup folder.',
          );
        hosted.push({ cluster: backup.config.name, id, pinned: pin });
      } else {
        const changed = await changeFiles(backup, ({ backupFolder, backup: { manifest } }) =>
          operations.pin(
            { backupFolder, cluster: manifest.cluster, id: manifest.id, pin },
            cli.context,
          ),
        );
        backups.push(backupDocument(changed));
      }
      cli.out.text(`${id} is ${pin ? 'pinned: no policy will delete it' : 'no longer pinned'}.\n`);
    }
    cli.out.document({ backups, ...(hosted.length > 0 && { hosted }) });
  });
}
