import { setTimeout as sleep } from 'node:timers/promises';
import { counted as countedText } from '../../../text/figures';
import { compareDatabases } from '../../contents/databaseChanges';
import { messageOf } from '../../errors';
import { readKnownFolders } from '../../mountedFolders/knownFolders';
import type { PlannedChange } from '../../model/plan';
import type {
  ClusterDependencies,
  DatabaseChange,
  RestoredAnswer,
  RunContext,
  ServerAnswer,
  ServerTables,
  TablesByServer,
} from '../../ports';
import { pollPauseMs } from '../../util/poll';
import { withTimeLimit } from '../../util/timeLimit';
import { readCurrentTables } from '../currentTables';
import { watchedServers, type WatchedServer } from './followers';
import { writtenServers, type Planned } from './plannedDatabases';

const TIMEOUT_MS = 90_000;
/** How long a "no" must last. Replicas connect again, and elect a primary, only after some seconds. */
const PATIENCE_MS = 30_000;
/** A server is healthy before its log has reached its archive and its followers. */
const SHIPPING_MS = 3000;
const MAX_POLL_MS = 2000;

type Answers = Record<string, ServerAnswer>;

/** The watch of the started programs, during which the servers are asked. */
export interface ProgramWatch {
  ended: Promise<unknown>;
  /** Resolves `answered` of `AskPrograms`. */
  onAnswered: (servers: readonly string[]) => void;
}

/**
 * The last step of a restore: asks each written server whether it works, and what it has, and asks about those that
 * followed before. The restore has happened, so an error or a cancellation only means that this is not known.
 *
 * @param counted the tables from before the restore
 */
export async function askRestoredDatabases(
  deps: ClusterDependencies,
  planned: Planned & {
    allChanges: readonly PlannedChange[];
    followers?: TablesByServer | undefined;
  },
  counted: TablesByServer,
  context: RunContext,
  watch?: ProgramWatch,
): Promise<DatabaseChange[]> {
  const written = writtenServers(planned, planned.content.tables ?? {});
  const watched = watchedServers(written, counted, planned.followers ?? {});
  const servers = Object.entries(watched);
  if (servers.length === 0) return [];
  const shipsLog = servers.some(
    ([id, { replication }]) => !(id in written) || replication?.archives,
  );
  if (shipsLog)
    await sleep(SHIPPING_MS, undefined, { signal: context.signal }).catch(() => undefined);
  const early = watch && (await earlyAnswers(deps, watched, watch, context).catch(() => undefined));
  if (early === undefined) await watch?.ended;
  const firstPlaces = placesRestoredFirst(planned.allChanges);
  const answers = early ?? (await awaitAnswers(deps, watched, firstPlaces, context));
  const running = Object.fromEntries(
    servers.filter(([id]) => id in written && (!answers || id in answers)),
  );
  const found = await readCurrentTables(deps, running, context, planned.choices).catch(
    (): TablesByServer => ({}),
  );
  const before = writtenServers(planned, counted);
  const after = writtenServers(planned, found);
  return servers.map(([id, { place }]) => ({
    id,
    place,
    state: 'unknown',
    tables: [],
    ...(after[id] && compareCounted(id, before[id], after[id])),
    ...(found[id] && { found: totalsOf(found[id], answers?.[id]) }),
    answer: finalAnswer(answers?.[id], id in after),
  }));
}

/** As `WriteAccess.askDatabases`. */
export async function askOnce(
  deps: ClusterDependencies,
  servers: TablesByServer,
  context: RunContext,
): Promise<Answers> {
  const signal = withTimeLimit(context.signal, TIMEOUT_MS);
  const quiet = { ...context, signal, progress: () => undefined };
  const folders = await readKnownFolders(deps, context);
  return (await deps.adapter.askDatabases?.(servers, folders, quiet)) ?? {};
}

/** Lists what a plan creates while it leaves others of that kind missing. Those may have the replicas. */
function placesRestoredFirst(changes: readonly PlannedChange[]): string[] {
  const missing = changes.filter(({ action }) => action === 'create');
  const laterKinds = new Set(missing.flatMap(({ chosen, kind }) => (chosen ? [] : kind)));
  return missing.flatMap(({ id, chosen, kind }) => (chosen && laterKinds.has(kind) ? id : []));
}

