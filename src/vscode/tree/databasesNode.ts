import type { StoredBackup } from '../../core/backups/backup';
import { commands } from '../../ids';
import type { ClusterEntry } from '../../runtime/cluster/clusterEntry';
import { rowCountText } from '../../sheets/databases';
import { backupTimeText } from '../../sheets/rows/backupTime';
import { counted } from '../../text/figures';
import {
  backupsToRead,
  newestDatabases,
  type SavedDatabase,
  savedDatabases,
  savedTables,
} from '../store/savedDatabases';
import type { TablesStore } from '../store/tablesStore';
import { noteNode, type SheetNode } from './nodes';

/** The others are found by typing their name. */
const MAX_TABLE_ROWS = 200;

const timeOf = (backup: StoredBackup, now: Date) => backupTimeText(backup, backup.created, now);

/** The databases and tables in a cluster's backups, also those that the newest one no longer has. */
export function databasesNode(entry: ClusterEntry, store?: TablesStore): SheetNode[] {
  const newest = newestDatabases(entry.backups)[0]?.versions[0].backup;
  if (newest === undefined) return [];
  const rowOf = (database: SavedDatabase): SheetNode => {
    const [{ backup, amount }] = database.versions;
    const { tables, rows } = amount;
    const id = `databases:${entry.key}>${database.path}`;
    return {
      id,
      entry,
      ...(database.canBeLoaded && store
        ? { kind: 'database', database, children: () => tableRows(entry, id, database, store) }
        : { kind: 'info', backup, command: commands.openBackup }),
      sheet: (now) => ({
        title: database.name,
        screenReaderTitle: `Database ${database.name}`,
        icon: 'database',
        words: [
          backup !== newest && `last seen ${timeOf(backup, now)}`,
          tables !== undefined && counted(tables, 'table'),
          tables !== 0 && rows !== undefined && rowCountText({ rows, isEstimate: true }),
          `in ${database.server}`,
        ],
      }),
    };
  };
  return [
    {
      kind: 'databases',
      id: `databases:${entry.key}`,
      entry,
      sheet: (now) => ({
        title: 'Databases',
        icon: 'database',
        words: [`in the backup of ${timeOf(newest, now)}`],
      }),
      children: () => savedDatabases(entry.backups).map(rowOf),
    },
  ];
}

function tableRows(
  entry: ClusterEntry,
  parent: string,
  database: SavedDatabase,
  store: TablesStore,
): SheetNode[] {
  const known = store.of(entry);
  const unread = backupsToRead(database).filter((backup) => !known(backup));
  if (unread.some((backup) => store.readInBackground(entry, backup)))
    return [noteNode(parent, 'loading', 'Reading the backup…')];
  const tables = savedTables(database, known);
  const rows = tables.slice(0, MAX_TABLE_ROWS).map((table): SheetNode => {
    const isEarlier = table.backup.created < database.versions[0].backup.created;
    return {
      kind: 'table',
      id: `${parent}>${table.path}`,
      entry,
      database,
      table,
      sheet: (now) => ({
        title: table.name,
        screenReaderTitle: `Table ${table.name}`,
        icon: 'table',
        words: [isEarlier && `last seen ${timeOf(table.backup, now)}`, rowCountText(table)],
      }),
    };
  });
  const more = tables.length - rows.length;
  if (unread.length === 0 && more === 0)
    return rows.length > 0 ? rows : [noteNode(parent, 'empty', 'No tables')];
  const words = [more > 0 && counted(more, 'more table'), unread.length > 0 && 'backup not read'];
  const search: SheetNode = {
    kind: 'table',
    id: `${parent}:search`,
    entry,
    database,
    command: commands.restoreTable,
    sheet: () => ({ title: 'Find a Table…', icon: 'search', words }),
  };
  return [search, ...rows];
}
