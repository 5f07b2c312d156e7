import type { Command } from 'commander';
import { filesInFolder } from '../../../core/backups/backup';
import { locationText } from '../../../core/copies/copyAddress';
import { assertRemovable, locationsWithCopies } from '../../../core/operations/prune/deleteBackup';
import { defined } from '../../../core/util/defined';
import {
  confirmAndDelete,
  type DeleteDialog,
  type DeleteQuestion,
  type Selection,
} from '../../../flows/delete/confirmAndDelete';
import { findAnyBackup, onlyCopyError } from '../../lookup/folderBackups';
import type { ListedBackup } from '../../lookup/lookupTypes';
import { backupDocument } from '../../lookup/backupOutput';
import type { Cli, WithCli } from '../../cli';
import { type FoundHosted, hostedRefOf } from '../../lookup/hostedBackups';
import { confirmByTyping, assertCanConfirm } from '../../terminal/prompt';
import { backupDisplayName } from '../../../sheets/backup';
import { listText } from '../../../text/figures';
import { secretsToFreeSpace } from '../../../runtime/storage/unusedData';
import { resolveDecryptionSecrets } from '../../secrets';
import { findOnNamedPlatform, type PlatformOptions, withPlatformOptions } from '../onPlatform';
import { BackupArgument } from '../../options/atOption';

interface Options extends PlatformOptions {
  yes?: boolean;
  dryRun?: boolean;
}

export function deleteCommand(program: Command, withCli: WithCli): void {
  const command = program
    .command('delete')
    .description('permanently delete a backup, also on a platform; its copies are kept')
    .addArgument(new BackupArgument('<backup>', 'ID of the backup'))
    .option('--dry-run', 'show what would be deleted, then exit')
    .option('--yes', 'do not ask for confirmation');
  withPlatformOptions(command).action(
    withCli<Options>(async (cli, [text = ''], options) => {
      if (!options.dryRun) assertCanConfirm(cli, options.yes, 'Deleting a backup');
      const named = await findOnNamedPlatform(cli, text, options, 'remove');
      const found = named ?? (await findAnyBackup(cli, text));
      if ('hosted' in found) await deleteOnPlatform(cli, found, options);
      else await deleteInBackupFolder(cli, found, options);
    }),
  );
}

async function deleteOnPlatform(cli: Cli, found: FoundHosted, options: Options): Promise<void> {
  const { out, context } = cli;
  const { config, cluster, hosted } = found;
  const { backupFolder } = config;
  const operations = await cli.operations();
  const now = cli.services.clock.now();
  const selection: Selection = {
    cluster: config.name,
    onPlatform: {
      selected: [hosted],
      plan: (backup) => operations.planHostedRemove({ cluster, ref: hostedRefOf(backup) }, context),
    },
    remove: (plans) => operations.remove({ plans, cluster, backupFolder }, context),
  };
  const dialog: DeleteDialog = {
    terminal: { backupFolder, now },
    nameOf: () => hosted.name,
    show: (sheet) => out.sheet(sheet, now),
    confirm: (question) => confirmByTypingId(cli, question),
  };
  const end = await confirmAndDelete([selection], dialog, { ...options, now });
  if (end.kind === 'blocked') {
    out.document({ plan: end.plan, deleted: false });
    assertRemovable(end.plan);
  }
  if ('plans' in end) out.document({ plan: end.plans[0], deleted: end.kind === 'deleted' });
  if (end.kind === 'deleted') out.text(`\nDeleted ${hosted.id} (${hosted.name}).\n`);
}

async function deleteInBackupFolder(
  cli: Cli,
  found: ListedBackup,
  options: Options,
): Promise<void> {
  const { out, context } = cli;
  const { stored, list, backupFolder } = found;
  const operations = await cli.operations();
  const now = cli.services.clock.now();
  const selection: Selection = {
    cluster: list.cluster.name,
    inFolder: { selected: [stored], all: list.backups, requirement: list.cluster },
    decryption: () => decryptionToFreeSpace(cli, found),
    remove: (plans, decryption) =>
      operations.remove(
        { plans, backupFolder: list.cluster.backupFolder, ...defined({ decryption }) },
        context,
      ),
  };
  const dialog: DeleteDialog = {
    terminal: { backupFolder, now },
    nameOf: () => backupDisplayName(found.backup.manifest),
    show(sheet) {
      if (options.dryRun) out.sheet(sheet, now);
      else if (!options.yes) out.announce(out.sheetText(sheet, now));
    },
    confirm: (question) => confirmByTypingId(cli, question),
  };
  const { kind } = await confirmAndDelete([selection], dialog, { ...options, now });
  if (kind === 'onlyCopy') throw await onlyCopyError(found);
  if (kind !== 'deleted') {
    out.document({ backup: backupDocument(found), deleted: false });
    out.text(`Would delete ${stored.id}. Nothing was changed.\n`);
    return;
  }
  const keptCopies = locationsWithCopies(stored);
  out.document({ deleted: backupDocument(found), keptCopies });
  const files = filesInFolder(stored).map(({ manifest }) => manifest.file);
  out.text(`Deleted ${stored.id} (${files.join(', ')}).\n`);
  if (keptCopies.length > 0)
    out.text(`Its copies are kept at ${listText(keptCopies.map(locationText))}.\n`);
}

/** @throws `cli.notConfirmed` */
async function confirmByTypingId(cli: Cli, { inline, word }: DeleteQuestion): Promise<true> {
  await confirmByTyping(cli, false, `${inline}: `, word);
  return true;
}

async function decryptionToFreeSpace(cli: Cli, { backupFolder, list }: ListedBackup) {
  const { name } = list.cluster;
  const { decryption } = await secretsToFreeSpace({ backupFolder, name }, async () => {
    const { clusters } = await cli.configuration();
    const config = clusters.find((one) => one.name === name && one.backupFolder === backupFolder);
    return config === undefined ? {} : resolveDecryptionSecrets(cli, config);
  });
  return decryption;
}