/** Asks while the programs start. Only a "yes" of all counts, because a server may not have a process yet. */
async function earlyAnswers(
  deps: ClusterDependencies,
  servers: TablesByServer,
  { ended, onAnswered }: ProgramWatch,
  context: RunContext,
): Promise<Answers | undefined> {
  // A replica or an archive can fail after the first answer.
  const hasPartners = Object.values(servers).some(({ replication = {} }) =>
    Object.values(replication).some(Boolean),
  );
  if (hasPartners || !deps.adapter.askDatabases) return undefined;
  const signal = withTimeLimit(context.signal, TIMEOUT_MS);
  const quiet = { ...context, signal, progress: () => undefined };
  const folders = await readKnownFolders(deps, context);
  const ids = Object.keys(servers);
  const began = performance.now();
  const over = Promise.allSettled([ended]);
  for (;;) {
    const answers = judgeLogins(await deps.adapter.askDatabases(servers, folders, quiet), servers);
    if (ids.some((id) => answers[id]?.isIndirect)) return undefined;
    if (ids.every((id) => answers[id]?.state === 'yes')) {
      onAnswered(ids);
      return answers;
    }
    const pause = sleep(pollPauseMs(performance.now() - began, MAX_POLL_MS), false, { signal });
    if (await Promise.race([over, pause])) return undefined;
  }
}

/** Asks until no server is starting, and each "no" has lasted. It does not wait for a server that has no process. */
async function awaitAnswers(
  deps: ClusterDependencies,
  servers: TablesByServer,
  firstPlaces: readonly string[],
  context: RunContext,
): Promise<Answers | undefined> {
  if (!deps.adapter.askDatabases) return undefined;
  context.progress({ phase: 'Checking that the databases work' });
  const signal = withTimeLimit(context.signal, TIMEOUT_MS);
  const quiet = { ...context, signal, progress: () => undefined };
  let answers: Answers = {};
  const began = performance.now();
  let refusedSince: number | undefined;
  const hasState = (wanted: ServerAnswer['state']) =>
    Object.values(answers).some(({ state }) => state === wanted);
  try {
    const folders = await readKnownFolders(deps, context);
    for (;;) {
      const askedAt = performance.now();
      const latest = await deps.adapter.askDatabases(servers, folders, quiet);
      signal.throwIfAborted();
      answers = judgeLogins(judgeReplication(latest, servers, firstPlaces), servers);
      // The others may be waiting for the server that starts.
      if (hasState('starting')) refusedSince = undefined;
      else {
        refusedSince ??= askedAt;
        if (!hasState('no') || askedAt - refusedSince >= PATIENCE_MS) return answers;
      }
      await sleep(pollPauseMs(askedAt - began, MAX_POLL_MS), undefined, { signal });
    }
  } catch (error) {
    context.log.info(`Not all databases have answered: ${messageOf(error)}`);
    return answers;
  }
}

/** A server gets the passwords of the backup, but its container may have a newer one. */
function judgeLogins(answers: Answers, saved: TablesByServer): Answers {
  const judge = (id: string, answer: ServerAnswer): ServerAnswer => {
    const isLockedOut = saved[id]?.acceptsClients === true && answer.acceptsClients === false;
    if (answer.state !== 'yes' || !isLockedOut) return answer;
    const text =
      'It has the password from the time of the backup, and refuses the one that its container has now. Restore that secret or variable too, or set the new password in the database.';
    return { ...answer, state: 'no', text };
  };
  return Object.fromEntries(Object.entries(answers).map(([id, answer]) => [id, judge(id, answer)]));
}

