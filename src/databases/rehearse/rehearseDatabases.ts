import { hasCode, messageOf } from '../../core/errors';
import type { DatabaseRehearsal, RunContext } from '../../core/ports';
import { counted, truncatedListText } from '../../text/figures';
import { largestDatabase } from '../dumpContents';
import { databaseErrors } from '../errors';
import { emptiedTables, lackingTables } from './lackingTables';
import type { DumpContents } from '../record';
import { fillUnlogged, restoreServerFiles } from './scratchFiles';
import { dumpOf, withScratch, type Scratch, type StartFrom } from './scratchServer';
import { runCommand } from '../scripts';
import { KEEP_UNLOGGED_ROWS } from '../unloggedRows';
import type { DatabaseSite, SavedDatabase } from './site';

/** What the clients print for nothing, 0 and false. */
const NEGATIVE_RESULT = /^(0(\.0+)?|f|false|null|undefined|\(nil\))?$/i;
const LACKS_RESOURCES =
  /no space left|disk (is )?full|disk quota|out of memory|cannot allocate|too many open files|exit code was (137|-1)\b/i;
/** Succeeds unless Linux has killed a process of the container for its memory. */
const NOTHING_KILLED = `! grep -qs '^oom_kill [1-9]' /sys/fs/cgroup/memory.events /sys/fs/cgroup/memory/memory.oom_control`;

/**
 * Starts each database as a restore would, and also from its dump.
 *
 * @throws `database.notRestorable` if the backup is at fault
 */
export async function rehearseDatabases(
  site: DatabaseSite,
  recorded: Readonly<Record<string, DumpContents>>,
  context: RunContext,
): Promise<DatabaseRehearsal> {
  const result: DatabaseRehearsal = { databases: [], notes: [] };
  const faults: string[] = [];
  for (const saved of site.databases) {
    await rehearseServer(site, saved, recorded[saved.id], result, context).catch(
      (error: unknown) => {
        if (!hasCode(error, 'database.notRestorable')) throw error;
        faults.push(messageOf(error));
      },
    );
  }
  if (faults.length > 0) throw databaseErrors.notRestorable({ message: faults.join(' ') });
  return result;
}

async function rehearseServer(
  site: DatabaseSite,
  saved: SavedDatabase,
  contents: DumpContents | undefined,
  { databases, notes }: DatabaseRehearsal,
  context: RunContext,
): Promise<void> {
  const { name, fileBytes } = saved;
  const start = (from: StartFrom) =>
    withScratch(site, saved, from, context, (scratch) =>
      rehearseOne({ saved, contents, from, scratch, notes }, context),
    );
  const usesFiles = fileBytes !== undefined;
  if (!usesFiles && contents === undefined)
    throw databaseErrors.notRestorable({ message: `${name}: its dump is not complete.` });
  const fromFiles = usesFiles ? await start('files') : undefined;
  const emptied = fromFiles?.emptied ?? 0;
  if (emptied > 0 && contents === undefined)
    throw databaseErrors.notRestorable({
      message: `${name}: its files lack the rows of ${counted(emptied, 'unlogged table')}, and it has no dump. ${KEEP_UNLOGGED_ROWS}`,
    });
  const fromDump =
    contents &&
    (await start('dump').catch((error: unknown) => {
      const isNeeded = fromFiles === undefined || emptied > 0;
      if (isNeeded || !hasCode(error, /^database\.(notRestorable|noSpace)$/)) throw error;
      notes.push(
        `${messageOf(error)} A restore uses the server's files, so it does not need the dump.`,
      );
      return undefined;
    }));
  const started = fromFiles ?? fromDump;
  if (started !== undefined) databases.push({ name, ...started.found });
}

interface Trial {
  saved: SavedDatabase;
  /** Of its dump, if that is complete. */
  contents: DumpContents | undefined;
  from: StartFrom;
  scratch: Scratch;
  notes: string[];
}

/** @returns undefined if it can't be started from this alone */
async function rehearseOne(trial: Trial, context: RunContext) {
  const { saved, contents, from, scratch, notes } = trial;
  const { name, settings } = saved;
  const { container, signal } = scratch;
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
    if (!(await step('they could not be unpacked', restoreServerFiles(saved, scratch)))) {
      notes.push(`${name} was not started from its files, because they link to other folders.`);
      return undefined;
    }
  }
  const isFilled =
    from === 'dump' ||
    (await fillUnlogged(saved, scratch).catch((error: unknown) => {
      if (!hasCode(error, 'database.failed')) throw error;
      context.log.warn(`${name}: ${messageOf(error)}`);
      return false;
    }));
  const server = await scratch.server();
  if (from === 'files') await step('the server did not start', server.start({ isScratch: true }));
  else await step('the server did not load it', server.load(dumpOf(saved, context)));
  const seconds = Math.round((performance.now() - begun) / 100) / 10;

  context.progress({ phase: `Checking ${name}` });
  await step(`the check of ${server.type.title} has found damage`, server.check());
  const tables = await step('its rows could not be counted', server.tables());
  const { catalog } = saved.server;
  const lacking = lackingTables({ catalog, contents, from }, tables);
  const lack = `${counted(lacking.length, 'table')} did not come back completely`;
  // Without the server's own list, a table is known only by rows that can expire.
  const mayHaveExpired = catalog === undefined && contents?.isEstimate;
  if (lacking.length > 0 && !mayHaveExpired)
    throw fault(lack, `${lack}: ${truncatedListText(lacking)}.`);
  if (lacking.length > 0) notes.push(`${name}: ${lack}. Their rows may have expired.`);
  if (settings?.query !== undefined) {
    const listed = contents ?? catalog;
    const database = settings.database ?? (listed && largestDatabase(listed));
    const output = await step('the query has failed', server.query(settings.query, database));
    if (NEGATIVE_RESULT.test(output))
      throw fault('the query returned nothing, 0 or false', `The query returned "${output}".`);
  }
  const answer = await step('the server did not answer', server.ask());
  // It has no network, so it can't be blamed for lacking its primary or its replicas.
  if (answer?.state === 'no') notes.push(`${name}, without a network: ${answer.text}`);
  const rows = tables.reduce((sum, table) => sum + table.rows, 0);
  const emptied = isFilled ? 0 : emptiedTables({ catalog, contents, from }, tables).length;
  return { found: { seconds, tables: tables.length, rows }, emptied };
}
