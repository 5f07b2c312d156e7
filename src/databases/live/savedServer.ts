import { hasCode, messageOf } from '../../core/errors';
import type { RunContext } from '../../core/ports';
import { truncatedListText } from '../../text/figures';
import { databaseErrors } from '../errors';
import { LENIENT_HINT } from '../load/loadLine';
import type { DumpContents } from '../record';
import { dumpOf, withScratch } from '../rehearse/scratchServer';
import type { DatabaseSite, SavedDatabase } from '../rehearse/site';
import type { Selection } from '../liveEngine';
import { hasUnloggedRows, selectedTables, tableText } from '../unloggedRows';
import { startFromFiles, withSomeFiles, type SavedServer } from './serverFromFiles';

/**
 * Runs work with a temporary server that has the state of a backup. It starts from the server's files, which are exact
 * and need no load. If those fail or lack a part of the selection, the work runs again with the dump.
 *
 * @param contents of the dump, if that is complete
 */
export async function withSavedServer<T>(
  site: DatabaseSite,
  saved: SavedDatabase,
  contents: DumpContents | undefined,
  selections: readonly Selection[],
  context: RunContext,
  work: (server: SavedServer) => Promise<T>,
  isLenient: boolean | 'verbatim' = false,
): Promise<T> {
  const unlogged = selectedTables(saved.server.catalog?.tables ?? [], selections)
    .filter(({ isUnlogged }) => isUnlogged)
    .map(tableText);
  const withUnlogged = unlogged.length > 0 && saved.logs.some(hasUnloggedRows);
  const needsDump = contents !== undefined && unlogged.length > 0 && !withUnlogged;
  if (saved.fileBytes !== undefined && !needsDump) {
    const done = withUnlogged
      ? undefined
      : await withSomeFiles(site, saved, { contents, selections }, context, work);
    if (done !== undefined) return done.result;
    const progress = { hasStarted: false };
    try {
      return await withScratch(site, saved, 'files', context, async (scratch) => {
        const connection = await startFromFiles(saved, scratch, context, { withUnlogged });
        progress.hasStarted = true;
        return work({ connection, ignored: '', lacksFiles: false });
      });
    } catch (error) {
      const mayHelp = progress.hasStarted
        ? hasCode(error, 'database.notFound') && isListedIn(contents, selections)
        : hasCode(error, /^database\./);
      if (contents === undefined || !mayHelp) throw error;
      context.log.info(`The dump of ${saved.name} is used. ${messageOf(error)}`);
    }
  }
  if (contents === undefined)
    throw databaseErrors.dumpCut({ message: `This backup has no complete dump of ${saved.name}.` });
  return withScratch(site, saved, 'dump', context, async (scratch) => {
    const server = await scratch.server();
    const ignored = await server.load(dumpOf(saved, context), isLenient).catch((error: unknown) => {
      if (isLenient || !hasCode(error, 'database.loadFailed')) throw error;
      const why = needsDump
        ? `Only the dump of all databases has the rows of unlogged tables: ${truncatedListText(unlogged)}. `
        : '';
      throw databaseErrors.loadFailed({ message: why + messageOf(error), next: LENIENT_HINT });
    });
    const { caveat } = saved.server;
    return work({ connection: server.connection, ignored, caveat, lacksFiles: false });
  });
}

function isListedIn(contents: DumpContents | undefined, selections: readonly Selection[]): boolean {
  return selections.every(({ database, tables = [] }) =>
    tables.every((name) =>
      contents?.tables.some((table) => table.database === database && table.name === name),
    ),
  );
}
