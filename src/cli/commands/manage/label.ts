import type { Command } from 'commander';
import { coreErrors } from '../../../core/errors';
import { labelProblem } from '../../../core/model/model';
import { changeFiles, findBackup } from '../../lookup/folderBackups';
import { backupDocument } from '../../lookup/backupOutput';
import type { WithCli } from '../../cli';
import { BackupArgument } from '../../options/atOption';

export function labelCommand(program: Command, withCli: WithCli): void {
  program
    .command('label')
    .description('change the label of a backup; "" removes it')
    .addArgument(new BackupArgument('<backup>', 'ID of the backup'))
    .argument('<label>', 'any text that describes the backup')
    .action(
      withCli<object>(async (cli, [text = '', label = '']) => {
        const problem = labelProblem(label);
        if (problem !== undefined) {
          throw coreErrors.badLabel({ message: `The label "${label}" can't be used: ${problem}` });
        }
        const changed = await changeFiles(await findBackup(cli, text), async (file) => {
          const folder = await cli.services.openFolder(file.backupFolder, cli.context.log);
          return folder.update(file.backup.manifest.id, ({ label: _old, ...manifest }) =>
            label === '' ? manifest : { ...manifest, label },
          );
        });
        const { backup } = changed;
        cli.out.document({ backup: backupDocument(changed) });
        cli.out.text(
          label === ''
            ? `${backup.manifest.id} no longer has a label.\n`
            : `${backup.manifest.id} now has the label "${label}".\n`,
        );
      }),
    );
}
