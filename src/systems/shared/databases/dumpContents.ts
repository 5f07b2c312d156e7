import type { Amount } from '../../../core/inventory';
import type { DatabaseType } from './databaseType';
import { databaseErrors } from './errors';
import type { DumpContents } from './record';

const MAX_TABLES = 10_000;

/** Passes a dump on, and reports its tables at the end. @throws `database.dumpCut` */
export async function* scannedDump(
  type: DatabaseType,
  bytes: AsyncIterable<Buffer>,
  onContents: (contents: DumpContents) => void,
): AsyncGenerator<Buffer> {
  const scanner = type.scanner();
  for await (const chunk of bytes) {
    scanner.push(chunk);
    yield chunk;
  }
  const contents = scanner.finish();
  if (contents === undefined)
    throw databaseErrors.dumpCut({ message: `The dump of ${type.title} is not complete.` });
  const tables = contents.tables.toSorted((a, b) => b.bytes - a.bytes).slice(0, MAX_TABLES);
  const unlisted = contents.tables.length - tables.length;
  onContents({ ...contents, tables, ...(unlisted > 0 && { unlisted }) });
}

/** Returns the amount of a place whose content lacks the files of a database. Its tables count instead. */
export function withTables(amount: Amount, { tables }: DumpContents): Amount {
  const bytes = tables.reduce((sum, one) => sum + one.bytes, amount.bytes);
  // The server itself counts, so that a new one does not look like an unused volume.
  return { ...amount, files: amount.files + tables.length + 1, bytes, isDumped: true };
}

/** The database in which a query runs, unless the user names one. */
export function largestDatabase({ databases, tables }: DumpContents): string | undefined {
  return tables.find(({ database }) => databases.includes(database))?.database ?? databases[0];
}
