import { pathNotFoundError } from '../../core/contents/errors';
import { coreErrors, hasCode } from '../../core/errors';
import { escapeFormulas } from '../../core/model/csvFormulas';
import { tableFormatsOf } from '../../core/model/tableFormats';
import { findPart } from '../../core/model/tablePaths';
import type { DatabaseSource, PrintedTable, RunContext } from '../../core/ports';
import { noDatabaseError } from '../rehearse/openDatabase';
import type { OpenDatabaseSite } from '../rehearse/site';
import { liveEngineOf } from './engines';
import { withSavedServer } from './savedServer';

/** As `TemporaryDatabases.printTable`. */
export async function printTable(
  openSite: OpenDatabaseSite,
  source: DatabaseSource,
  { path, format: wanted, write }: PrintedTable,
  context: RunContext,
): Promise<void> {
  const { dump, database, table, single } = findPart(source.report, path) ?? {};
  if (dump === undefined || database === undefined || table === undefined)
    throw pathNotFoundError(path);
  const formats = tableFormatsOf(dump, { single });
  const format = formats.find((offered) => offered === (wanted ?? offered));
  if (format === undefined) {
    throw coreErrors.unsupported({
      message: `${path} can't be saved in this format.`,
      next: `Select ${formats.join(' or ')}.`,
    });
  }
  const site = await openSite(source, context);
  try {
    const saved = site.databases.find(({ id }) => id === dump);
    if (saved === undefined) throw noDatabaseError();
    const contents = source.report.databases?.[dump];
    const selections = [{ database, tables: [table] }];
    await withSavedServer(site, saved, contents, selections, context, async ({ connection }) => {
      const engine = await liveEngineOf(connection.type);
      const printed = engine.print(connection, { database, name: table }, format);
      for await (const chunk of format === 'csv' ? escapeFormulas(printed) : printed)
        await write(chunk);
    });
  } catch (error) {
    throw hasCode(error, 'database.notFound') ? pathNotFoundError(path) : error;
  } finally {
    await site.close();
  }
}
