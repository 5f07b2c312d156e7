import { posix } from 'node:path';
import type { PlanLine, PlannedChange } from '../../core/model/plan';
import { applicableLines, warning } from '../../core/model/planLines';
import { isActiveChange, selectorOfId } from '../../core/model/restoreChoices';
import { tablePath } from '../../core/model/tablePaths';
import type { SnapshotReport } from '../../core/ports';
import { truncatedListText } from '../../text/figures';
import { KEEP_UNLOGGED_ROWS, losesRows, tableText } from '../unloggedRows';
import { pathInPlace } from './dataFiles';
import type { RestoredServer } from './linkedPlaces';

export type SavedTables = Pick<SnapshotReport, 'tables' | 'databases'>;

/** Says what the servers lack or need that a plan restores from their files. @param servers and their logs */
export function serverFileLines(
  servers: readonly RestoredServer[],
  changes: readonly PlannedChange[],
  saved: SavedTables = {},
): PlanLine[] {
  const active = changes.filter(isActiveChange);
  return servers.flatMap(({ id, database, isLoaded }) => {
    const { place, warnings } = database;
    const folder = posix.join(place, pathInPlace(database), '/');
    const written = active.find(
      (change) => change.id.startsWith(place) && folder.startsWith(posix.join(change.id, '/')),
    );
    if (isLoaded || written === undefined) return [];
    const title = `The database in ${place} needs your attention afterwards`;
    return applicableLines(
      warnings && warning('database.afterRestore', title, warnings.join(' ')),
      unloggedLine(id, written, saved),
    );
  });
}

function unloggedLine(dump: string, written: PlannedChange, { tables, databases }: SavedTables) {
  const lost = tables?.[dump]?.tables.filter(losesRows) ?? [];
  if (lost.length === 0) return undefined;
  const line = (detail: string, more?: Pick<PlanLine, 'afterwards'>) =>
    warning(
      'database.unlogged',
      `Unlogged tables come back empty: ${truncatedListText(lost.map(tableText))}`,
      detail,
      { breaks: written.id, ...more },
    );
  if (databases?.[dump] === undefined)
    return line(`Only a dump has their rows, and this backup has none. ${KEEP_UNLOGGED_ROWS}`);
  const paths = lost.map((table) => tablePath(dump, table));
  // A second restore without the new name would write into the original.
  if (written.target !== undefined)
    return line(`To get their rows, restore ${truncatedListText(paths)} into the new server.`);
  return line('Only the dump has their rows. Restore these tables when the server runs.', {
    afterwards: { action: 'Restore Unlogged Tables…', only: paths.map(selectorOfId) },
  });
}
