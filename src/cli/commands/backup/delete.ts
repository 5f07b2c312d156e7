import type { Command } from 'commander';
import { planRemoval, assertRemovable } from '../../../core/operations/prune/deleteBackup';
import type { Notice } from '../../../core/sheet';
import { findAnyBackup } from '../../lookup/folderBackups';
import type { FoundBackup } from '../../lookup/folderBackups';
import { backupDocument } from '../../terminal/backupOutput';
import type { Cli, WithCli } from '../../cli';
import { hostedRefOf } from '../../lookup/hostedBackups';
import type { FoundHosted } from '../../lookup/hostedBackups';
import { confirmByTyping, assertCanConfirm } from '../../terminal/prompt';
import { backupDisplayName } from '../../../sheets/backup';
import { removalSheet } from '../../../sheets/removal';

interface Options {
  yes?: boolean;
}

export function deleteCommand(program: Command, withCli: WithCli): void {
  program
    .command('delete')
    .description('permanently delete a backup')
    .argument('<backup>', 'ID, at least 6 characters of its start or end, or file name')
    .option('--yes', 'do not ask for confirmation')
    .action(
      withCli<Options>(async (cli, [text = ''], options) => {
        assertCanConfirm(cli, options.yes, 'Deleting a backup');
        await confirmAndDeleteBackup(cli, await findAnyBackup(cli, text), options);
      }),
    );
}

/** Shows what will be deleted, asks for confirmation, and deletes a backup from its backup folder or platform. */
export async function confirmAndDeleteBackup(
  cli: Cli,
  found: FoundBackup | FoundHosted,
  { dryRun, yes }: Options & { dryRun?: boolean },
): Promise<void> {
  const { out, context } = cli;
  const operations = await cli.operations();
  const now = cli.services.clock.now();
  type Params = Parameters<typeof operations.remove>[0];
  const remove = async (id: string, { title }: Notice, params: Params) => {
    const idSuffix = id.slice(-6);
    await confirmByTyping(cli, yes, `${title} Type ${idSuffix} to confirm: `, idSuffix);
    await operations.remove(params, context);
  };
  if ('hosted' in found) {
    const { config, cluster, capabilities, hosted } = found;
    const plan = await operations.planHostedRemove({ cluster, ref: hostedRefOf(hosted) }, context);
    const { id, name } = plan.backup;
    const terminal = { backupFolder: config.backupFolder, group: capabilities.group, now };
    const { verdict, ...sheet } = removalSheet([{ ...plan, name, cluster: config.name }], terminal);
    out.sheet(sheet, now);
    const blocked = plan.items.some(({ severity }) => severity === 'blocker');
    if (dryRun || blocked) {
      out.document({ plan, deleted: false });
      assertRemovable(plan);
      return;
    }
    await remove(id, verdict, { plans: [plan], cluster, backupFolder: config.backupFolder });
    out.document({ plan, deleted: true });
    out.text(`\nDeleted ${id} (${name}).\n`);
    return;
  }
  const { id, file, cluster } = found.backup.manifest;
  const backupFolder = await cli.services.openFolderOrCopies(found.backupFolder, context.log);
  const plans = planRemoval([found.backup], await backupFolder.list(cluster), now);
  const name = backupDisplayName(found.backup.manifest);
  const named = plans.map((plan) => ({ ...plan, name, cluster }));
  const { verdict, ...sheet } = removalSheet(named, { backupFolder: found.backupFolder, now });
  if (!yes) out.note(out.sheetText(sheet, now));
  await remove(id, verdict, { plans, backupFolder: found.backupFolder });
  out.document({ deleted: backupDocument(found) });
  out.text(`Deleted ${id} (${file}).\n`);
}
