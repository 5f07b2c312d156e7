import { compareDatabases } from '../../contents/databaseChanges';
import { isLiveLoad, isSingleDatabase } from '../../model/changeGuards';
import type { RestoreChoices } from '../../model/model';
import {
  CONTENT_DIFFERENCE,
  type PlannedChange,
  type RestorePlan,
  SAME_DATABASE,
} from '../../model/plan';
import type {
  ClusterDependencies,
  Place,
  RunContext,
  ServerTables,
  SnapshotReport,
  TablesByServer,
  DatabaseChange,
  TableChange,
} from '../../ports';
import { isActiveChange } from '../../model/restoreChoices';
import { readCurrentTables } from '../currentTables';

/* What a restore of single objects does to databases. `before` is the cluster, and `after` the backup. */

export type Planned = Pick<RestorePlan, 'content' | 'changes'> & {
  choices?: RestoreChoices | undefined;
};

/** Returns the servers that these changes write under their own name. Of a single database, only that is kept. */
function serversIn(
  all: TablesByServer,
  saved: TablesByServer,
  changes: readonly PlannedChange[],
): TablesByServer {
  // A change with `rows` has the server's own answer already.
  const ids = new Set(
    changes.flatMap((change) =>
      change.chosen && !change.target && !isLiveLoad(change) ? change.id : [],
    ),
  );
  return Object.fromEntries(
    Object.entries(all).flatMap(([id, server]): [string, ServerTables][] => {
      if (ids.has(id) || ids.has(saved[id]?.place ?? '')) return [[id, server]];
      if (![...ids].some((other) => other.startsWith(`${id}/`))) return [];
      const tables = server.tables.filter(({ database }) => ids.has(`${id}/${database}`));
      return [[id, { place: server.place, tables, unlisted: server.unlisted }]];
    }),
  );
}

/** Counts the rows that a plan would replace. @param earlier is reused if it has all these servers */
export async function countReplacedRows(
  deps: ClusterDependencies,
  { content: { tables: saved = {} }, changes = [], choices }: Planned,
  earlier: RestorePlan['countedRows'],
  context: RunContext,
): Promise<RestorePlan['countedRows']> {
  // A database with another name goes into the same server.
  const singles = changes
    .filter(isSingleDatabase)
    .filter(isActiveChange)
    .map(({ target: _, ...change }) => change);
  const wanted = serversIn(saved, saved, [
    ...singles,
    ...changes.filter(({ action }) => action === 'update' || action === 'conflict'),
  ]);
  const asked = Object.keys(wanted);
  if (asked.length === 0) return undefined;
  if (earlier && asked.every((id) => earlier.asked.includes(id))) return earlier;
  const tables = await readCurrentTables(deps, wanted, context, choices);
  return { asked, tables, at: context.clock.now().getTime() };
}

/** Returns the part of these servers that a plan writes, or finds unchanged. */
export function writtenServers(
  { content: { tables: saved = {} }, changes = [] }: Planned,
  servers: TablesByServer,
): TablesByServer {
  const written = changes.filter(
    ({ action, code }) => code === SAME_DATABASE || (action !== 'leave' && action !== 'cannot'),
  );
  return serversIn(servers, saved, written);
}

export function replacedDatabases(
  planned: Planned,
  counted: RestorePlan['countedRows'],
): Pick<RestorePlan, 'databases'> {
  const restored = writtenServers(planned, planned.content.tables ?? {});
  const fromFiles = new Set<string>();
  for (const [id, server] of Object.entries(restored)) {
    const place = planned.changes?.find((change) => change.id === server.place && change.chosen);
    if (!place || place.action === 'leave' || place.action === 'cannot') continue;
    if (!server.isLoaded && server.place !== id) fromFiles.add(id);
    restored[id] = {
      ...server,
      tables: server.tables.map((table) =>
        table.isUnlogged ? { ...table, rows: 0, checksum: undefined } : table,
      ),
    };
  }
  const databases = compareDatabases(writtenServers(planned, counted?.tables ?? {}), restored).map(
    (change) =>
      fromFiles.has(change.id) ? { ...change, tables: change.tables.map(asEstimate) } : change,
  );
  return databases.length === 0 ? {} : { databases };
}

