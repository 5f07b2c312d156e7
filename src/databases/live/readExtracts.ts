import { hasCode, messageOf, rewordError } from '../../core/errors';
import { hasSchemas } from '../../core/model/tablePaths';
import type { DatabaseSource, RunContext } from '../../core/ports';
import { truncatedListText } from '../../text/figures';
import { databaseErrors } from '../errors';
import { LENIENT_HINT } from '../load/loadLine';
import { noDatabaseError } from '../rehearse/openDatabase';
import type { OpenDatabaseSite, SavedDatabase } from '../rehearse/site';
import type { ServerConnection } from '../serverConnection';
import { liveEngineOf } from './engines';
import type { ExtractStore, StoredExtract } from './extractStore';
import type { Selection, StorePiece } from '../liveEngine';
import { selectedUnlogged, withSavedServer } from './savedServer';

interface Reading {
  store: ExtractStore;
  source: DatabaseSource;
  openSite: OpenDatabaseSite;
  isLenient: boolean;
}

/** Returns an extract for each selection. A temporary server is started only if the store lacks one. */
export async function readExtracts(
  { store, source, openSite, isLenient }: Reading,
  dump: string,
  selections: readonly Selection[],
  context: RunContext,
): Promise<StoredExtract[]> {
  const stored = selections.flatMap((selection) => store.find(dump, selection) ?? []);
  if (stored.length === selections.length) return stored;
  const contents = source.report.databases?.[dump];
  // PostgreSQL loads all rows of a table or none, so its count shows whether an error was about them.
  const countsDecide = hasSchemas(dump) && selections.every(({ tables }) => tables);
  const extractAll = async (saved: SavedDatabase, server: ServerConnection, ignored: string) => {
    const engine = await liveEngineOf(server.type);
    const extracts: StoredExtract[] = [];
    for (const selection of selections) {
      context.progress({ phase: `Reading ${selection.database} from the backup` });
      const emptied = contents ? [] : selectedUnlogged(saved, [selection]);
      const about = { ...selection, dump, ignored, emptied };
      const listed = contents?.tables.filter(({ database }) => database === selection.database);
      const fill = async (put: StorePiece) => {
        const doubtful = (await engine.extract(server, selection, put))
          .filter(({ name, rows }) => listed?.find((table) => table.name === name)?.rows !== rows)
          .map(({ name }) => name);
        if (doubtful.length === 0) return countsDecide;
        if (isLenient || ignored === '') return false;
        const message = `${truncatedListText(doubtful)} of ${selection.database} may lack rows, because the server's dump has errors: ${ignored}`;
        throw databaseErrors.loadFailed({ message, next: LENIENT_HINT });
      };
      extracts.push(
        await store.add(about, fill).catch((error: unknown) => {
          if (ignored === '' || !hasCode(error, 'database.notFound')) throw error;
          const message = `${messageOf(error)} The server's dump has errors: ${ignored}`;
          throw databaseErrors.loadFailed({
            message,
            next: "Check the name, or restore the server's volume.",
          });
        }),
      );
    }
    return extracts;
  };
  const site = await openSite(source, context);
  try {
    const saved = site.databases.find(({ id }) => id === dump);
    if (saved === undefined) throw noDatabaseError();
    return await withSavedServer(
      site,
      saved,
      contents,
      selections,
      context,
      (server, ignored) => extractAll(saved, server, ignored),
      isLenient || (countsDecide && 'verbatim'),
    );
  } catch (error) {
    if (!hasCode(error, 'database.notFound')) throw error;
    throw rewordError(error, ({ message }) => ({
      message: `This backup lacks what you have selected: ${message}`,
      next: 'Check the name. If the table was dropped before this backup was made, select an earlier backup.',
    }));
  } finally {
    await site.close();
  }
}
