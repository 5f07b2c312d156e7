import { setTimeout as sleep } from 'node:timers/promises';
import { messageOf } from '../../../../core/errors';
import type { PlannedData, RunContext } from '../../../../core/ports';
import { objectAt, textAt, valueAt } from '../../../shared/jsonValues';
import type { DockerConnections } from '../../cluster/connections';
import type { ReachedEngines } from '../../cluster/engines';
import { inspectContainer } from '../../compose/containers/replace';
import { unlessNotFound } from '../../engine/errors';
import { containerStateOf } from '../../inventory/heldState';
import { listTasks } from '../../inventory/volumes';

/** How long a program must run without a crash. A store can read its files for some seconds before it gives up. */
const STEADY_MS = { withoutData: 500, onNewData: 3000, afterCrash: 5000 };
/** How long a program may keep restarting, for example until its database accepts connections. */
const PATIENCE_MS = 30_000;
const POLL_MS = 500;
const TASK_ON_ITS_WAY = /^(new|assigned|accepted|preparing|ready)$/;

/** What a container or a service does at one moment. */
interface Observation {
  /** `idle`: it does not run, and has not failed. `crashed`: nothing starts it again. */
  state: 'running' | 'waiting' | 'idle' | 'crashed';
  /** Changes with each start. */
  start?: string | undefined;
  /** A sentence about its last failure. */
  failure?: string | undefined;
}

/** As `DataSite.watchStarts`. */
export async function watchStarts(
  docker: DockerConnections,
  { places, users, mustRun = {} }: PlannedData,
  { signal, log, progress }: RunContext,
): Promise<() => Promise<Map<string, string>>> {
  const ids = Object.keys(mustRun).filter((id) => mustRun[id]);
  let before: ReachedEngines | undefined;
  for (const user of users) {
    if (user.id in mustRun || containerStateOf(user)?.running === false) continue;
    before ??= await docker.reach(signal);
    const { state, failure } = await observe(before, user.id, signal);
    if (state !== 'waiting' || failure === undefined) ids.push(user.id);
  }
  return async () => {
    const crashes = new Map<string, string>();
    if (ids.length === 0) return crashes;
    progress({ phase: 'Checking that the programs keep running' });
    const steadyMs = places.length > 0 ? STEADY_MS.onNewData : STEADY_MS.withoutData;
    const reaching = docker.reach(signal);
    const watch = async (id: string) => {
      const look = async () => observe(await reaching, id, signal);
      // The restore has happened, so its result must not get lost.
      const crash = await findCrash(look, steadyMs, signal).catch(
        (error: unknown) => `It is not known whether it runs. ${messageOf(error)}`,
      );
      if (crash === undefined) return;
      log.error(`${id}: ${crash}`);
      crashes.set(id, crash);
    };
    await Promise.all(ids.map(watch));
    return crashes;
  };
}

/** Returns undefined as soon as a program has run steadily, or has ended without a failure. */
async function findCrash(
  look: () => Promise<Observation>,
  steadyMs: number,
  signal: AbortSignal,
): Promise<string | undefined> {
  const began = performance.now();
  let last: (Observation & { since: number }) | undefined;
  for (;;) {
    const { state, start, failure = last?.failure } = await look();
    const now = performance.now();
    if (state === 'idle') return undefined;
    if (state === 'crashed') return failure;
    const since = last?.state === state && last.start === start ? last.since : now;
    const neededMs = failure === undefined ? steadyMs : STEADY_MS.afterCrash;
    if (state === 'running' && now - since >= neededMs) return undefined;
    if ((state === 'running' ? since : now) - began >= PATIENCE_MS) return failure;
    last = { state, start, failure, since };
    await sleep(POLL_MS, undefined, { signal });
  }
}

async function observe(
  { all, manager }: ReachedEngines,
  id: string,
  signal: AbortSignal,
): Promise<Observation> {
  const [kind, ...path] = id.split('/');
  const name = path.at(-1) ?? '';
  const on = kind === 'service' ? manager : all.find(({ node }) => node === path[0]);
  if (on === undefined) return { state: 'idle' };
  if (kind !== 'service') return observeContainer(await inspectContainer(on.engine, name));
  return observeTasks((await unlessNotFound(listTasks(on.engine, signal, name))) ?? []);
}

function observeContainer(container: unknown): Observation {
  const { Status, ExitCode } = objectAt(container, 'State');
  if (Status === 'running') {
    // The first restarts are too quick to be seen.
    const hasRestarted = Number(valueAt(container, 'RestartCount')) > 0;
    const failure = hasRestarted ? 'It keeps restarting: see its log.' : undefined;
    return { state: 'running', start: textAt(container, 'State', 'StartedAt'), failure };
  }
  if (!ExitCode) return { state: 'idle' };
  const failure = `It ended with exit code ${Number(ExitCode)}: see its log.`;
  return { state: Status === 'restarting' ? 'waiting' : 'crashed', failure };
}

function observeTasks(tasks: Awaited<ReturnType<typeof listTasks>>): Observation {
  const failed = tasks.find(({ Status }) => Status?.State === 'failed');
  const failure =
    failed &&
    `A task has failed (${textAt(failed, 'Status', 'Err') ?? 'no reason given'}): see its log.`;
  // A task that is rejected or has completed is replaced again and again, without any crash.
  const hasEnded = tasks.some(({ Status }) => /^(rejected|complete)$/.test(Status?.State ?? ''));
  const isDue = tasks.some(({ DesiredState }) => DesiredState === 'running');
  if (hasEnded && !isDue && !failed) return { state: 'idle' };
  const wanted = tasks.filter(({ DesiredState }) => /^(running|ready)$/.test(DesiredState ?? ''));
  const isWaiting =
    wanted.some(({ Status }) => TASK_ON_ITS_WAY.test(Status?.State ?? '')) ||
    (failed !== undefined && wanted.length === 0);
  const start = wanted
    .map((task) => textAt(task, 'ID') ?? '')
    .sort()
    .join();
  return { state: isWaiting ? 'waiting' : 'running', start, failure };
}
