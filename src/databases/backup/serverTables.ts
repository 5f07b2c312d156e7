import { posix } from 'node:path';
import { textToShown } from '../../core/util/fileName';
import type { CoverageRule, ServerTables, TablesByServer } from '../../core/ports';
import { defined } from '../../core/util/defined';
import { pathInPlace } from '../files/dataFiles';
import type { Table, DumpContents, StoredDatabase } from '../record';

/** A server in a backup, or now. */
interface ReadServer {
  id: string;
  database: StoredDatabase;
  /** Of its dump, if that is complete. */
  contents: DumpContents | undefined;
  /** A restore of its place loads that dump. */
  isLoaded?: boolean;
  /** Its log has the rows of its unlogged tables, or it had stopped when its files were read. */
  keepsUnlogged?: boolean | undefined;
}

const keyOf = ({ database, name }: Table) => `${database}\t${name}`;

/** A dump counts exactly. For the tables that it omits, the server's own estimates stand in. */
export function tablesByServer(servers: readonly ReadServer[]): TablesByServer {
  const listed = servers.filter(({ database, contents }) => contents ?? database.catalog);
  return Object.fromEntries(listed.map((server) => [server.id, tablesOf(server)]));
}

function tablesOf({
  database: { place, catalog, caveat, otherFiles, replication, acceptsClients },
  contents,
  isLoaded,
  keepsUnlogged,
}: ReadServer): ServerTables {
  const unlogged = new Set(
    catalog?.tables
      .filter(({ isUnlogged }) => isUnlogged && !isLoaded && !keepsUnlogged)
      .map(keyOf),
  );
  const parents = new Map(catalog?.tables.map((table) => [keyOf(table), table.partitionOf]));
  const dumped = (contents?.tables ?? []).map((table) => ({
    ...table,
    ...(unlogged.has(keyOf(table)) && { isUnlogged: true as const }),
    ...defined({ partitionOf: parents.get(keyOf(table)) }),
  }));
  const keys = new Set(dumped.map(keyOf));
  const omitted = contents?.unlisted
    ? []
    : (catalog?.tables.filter((table) => !keys.has(keyOf(table))) ?? []).map(
        ({ isUnlogged, ...table }) => ({
          ...table,
          ...(isUnlogged && !keepsUnlogged && { isUnlogged }),
        }),
      );
  const estimated = (tables: Table[]) =>
    tables.map((table) => ({ ...table, isEstimate: true as const }));
  const isComplete = caveat === undefined && omitted.length === 0 && !contents?.isPartial;
  return {
    place,
    tables: [...(contents?.isEstimate ? estimated(dumped) : dumped), ...estimated(omitted)],
    ...defined({ unlisted: (contents ?? catalog)?.unlisted, otherFiles }),
    ...defined({ digest: contents?.digest, replication, acceptsClients }),
    ...(isLoaded && { isLoaded }),
    ...(!isComplete && { isPartial: true }),
  };
}

const prefixOf = (path: string) => textToShown(path);

export function serverFiles(database: StoredDatabase): NonNullable<ServerTables['files']> {
  return [
    {
      prefix: prefixOf(posix.join(database.place, pathInPlace(database), '/')),
      patterns: database.files.map((name) => `/${name}`),
    },
    ...(database.links ?? []).map(({ place, path }) => ({
      prefix: prefixOf(posix.join(place, path, '/')),
    })),
  ];
}

/**
 * Returns the rules with which a comparison leaves the servers' files and dumps to their tables.
 *
 * @param counted the tables of a safety backup that has found no running server
 */
export function serverRules(
  servers: readonly ReadServer[],
  counted: TablesByServer = {},
): CoverageRule[] {
  if (servers.length === 0)
    return Object.entries(counted).flatMap(([id, { files }]) => (files ? rulesOf(id, files) : []));
  return servers.flatMap(({ id, database, contents }) =>
    (contents ?? database.catalog) ? rulesOf(id, serverFiles(database), contents) : [],
  );
}

function rulesOf(
  id: string,
  files: NonNullable<ServerTables['files']>,
  contents?: DumpContents,
): CoverageRule[] {
  const rule = (part: 'files' | 'dump') => ({
    depth: 0,
    isCovered: true,
    server: { part, hasDump: contents !== undefined, digest: contents?.digest },
  });
  return [
    { prefix: prefixOf(id), ...rule('dump') },
    ...files.map((paths) => ({ ...paths, ...rule('files') })),
  ];
}
