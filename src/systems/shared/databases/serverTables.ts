import { posix } from 'node:path';
import { pathName } from '../../../core/contents/pathName';
import type { CoverageRule, ServerTables, TablesByServer } from '../../../core/ports';
import { defined } from '../../../core/util/defined';
import { pathInPlace } from './dataFiles';
import type { Table, DumpContents, StoredDatabase } from './record';

/** A server in a backup, or now. */
interface ReadServer {
  id: string;
  database: StoredDatabase;
  /** Of its dump, if that is complete. */
  contents: DumpContents | undefined;
  /** A restore of its place loads that dump. */
  isLoaded?: boolean;
}

const keyOf = ({ database, name }: Table) => `${database}\t${name}`;

/** A dump counts exactly. For the tables that it omits, the server's own estimates stand in. */
export function tablesByServer(servers: readonly ReadServer[]): TablesByServer {
  const listed = servers.filter(({ database, contents }) => contents ?? database.catalog);
  return Object.fromEntries(listed.map((server) => [server.id, tablesOf(server)]));
}

function tablesOf({
  database: { place, catalog, caveat, otherFiles },
  contents,
  isLoaded,
}: ReadServer): ServerTables {
  const unlogged = new Set(
    catalog?.tables.filter(({ isUnlogged }) => isUnlogged && !isLoaded).map(keyOf),
  );
  const dumped = (contents?.tables ?? []).map((table) =>
    unlogged.has(keyOf(table)) ? { ...table, isUnlogged: true as const } : table,
  );
  const keys = new Set(dumped.map(keyOf));
  const omitted = contents?.unlisted
    ? []
    : (catalog?.tables.filter((table) => !keys.has(keyOf(table))) ?? []);
  const estimated = (tables: Table[]) =>
    tables.map((table) => ({ ...table, isEstimate: true as const }));
  const isComplete = caveat === undefined && omitted.length === 0 && !contents?.isPartial;
  return {
    place,
    tables: [...(contents?.isEstimate ? estimated(dumped) : dumped), ...estimated(omitted)],
    ...defined({ unlisted: (contents ?? catalog)?.unlisted, otherFiles }),
    ...defined({ digest: contents?.digest }),
    ...(!isComplete && { isPartial: true }),
  };
}

/** Returns the rules with which a comparison leaves the servers' files and dumps to their tables. */
export function serverRules(servers: readonly ReadServer[]): CoverageRule[] {
  return servers.flatMap(({ id, database, contents }): CoverageRule[] => {
    if (!(contents ?? database.catalog)) return [];
    const rule = (part: 'files' | 'dump', path: string) => ({
      prefix: pathName(Buffer.from(path)),
      depth: 0,
      isCovered: true,
      server: { part, hasDump: contents !== undefined, digest: contents?.digest },
    });
    return [
      rule('dump', id),
      {
        ...rule('files', posix.join(database.place, pathInPlace(database), '/')),
        patterns: database.files.map((name) => `/${name}`),
      },
      ...(database.links ?? []).map(({ place, path }) =>
        rule('files', posix.join(place, path, '/')),
      ),
    ];
  });
}
