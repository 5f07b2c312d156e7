import assert from 'node:assert/strict';
import { mysqlEngine } from '../../../../../src/databases/engines/mysql/live/mysqlEngine';
import { postgresEngine } from '../../../../../src/databases/engines/postgres/live/engine';
import type {
  Extract,
  LiveEngine,
  Load,
  LoadRequest,
  PresentDatabase,
} from '../../../../../src/databases/liveEngine';
import type { ServerConnection } from '../../../../../src/databases/serverConnection';
import { DatabaseMachine } from '../../support/databaseMachine';
import { LivePostgres } from '../../support/livePostgres';
import { memoryExtract, withSafety } from '../../support/memoryExtract';
import { useMysqlSite } from '../../support/mysqlSite';
import type { ServerUnderTest } from '../../support/serverTrials';

/** A running server with the databases `shop`, and `saved`, which stands for the temporary server of a backup. */
export interface Site {
  type: 'postgres' | 'mysql' | 'mariadb';
  engine: LiveEngine;
  connect(): ServerConnection;
  /** Returns the rows as lines, with "|" between the values. */
  sql(statements: string, database?: string): Promise<string>;
  /** Creates a database again, and runs statements in it. */
  create(database: string, statements: string): Promise<unknown>;
  /** The vendor's dump of `shop`, with its lines in order. */
  dump(): Promise<string[]>;
  /** The engine's name for a table. */
  nameOf(table: string): string;
}

export function usePostgres(): Site {
  let at: DatabaseMachine;
  let server: LivePostgres;
  before(async () => {
    at = await DatabaseMachine.make('postgres:17');
    server = await LivePostgres.start(at, 'postgres:17');
  });
  after(() => at.remove());
  return {
    type: 'postgres',
    engine: postgresEngine,
    connect: () => server.own,
    sql: (statements, database = 'shop') => server.sql(database, `\\pset null NULL\n${statements}`),
    create: (database, statements) =>
      server.sql(
        'postgres',
        `DROP DATABASE IF EXISTS ${database}; CREATE DATABASE ${database};\n\\connect ${database}\n${statements}`,
      ),
    dump: () => server.dump('shop'),
    nameOf: (table) => `public.${table}`,
  };
}

export function useMysql(type: 'mysql' | 'mariadb', changes: Partial<ServerUnderTest> = {}): Site {
  const { own, sql, dump } = useMysqlSite(type, changes);
  return {
    type,
    engine: mysqlEngine,
    connect: () => own,
    sql: async (statements, database = 'shop') =>
      (await sql(`USE ${database}; ${statements}`)).replaceAll('\t', '|'),
    create: (database, statements) =>
      sql(`DROP DATABASE IF EXISTS ${database}; CREATE DATABASE ${database} CHARSET utf8mb4 COLLATE utf8mb4_bin;
        USE ${database}; ${statements}`),
    dump: async () => (await dump('shop')).split(/,?\n|\),\(/).sort(),
    nameOf: (table) => table,
  };
}

/** @param tables default: the whole database */
export function save(site: Site, tables?: string[]): Promise<Extract> {
  const selection = { database: 'shop', tables: tables?.map((table) => site.nameOf(table)) };
  return memoryExtract(selection, (store) => site.engine.extract(site.connect(), selection, store));
}

export function requestOf(extract: Extract, mode: Load['mode'] = 'replace'): LoadRequest {
  const loads = extract.tables?.map((table) => ({ table, mode })) ?? [{ mode }];
  return { extract, database: 'shop', loads, isOtherServer: false, lockSeconds: 60 };
}

/** Reads tables of `saved`, and the rows that went with those that `shop` lacks. */
export async function requestWithRelated(
  site: Site,
  table: string,
  mode: Load['mode'],
): Promise<LoadRequest> {
  const selection = { database: 'saved', tables: [site.nameOf(table)] };
  const keep: PresentDatabase['keep'] = async (chunks) => {
    const kept = await memoryExtract(selection, (store) => store('keys', chunks).then(() => []));
    return () => kept.read('keys');
  };
  const present = { connection: site.connect(), database: 'shop', keep };
  const related = await site.engine.findRelated?.(site.connect(), selection, present);
  const extract = await memoryExtract(
    selection,
    related?.read ?? ((store) => site.engine.extract(site.connect(), selection, store)),
  );
  const request = requestOf(extract, mode);
  const further = related?.tables.map((name): Load => ({
    table: name,
    mode: 'add',
    isRelated: true,
  }));
  return { ...request, loads: [...request.loads, ...(further ?? [])] };
}

export async function examine(site: Site, request: LoadRequest) {
  const findings = await site.engine.examine(site.connect(), request);
  return {
    findings,
    obstacles: findings.flatMap(({ obstacles }) => obstacles.map(({ text }) => text)).join(' '),
    losses: findings.flatMap(({ losses = [] }) => losses).join(' '),
    notes: findings.flatMap(({ notes }) => notes).join(' '),
  };
}

/** Plans and loads. Returns the plan's findings, and the safety backup if there is one. */
export async function restore(site: Site, request: LoadRequest) {
  const examined = await examine(site, request);
  assert.equal(examined.obstacles, '');
  const loads = request.loads.map((load, at): Load =>
    examined.findings[at]?.exists ? load : { ...load, mode: 'create' },
  );
  let safety: Extract | undefined;
  const loading = withSafety({ ...request, loads }, (saved) => (safety = saved));
  const loaded = await site.engine.load(site.connect(), loading);
  assert.deepEqual(
    loaded.flatMap(({ problem }) => problem ?? []),
    [],
  );
  return { ...examined, safety };
}
