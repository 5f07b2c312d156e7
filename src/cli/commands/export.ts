import { createHash } from 'node:crypto';
import { InvalidArgumentError, type Command } from 'commander';
import { readSource } from '../../runtime/reading/readSource';
import { selfContainedExport } from '../../runtime/reading/selfContained';
import { throwIfCancelled } from '../../core/errors';
import type { StoredSource } from '../../core/operations/storedSource';
import { assertMatchesManifest } from '../../core/operations/verifySource';
import type { DecryptionSecrets, RunContext } from '../../core/ports';
import { exportedFilePath, printExportedObjects } from '../lookup/exportTarget';
import { findBackup } from '../lookup/folderBackups';
import type { FoundBackup } from '../lookup/lookupTypes';
import { backupDocument } from '../lookup/backupOutput';
import type { Cli, WithCli } from '../cli';
import { withPathHelp } from '../lookup/missingPath';
import { openContents, unlockSource } from '../lookup/openContents';
import {
  assertNoTableOptions,
  exportTable,
  findSavedTable,
  type TableOptions,
  withTableOptions,
} from '../lookup/savedTable';
import {
  backupSource,
  type DecryptionOptions,
  resolveSourceDecryption,
  sourceDocument,
  withDecryptionOptions,
} from '../lookup/source';
import { absolutePath } from '../terminal/terminal';
import { writeResult } from '../terminal/writeResult';
import { recordActivity } from '../../core/operations/activity';
import { BackupArgument } from '../options/atOption';

/** The target that means standard output. */
const STDOUT = '-';

interface Options extends DecryptionOptions, TableOptions {
  only?: string;
}

export function exportCommand(program: Command, withCli: WithCli): void {
  const command = program
    .command('export')
    .description('copy a backup file, or part of its contents, out of the backup folder')
    .addArgument(
      new BackupArgument('<backup>', 'ID, or a cluster for its newest restorable backup'),
    )
    .argument('<target>', 'folder or file to export to, or - for standard output')
    .option(
      '--only <path>',
      'export only this file, folder or table, as shown by "ls"',
      singlePath,
    );
  withDecryptionOptions(withTableOptions(command)).action(
    withCli<Options>(async (cli, [text = '', target = ''], options) => {
      if (options.only !== undefined) {
        await exportObjects(cli, text, absolutePath(cli.terminal, target), {
          ...options,
          only: options.only,
        });
        return;
      }
      assertNoTableOptions(options);
      const found = await findBackup(cli, text);
      // Any other backup is copied as it is stored.
      const decryption = found.backup.manifest.incremental
        ? await resolveSourceDecryption(cli, backupSource(found), options)
        : {};
      if (target === STDOUT) {
        await streamBackup(cli, found, decryption, (chunk) =>
          writeResult(cli.terminal, chunk, { mayBeCut: false }),
        );
        return;
      }
      const { file } = found.backup.manifest;
      const { laptop } = cli.terminal;
      if (laptop !== undefined) {
        await laptop.files.file([file], (send) => streamBackup(cli, found, decryption, send));
        laptop.report({ backup: backupDocument(found) });
        return;
      }
      const to = exportedFilePath(cli, target, file);
      const params = { ...backupSource(found).ref, to, decryption };
      await (await cli.operations()).exportBackup(params, cli.context);
      cli.out.document({ backup: backupDocument(found), exported: to });
      cli.out.text(`${to}\n`);
    }),
  );
}

/** Other commands take several paths, and the earlier ones must not be dropped silently. */
function singlePath(path: string, earlier: string | undefined): string {
  if (earlier === undefined) return path;
  throw new InvalidArgumentError('Export one path at a time, or name a folder that has them all.');
}

/** Streams the stored bytes and verifies them on the way. The reader learns of damage from the exit code. */
async function streamBackup(
  cli: Cli,
  found: FoundBackup,
  decryption: DecryptionSecrets,
  send: (chunk: Uint8Array) => Promise<void>,
): Promise<void> {
  let bytes = 0;
  const write = async (file: StoredSource, context: RunContext) => {
    const stored = (await selfContainedExport(file, decryption, context)) ?? file;
    const hash = createHash('sha256');
    for await (const chunk of (await stored.open()) as AsyncIterable<Uint8Array>) {
      throwIfCancelled(context.signal);
      hash.update(chunk);
      bytes += chunk.length;
      await send(chunk);
    }
    assertMatchesManifest(stored, hash.digest('hex'), bytes);
  };
  const run = (context: RunContext) =>
    readSource(backupSource(found).ref, context, (file) => write(file, context), {
      hasOutput: () => bytes > 0,
    });
  if (cli.terminal.laptop === undefined) return run(cli.context);
  const { cluster, file: subject, id } = found.backup.manifest;
  const activity = { kind: 'export', cluster, subject, by: await cli.services.owner() } as const;
  await recordActivity(await cli.services.activities(), activity, [], cli.context, run, () => id);
}

async function exportObjects(
  cli: Cli,
  text: string,
  into: string,
  options: Options & { only: string },
): Promise<void> {
  const unlocked = await unlockSource(cli, text, options);
  const table = await findSavedTable(cli, unlocked, options.only, options);
  if (table !== undefined) return exportTable(cli, table, into);
  const { source, decryption, operations, session } = await openContents(cli, unlocked);
  const { laptop } = cli.terminal;
  const request = { session, path: options.only, into: laptop?.files ?? into };
  const { saved, folders, left } = await operations
    .contentsSave(request, cli.context)
    .catch(async (error: unknown) => {
      throw await withPathHelp(cli, { source: source.ref, decryption }, options.only, error);
    });
  const document = {
    source: sourceDocument(source),
    path: options.only,
    exported: into,
    saved,
    left,
  };
  if (laptop === undefined) printExportedObjects(cli, document, folders);
  else laptop.report(document);
}
