// What `cat` and `export` do with the path of a table.
import { randomUUID } from 'node:crypto';
import { mkdir } from 'node:fs/promises';
import { join } from 'node:path';
import { type Command, Option } from 'commander';
import { isDumpId } from '../../core/model/dumpId';
import { TABLE_FORMATS, type TableFormat, tableFormatsOf } from '../../core/model/tableFormats';
import { findPart } from '../../core/model/tablePaths';
import { backupFolderError } from '../../host/fs/errors';
import { rename } from '../../host/fs/retryingFs';
import { safeFileName, writeNewFile } from '../../runtime/calls/saveObjects';
import type { WriteBytes } from '../../runtime/calls/sendBytes';
import type { Cli } from '../cli';
import { cliErrors } from '../cliErrors';
import { writeResult } from '../terminal/writeResult';
import { exportedFilePath, printExportedObjects } from './exportTarget';
import { withPathHelp } from './missingPath';
import type { UnlockedSource } from './openContents';
import { sourceDocument } from './source';
import { startingCluster } from './startingCluster';

/** As in `dump/SERVICE/DATABASE/TABLE`. */
const MIN_PATH_PARTS = 4;

export interface TableOptions {
  format?: TableFormat;
  to?: string;
}

interface SavedTable extends UnlockedSource {
  path: string;
  format: TableFormat;
  to: string | undefined;
}

export function withTableOptions(command: Command): Command {
  const help = 'format of a table (default: sql, but json for MongoDB)';
  return command
    .addOption(new Option('--format <format>', help).choices(TABLE_FORMATS))
    .option(
      '--to <cluster>',
      'cluster to start the temporary database for a table in (default: the cluster of the backup)',
    );
}

/** @throws `cli.usage` if an option for tables was given */
export function assertNoTableOptions({ format, to }: TableOptions): void {
  if (format === undefined && to === undefined) return;
  throw cliErrors.usage({
    message: `${format ? '--format' : '--to'} is only for a table.`,
    next: 'Remove this option, or give the path of a table as "ls" shows it.',
  });
}

/** Returns undefined if the path is that of another object. */
export async function findSavedTable(
  cli: Cli,
  unlocked: UnlockedSource,
  path: string,
  options: TableOptions,
): Promise<SavedTable | undefined> {
  const operations = await cli.operations();
  const request = { source: unlocked.source.ref, decryption: unlocked.decryption };
  const mayBeTable = isDumpId(path) && path.split('/').filter(Boolean).length >= MIN_PATH_PARTS;
  const report = mayBeTable ? await operations.backupTables(request, cli.context) : {};
  const part = findPart(report, path);
  if (part?.database === undefined) {
    assertNoTableOptions(options);
    return undefined;
  }
  if (part.table === undefined) {
    throw cliErrors.usage({
      message: `${path} is a database, which can't be saved alone.`,
      next: `Select one of its tables, or the whole dump: ${part.dump}.`,
    });
  }
  const [usual = 'sql'] = tableFormatsOf(part.dump, part);
  return { ...unlocked, path, format: options.format ?? usual, to: options.to };
}

/** A file or pipe gets the exact bytes, and a terminal no control characters. */
export async function printTable(cli: Cli, table: SavedTable): Promise<void> {
  if (cli.out.options.json) {
    throw cliErrors.usage({
      message: "A table can't be printed with --json.",
      next: 'Remove --json, or save the table with "export --only".',
    });
  }
  const decoder = new TextDecoder();
  await sendTable(cli, table, async (bytes) => {
    if (cli.terminal.isTerminal.stdout) cli.out.text(decoder.decode(bytes, { stream: true }));
    else await writeResult(cli.terminal, bytes, { mayBeCut: true });
  });
}

/** The file gets its name only when it is complete. */
export async function exportTable(cli: Cli, table: SavedTable, into: string): Promise<void> {
  const { source, path, format } = table;
  const name = `${path.split('/').findLast(Boolean) ?? ''}.${format}`;
  const fill = (write: WriteBytes) => sendTable(cli, table, write);
  const document = { source: sourceDocument(source), path, exported: into, saved: 1, left: [] };
  const { laptop } = cli.terminal;
  if (laptop !== undefined) {
    await laptop.files.file([name], fill);
    laptop.report(document);
    return;
  }
  try {
    await mkdir(into, { recursive: true, mode: 0o700 });
    const file = exportedFilePath(cli, into, safeFileName(name));
    const partial = join(into, `${randomUUID()}.partial`);
    await writeNewFile(partial, fill);
    await rename(partial, file);
  } catch (error) {
    throw backupFolderError(error, 'Writing the export', into, 'write');
  }
  printExportedObjects(cli, document, 0);
}

async function sendTable(cli: Cli, table: SavedTable, write: WriteBytes): Promise<void> {
  const { source, decryption, path, format } = table;
  const cluster = await startingCluster(cli, source, table.to);
  const operations = await cli.operations();
  // The next parts arrive before the first is written.
  let written = Promise.resolve();
  const to: WriteBytes = (bytes) => (written = written.then(() => write(bytes)));
  const request = { source: source.ref, decryption, cluster, path, format, to };
  try {
    await operations.saveTable(request, cli.context);
  } catch (error) {
    await Promise.allSettled([written]);
    throw await withPathHelp(cli, request, path, error);
  }
}
