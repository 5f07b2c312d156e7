/*
 * A temporary PostgreSQL also starts without the files of most tables, and without other databases. Reading a table
 * whose file is missing is an error, so a wrong guess costs time, but never rows.
 */
import * as z from 'zod';
import type { FileChoice, Selection, SomeFiles } from '../../../liveEngine';
import type { DumpContents, StoredDatabase, Table } from '../../../record';
import { Client } from './client';
import lackingTables from './lackingTables.sql';

/** Lower numbers belong to the system's own databases and catalogs. */
const FIRST_USER_ID = 16384;
const SMALL_BYTES = 8 << 20;
/** The sizes in a backup lack indexes and dead rows. */
const MARGIN = 3;
const CATALOG_BYTES = 50e6;
const RELATION_FILE = /^base\/\d+\/(\d+)(\.\d+)?$/;
const DATABASE_FOLDER = /^base\/(\d+)(\/|$)/;

export const somePostgresFiles: SomeFiles = {
  choices(server, contents, selections) {
    const tables = tablesOf(server, contents);
    const own = tables.filter(({ database }) => selections.some((to) => to.database === database));
    const selected = own.filter((table) => selections.some((to) => isSelected(table, to)));
    const limit = Math.max(SMALL_BYTES, ...selected.map(({ bytes }) => bytes * MARGIN));
    const others = otherDatabaseIds(server, selections);
    const choiceOf = (maxBytes: number): FileChoice => {
      const kept = (others.size > 0 ? own : tables).filter(({ bytes }) => bytes <= maxBytes);
      return {
        bytes: kept.reduce((sum, { bytes }) => sum + bytes * MARGIN, CATALOG_BYTES),
        isLeftOut(path, size) {
          if (others.has(DATABASE_FOLDER.exec(path)?.[1] ?? '')) return true;
          return size > maxBytes && Number(RELATION_FILE.exec(path)?.[1]) >= FIRST_USER_ID;
        },
      };
    };
    return [choiceOf(limit), ...(others.size > 0 ? [choiceOf(Infinity)] : [])];
  },

  async hasSelected(server, selections) {
    for (const { database, tables } of selections) {
      const client = new Client(server, database);
      const lacking = (await client.askIfExists(z.array(z.string()), [lackingTables])) ?? [];
      if (lacking.some((name) => tables?.includes(name) ?? true)) return false;
    }
    return true;
  },

  async flush(server) {
    await new Client(server, 'template1').ask(z.null(), ['CHECKPOINT;', "SELECT 'null';"]);
  },
};

/** Each table has the larger of its sizes on the disk and in the dump, which includes its long values. */
function tablesOf({ catalog }: StoredDatabase, contents: DumpContents | undefined): Table[] {
  const keyOf = ({ database, name }: Table) => `${database}\0${name}`;
  const tables = new Map<string, Table>();
  for (const table of [...(contents?.tables ?? []), ...(catalog?.tables ?? [])]) {
    const bytes = Math.max(table.bytes, tables.get(keyOf(table))?.bytes ?? 0);
    tables.set(keyOf(table), { ...table, bytes });
  }
  return [...tables.values()];
}

function isSelected({ database, name, partitionOf = [] }: Table, selection: Selection): boolean {
  const names = [name, ...partitionOf];
  const isNamed = selection.tables?.some((selected) => names.includes(selected)) ?? true;
  return database === selection.database && isNamed;
}

/** Backups of 0.7 and earlier do not record the folders of their databases. */
function otherDatabaseIds({ settings }: StoredDatabase, selections: readonly Selection[]) {
  const folders = (settings['database_folders'] ?? '').split('\n').map((line) => {
    const [id = '', ...name] = line.split(' ');
    return { id, name: name.join(' ') };
  });
  const needed = ['template1', ...selections.map(({ database }) => database)];
  if (!needed.every((name) => folders.some((folder) => folder.name === name))) return new Set();
  const others = folders.filter(({ name }) => !needed.includes(name));
  return new Set(others.map(({ id }) => id).filter((id) => Number(id) >= FIRST_USER_ID));
}
