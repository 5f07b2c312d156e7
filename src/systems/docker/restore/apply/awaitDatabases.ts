import { posix } from 'node:path';
import { throwIfCancelled } from '../../../../core/errors';
import type { ServerAnswer, ServerTables, TablesByServer } from '../../../../core/ports';
import { ASK_SCRIPTS } from '../../../../databases/serverAnswer';
import { listText } from '../../../../text/figures';
import { poll } from '../../../../core/util/poll';
import { serversOf } from '../../archive/layout';
import { isRehearsal } from '../../changes/rehearsal';
import type { RunState } from './runState';

/** The time that a server gets to recover from its log. Its clients start afterwards in any case. */
const RECOVERY_SECONDS = 120;
/** The time that a running container gets to start its server. */
const PROCESS_MS = 30_000;

/** Returns the database servers of the backup that run in these services or containers. */
export function serversIn(run: RunState, owners: readonly string[]): TablesByServer {
  const { source, swarm, request } = run;
  if (!swarm.connection.databases || isRehearsal(request.choices)) return {};
  const found = serversOf(source.manifest).map(({ id, database }): [string, ServerTables] => [
    id,
    { place: database.place, tables: [] },
  ]);
  // A safety backup finds its servers stopped, but has their tables.
  const all: TablesByServer = { ...Object.fromEntries(found), ...source.saved?.tables };
  const isServer = (id: string) =>
    Object.keys(ASK_SCRIPTS).some((type) => posix.basename(id).startsWith(type));
  return Object.fromEntries(
    Object.entries(all).filter(([id]) => isServer(id) && owners.includes(ownerOf(id))),
  );
}

/** Returns `shop_db` for `dump/shop_db/postgres`. */
export const ownerOf = (server: string) => server.split('/')[1] ?? '';

/** Waits until no server is starting any more. The check after the restore reports those that do not work. */
export async function awaitDatabases(run: RunState, servers: TablesByServer): Promise<void> {
  const { askDatabases } = run.request;
  const { signal, progress } = run.context;
  const ids = Object.keys(servers);
  if (ids.length === 0 || askDatabases === undefined) return;
  progress({ phase: `Waiting for the database in ${listText([...new Set(ids.map(ownerOf))])}` });
  const began = performance.now();
  const haveStarted = async () => {
    const answers = await askDatabases(servers).catch((): Record<string, ServerAnswer> => ({}));
    throwIfCancelled(signal);
    const isOverdue = performance.now() - began > PROCESS_MS;
    const hasStarted = (id: string) => (answers[id] ? answers[id].state !== 'starting' : isOverdue);
    return ids.every(hasStarted);
  };
  await poll(haveStarted, { seconds: RECOVERY_SECONDS, signal });
}
