import { hasCode, messageOf } from '../../../core/errors';
import type { DatabaseRehearsal, RunContext } from '../../../core/ports';
import { counted, truncatedListText } from '../../../text/figures';
import { largestDatabase } from './dumpContents';
import { databaseErrors } from './errors';
import type { DumpContents, Table } from './record';
import { dumpOf, withScratch, type Scratch, type StartFrom } from './scratchServer';
import { runCommand } from './scripts';
import type { DatabaseSite, SavedDatabase } from './site';

/** What the clients print for nothing, 0 and false. */
const NEGATIVE_RESULT = /^(0(\.0+)?|f|false|null|undefined|\(nil\))?$/i;
const LACKS_RESOURCES =
  /no space left|disk (is )?full|disk quota|out of memory|cannot allocate|too many open files|exit code was (137|-1)\b/i;
/** Succeeds unless Linux has killed a process of the container for its memory. */
const NOTHING_KILLED = `! grep -qs '^oom_kill [1-9]' /sys/fs/cgroup/memory.events /sys/fs/cgroup/memory/memory.oom_control`;
/** The real container may have mounted only a part of the place, and so never passed the folders above it. */
const OPEN_PARENTS = 'up=$0; while up=${up%/*}; [ -n "$up" ]; do chmod a+x "$up"; done 2>/dev/null';
/** Prints the links whose target is missing. Servers link to their sockets. */
const BROKEN_LINKS = `find -L "$0" -type l ! -name '*.sock' 2>/dev/null`;

type LoadedTable = Omit<Table, 'bytes'>;

/**
 * Starts each database from its dump, and from its files if they were read in a pause.
 *
 * @throws `database.notRestorable` if the backup is at fault
 */
export async function rehearseDatabases(
  site: DatabaseSite,
  recorded: Readonly<Record<string, DumpContents>>,
  context: RunContext,
): Promise<DatabaseRehearsal> {
  const result: DatabaseRehearsal = { databases: [], notes: [] };
  for (const saved of site.databases) {
    const { id, name, fileBytes } = saved;
    const contents = recorded[id];
    if (contents === undefined)
      throw databaseErrors.notRestorable({ message: `${name}: its dump is not complete.` });
    const start = (from: StartFrom) =>
      withScratch(site, saved, from, context, (scratch) =>
        rehearseOne({ saved, contents, from, scratch, notes: result.notes }, context),
      );
    const fromDump = await start('dump');
    // A restore prefers the files.
    const started = (fileBytes === undefined ? undefined : await start('files')) ?? fromDump;
    if (started !== undefined) result.databases.push({ name, ...started });
  }
  return result;
}

interface Trial {
  saved: SavedDatabase;
  contents: DumpContents;
  from: StartFrom;
  scratch: Scratch;
  notes: string[];
}

/** @returns undefined if it can't be started from this alone */
async function rehearseOne(trial: Trial, context: RunContext) {
  const { saved, contents, from, scratch, notes } = trial;
  const { name, settings } = saved;
  const { container, folder, signal } = scratch;
  const shell = (...script: string[]) =>
    runCommand(container.shellOf('0:0'), ['sh', '-c', ...script], signal);
  /** The message is stored unencrypted, so what may name tables or quote rows goes only into the log. */
  const fault = (what: string, detail: string) => {
    context.log.warn(`${name}: ${detail}`);
    return databaseErrors.notRestorable({ message: `${name}, from its ${from}: ${what}.` });
  };
  const step = async <T>(failure: string, work: Promise<T>) => {
    try {
      return await work;
    } catch (error) {
      if (!hasCode(error, /^database\.(failed|loadFailed|dumpCut)$/)) throw error;
      if (hasCode(error, 'database.dumpCut')) throw fault('it is not complete', messageOf(error));
      if (!LACKS_RESOURCES.test(messageOf(error)) && (await shell(NOTHING_KILLED)).code === 0)
        throw fault(failure, messageOf(error));
      context.log.warn(`${name}: ${messageOf(error)}`);
      throw databaseErrors.noSpace({
        message: `The temporary database for ${name} has run out of memory or space.`,
      });
    }
  };

  const begun = performance.now();
  if (from === 'files') {
    context.progress({ phase: `Restoring the files of ${name}` });
    await container.restoreFiles(signal);
    if ((await shell(`${OPEN_PARENTS}; ${BROKEN_LINKS}`, folder)).output !== '') {
      notes.push(`${name} was not started from its files, because they link to other folders.`);
      return undefined;
    }
  }
  const server = await scratch.server();
  if (from === 'files') await step('the server did not start', server.start());
  else await step('the server did not load it', server.load(dumpOf(saved, context)));
  const seconds = Math.round((performance.now() - begun) / 100) / 10;

  context.progress({ phase: `Checking ${name}` });
  await step(`the check of ${server.type.title} has found damage`, server.check());
  const tables = await step('its rows could not be counted', server.tables());
  // The files are from another moment than the dump.
  const lacking = lackingTables(contents, tables, from === 'dump' && !contents.isEstimate);
  const lack = `${counted(lacking.length, 'table')} did not come back completely`;
  if (lacking.length > 0 && !contents.isEstimate)
    throw fault(lack, `${lack}: ${truncatedListText(lacking)}.`);
  if (lacking.length > 0) notes.push(`${name}: ${lack}. Their rows may have expired.`);
  if (settings?.query !== undefined) {
    const database = settings.database ?? largestDatabase(contents);
    const output = await step('the query has failed', server.query(settings.query, database));
    if (NEGATIVE_RESULT.test(output))
      throw fault('the query returned nothing, 0 or false', `The query returned "${output}".`);
  }
  return { seconds, tables: tables.length, rows: tables.reduce((sum, { rows }) => sum + rows, 0) };
}

/** Describes the recorded tables that are missing, or have fewer rows. */
function lackingTables(
  { tables }: DumpContents,
  loaded: readonly LoadedTable[],
  comparesRows: boolean,
): string[] {
  const keyOf = ({ database, name }: LoadedTable) => `${database}\t${name}`;
  const found = new Map(loaded.map((one) => [keyOf(one), one.rows]));
  return tables.flatMap((table) => {
    const rows = found.get(keyOf(table));
    const name = `${table.name} in ${table.database}`;
    if (rows === undefined) return `${name} (missing)`;
    return comparesRows && !(rows >= table.rows) ? `${name} (${rows} of ${table.rows} rows)` : [];
  });
}
