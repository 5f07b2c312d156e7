import { hasCode, messageOf, rewordError } from '../../core/errors';
import { hasSchemas } from '../../core/model/tablePaths';
import type { DatabaseSource, RunContext } from '../../core/ports';
import { truncatedListText } from '../../text/figures';
import { databaseErrors } from '../errors';
import { LENIENT_HINT } from '../load/loadLine';
import { noDatabaseError } from '../rehearse/openDatabase';
import type { OpenDatabaseSite } from '../rehearse/site';
import type { ServerConnection } from '../serverConnection';
import { liveEngineOf } from './engines';
import type { ExtractStore, StoredExtract } from './extractStore';
import type {
  LiveEngine,
  PresentDatabase,
  RelatedRows,
  Selection,
  StorePiece,
} from '../liveEngine';
import { withSavedServer } from './savedServer';
import type { SavedServer } from './serverFromFiles';

/** The running server that gets the extracts. */
export interface ExtractTarget {
  id: string;
  connection: ServerConnection;
  /** Returns its name for a database of the backup. */
  nameOf(database: string): string;
}

interface Reading {
  store: ExtractStore;
  source: DatabaseSource;
  openSite: OpenDatabaseSite;
  isLenient: boolean;
  target: ExtractTarget;
}

/** A failure must not keep the selected tables from coming back. */
async function findRelated(
  engine: LiveEngine,
  { connection, lacksFiles }: SavedServer,
  { database, tables }: Selection,
  present: PresentDatabase,
): Promise<(Partial<RelatedRows> & { tables: string[]; unknown?: string }) | undefined> {
  if (tables === undefined || engine.findRelated === undefined) return undefined;
  try {
    return { tables: [], ...(await engine.findRelated(connection, { database, tables }, present)) };
  } catch (error) {
    if (lacksFiles || !hasCode(error, 'database.failed')) throw error;
    return { tables: [], unknown: messageOf(error) };
  }
}

/** Returns an extract for each selection. A temporary server is started only if the store lacks one. */
export async function readExtracts(
  { store, source, openSite, isLenient, target }: Reading,
  dump: string,
  selections: readonly Selection[],
  context: RunContext,
): Promise<StoredExtract[]> {
  const targetOf = ({ database }: Selection) => `${target.id}/${target.nameOf(database)}`;
  const stored = selections.flatMap(
    (selection) => store.find(dump, selection, targetOf(selection)) ?? [],
  );
  if (stored.length === selections.length) return stored;
  const contents = source.report.databases?.[dump];
  // PostgreSQL loads all rows of a table or none, so its count shows whether an error was about them.
  const countsDecide = hasSchemas(dump) && selections.every(({ tables }) => tables);
  const extractAll = async (savedServer: SavedServer, keep: PresentDatabase['keep']) => {
    const { connection: server, ignored, caveat } = savedServer;
    const engine = await liveEngineOf(server.type);
    const extracts: StoredExtract[] = [];
    for (const selection of selections) {
      context.progress({ phase: `Reading ${selection.database} from the backup` });
      const database = target.nameOf(selection.database);
      const present = { connection: target.connection, database, keep };
      const found = await findRelated(engine, savedServer, selection, present);
      const related = found && {
        target: targetOf(selection),
        tables: found.tables,
        elsewhere: found.elsewhere,
        unknown: found.unknown,
      };
      const about = { ...selection, dump, ignored, caveat, related };
      const listed = contents?.tables.filter((table) => table.database === selection.database);
      const fill = async (put: StorePiece) => {
        const read = await (found?.read?.(put) ?? engine.extract(server, selection, put));
        const doubtful = read
          .filter(({ name }) => !related?.tables.includes(name))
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
      (server) => store.withScratch((keep) => extractAll(server, keep)),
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