/** The rows were counted in the dump, which is of another moment than the files. */
function asEstimate(table: TableChange): TableChange {
  const { after, isEmptied } = table;
  return after && !isEmptied ? { ...table, after: { ...after, isEstimate: true } } : table;
}

/** A server's files always differ from its backup. That is no conflict if all that they mean is the same. */
export function withoutFalseConflicts(
  changes: readonly PlannedChange[],
  { tables: saved = {} }: SnapshotReport,
  counted: RestorePlan['countedRows'],
): PlannedChange[] {
  const unchanged = Object.entries(saved).flatMap(
    ([id, { place, digest, otherFiles, isPartial }]) => {
      const now = counted?.tables[id];
      const isSame = now?.place === place && now.digest === digest && now.otherFiles === otherFiles;
      return isSame && !isPartial && !now.isPartial && digest && otherFiles ? place : [];
    },
  );
  const reason =
    'Its database has the same rows and settings as in the backup. If its files are damaged, choose to replace it.';
  return changes.map((change) => {
    const { id, action, target, differences = [] } = change;
    const isFalse =
      action === 'conflict' &&
      !target &&
      unchanged.includes(id) &&
      differences.every((path) => path === CONTENT_DIFFERENCE);
    return isFalse
      ? { ...change, action: 'leave', code: SAME_DATABASE, reason, differences: [] }
      : change;
  });
}

/** A database that gets a name which is known to be unused replaces nothing. */
export function withNewDatabases(
  changes: readonly PlannedChange[],
  counted: RestorePlan['countedRows'],
): PlannedChange[] {
  const servers = Object.entries(counted?.tables ?? {});
  return changes.map((change) => {
    const { id, action, target } = change;
    const [, server] = servers.find(([dump]) => id.startsWith(`${dump}/`)) ?? [];
    if (action !== 'update' || !target || !server?.takenNames) return change;
    const names = [...server.takenNames, ...server.tables.map(({ database }) => database)];
    if (names.some((name) => name.toLowerCase() === target.toLowerCase())) return change;
    const reason = `It becomes the new database ${target} in ${server.place}. The others stay.`;
    return { ...change, action: 'create', destructive: false, reason };
  });
}

/** Adds `savedAs` to the changes whose databases can go back alone. */
export function withSavedPaths(
  changes: readonly PlannedChange[],
  places: readonly Place[] = [],
): PlannedChange[] {
  const paths = new Map(places.map(({ change, savedDatabase }) => [change, savedDatabase?.path]));
  return changes.map((change) => {
    const savedAs = paths.get(change.id);
    return savedAs === undefined ? change : { ...change, savedAs };
  });
}

/** Names the tables and databases that would now be deleted, although the plan does not show that. Rows come and go all the time. */
export function unplannedLosses(plan: RestorePlan, counted: RestorePlan['countedRows']): string[] {
  const active = { ...plan, changes: plan.changes?.filter(isActiveChange) ?? [] };
  const servers = writtenServers(active, counted?.tables ?? {});
  const deletedIn = (server: DatabaseChange | undefined) =>
    server?.tables.flatMap(({ database, name, after }) =>
      after ? [] : `${name} in ${database}`,
    ) ?? [];
  const { databases = [] } = replacedDatabases(active, counted);
  return databases.flatMap((now) => {
    const planned = new Set(deletedIn(plan.databases?.find(({ id }) => id === now.id)));
    const names = servers[now.id]?.takenNames ?? [];
    const knownNames = plan.countedRows?.tables[now.id]?.takenNames ?? names;
    return [
      ...names.filter((name) => !knownNames.includes(name)).map((name) => `database ${name}`),
      ...deletedIn(now).filter((table) => !planned.has(table)),
    ];
  });
}

/** For the safety backup, which reads stopped servers. They may have been written to since. */
export function countedTablesOf(counted: RestorePlan['countedRows']): TablesByServer | undefined {
  const servers = Object.entries(counted?.tables ?? {}).map(
    ([id, { place, tables, unlisted, files }]): [string, ServerTables] => [
      id,
      {
        place,
        unlisted,
        files,
        tables: tables.map((table) => ({ ...table, isEstimate: true, isUnlogged: undefined })),
      },
    ],
  );
  return servers.length === 0 ? undefined : Object.fromEntries(servers);
}