/** Replication has to work as well as it did, and no better. */
export function judgeReplication(
  answers: Answers,
  saved: Readonly<Record<string, WatchedServer>>,
  firstPlaces: readonly string[] = [],
): Answers {
  const isAnyStarting = Object.values(answers).some(({ state }) => state === 'starting');
  const judge = (id: string, answer: ServerAnswer): ServerAnswer => {
    const { follows, archives, replicas: expected = 0 } = saved[id]?.replication ?? {};
    const { state, role, text, replicas = expected } = answer;
    if (role === 'replica' && state !== 'yes' && follows === false)
      return {
        ...answer,
        state: 'unknown',
        text: `${text} It did not follow in the backup either.`,
      };
    if (state === 'yes' && archives && answer.archives === false)
      return {
        ...answer,
        state: 'no',
        text: 'It fails to archive its log. See its messages. If the archive has that file already, give it an empty archive.',
      };
    // The server that starts may be the missing one.
    const lacking = isAnyStarting ? 'unknown' : 'no';
    if (state === 'detached' && follows)
      return {
        ...answer,
        state: lacking,
        text: `${text} Start or restore its primary. If that runs, clone the replica again.`,
      };
    // The members may have chosen another primary.
    if (state !== 'yes' || role !== 'primary') return answer;
    const when = saved[id]?.wasAsked ? 'before the restore' : 'in the backup';
    const subscribed = saved[id]?.replication?.subscribers ?? 0;
    const { subscribers = subscribed } = answer;
    const isBehind = Object.entries(saved[id]?.replication?.position ?? {}).some(
      ([source, last]) => answer.position !== undefined && (answer.position[source] ?? 0) < last,
    );
    const losses = [
      expected > 0 &&
        replicas >= expected &&
        isBehind &&
        'lacks transactions that its replicas have, so their rows differ. Stop each replica, and clone it again.',
      replicas < expected &&
        `had ${countedText(expected, 'replica')} ${when}, and has ${replicas} now. Restore or start each replica, or clone it again.`,
      subscribers < subscribed &&
        `had ${countedText(subscribed, 'subscriber')} ${when}, and has ${subscribers} now. The log of each subscriber names the cause. To start one again, run ALTER SUBSCRIPTION with DISABLE and with SET (slot_name = NONE), and drop the subscription. If its publication exists, empty its tables and subscribe again.`,
    ].filter(Boolean);
    if (losses.length === 0) return answer;
    return {
      ...answer,
      state: firstPlaces.includes(saved[id]?.place ?? '') ? 'yes' : lacking,
      text: `It answers, but ${losses.join(' It ')}`,
    };
  };
  return Object.fromEntries(Object.entries(answers).map(([id, answer]) => [id, judge(id, answer)]));
}

function totalsOf(
  { tables, unlisted = 0 }: ServerTables,
  answer: ServerAnswer | undefined,
): NonNullable<DatabaseChange['found']> {
  const listedRows = tables.reduce((sum, { rows }) => sum + rows, 0);
  if (unlisted === 0 && !tables.some(({ isEstimate }) => isEstimate))
    return { tables: tables.length, rows: { rows: listedRows } };
  const rows = answer?.estimatedRows ?? listedRows;
  return {
    tables: tables.length + unlisted,
    ...(rows > 0 && { rows: { rows, isEstimate: true } }),
  };
}

function finalAnswer(answer: ServerAnswer | undefined, wasRead: boolean): RestoredAnswer {
  if (answer === undefined)
    return wasRead
      ? { works: 'yes', text: 'It answers.' }
      : { works: 'unknown', text: 'It has not answered. Start it, or see its log.' };
  const { state, text } = answer;
  return { works: state === 'yes' || state === 'no' ? state : 'unknown', text };
}

/** Leaves out the server's own estimates: PostgreSQL's begin at 0 after a restore of its files. */
function compareCounted(id: string, before: ServerTables | undefined, after: ServerTables) {
  const [change] = compareDatabases(before && { [id]: before }, { [id]: after });
  const uncounted = after.tables.filter(({ isEstimate }) => isEstimate).length;
  if (change === undefined || uncounted === 0) return change;
  const tables = change.tables.filter((table) => !table.after?.isEstimate);
  return { ...change, tables, uncounted, state: tables.length > 0 ? change.state : 'unknown' };
}
