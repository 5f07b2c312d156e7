import type { DumpTables, SnapshotReport } from '../ports';

/** An estimate counts as shrunk only below this fraction. */
const ESTIMATE_TOLERANCE = 0.9;

/** A table that has vanished or shrunk between two backups. */
export interface LostTable {
  /** The ID of its dump. */
  dump: string;
  database: string;
  name: string;
  rowsBefore: number;
  /** Absent if the table has vanished. */
  rowsAfter?: number;
}

type Table = DumpTables['tables'][number];

const keyOf = ({ database, name }: Table) => `${database}\t${name}`;
const fractionLeft = ({ rowsBefore, rowsAfter }: LostTable) =>
  rowsAfter === undefined ? -1 : rowsAfter / rowsBefore;

/** Compares the dumps that both backups have. The greatest loss comes first. */
export function lostTables(
  before: SnapshotReport['databases'] = {},
  after: SnapshotReport['databases'] = {},
): LostTable[] {
  const lost = Object.entries(before).flatMap(([dump, { tables }]) => {
    const later = after[dump];
    if (later === undefined) return [];
    const rowsByKey = new Map(later.tables.map((one) => [keyOf(one), one.rows]));
    return tables.flatMap((table): LostTable[] => {
      const { database, name, rows: rowsBefore } = table;
      const found = { dump, database, name, rowsBefore };
      const rowsAfter = rowsByKey.get(keyOf(table));
      // It may be among the tables that are too small to be listed.
      if (rowsAfter === undefined) return later.unlisted ? [] : [found];
      const least = rowsBefore * (later.isEstimate ? ESTIMATE_TOLERANCE : 1);
      return rowsAfter < least ? [{ ...found, rowsAfter }] : [];
    });
  });
  return lost.sort((a, b) => fractionLeft(a) - fractionLeft(b) || b.rowsBefore - a.rowsBefore);
}

/** Adds the lost tables to a comparison. */
export function withLostTables<T extends object>(
  compared: T,
  ...dumps: Parameters<typeof lostTables>
): T & { lostTables?: LostTable[] } {
  const lost = lostTables(...dumps);
  return lost.length === 0 ? compared : { ...compared, lostTables: lost };
}
