import { setTimeout as sleep } from 'node:timers/promises';
import { messageOf } from '../../../../core/errors';
import type { AskPrograms, PlannedData, RestoredAnswer, RunContext } from '../../../../core/ports';
import { pollPauseMs } from '../../../../core/util/poll';
import { checkOutput } from '../../../shared/checkOutput';
import { listAt, objectAt, textAt, valueAt } from '../../../shared/jsonValues';
import type { DockerConnections } from '../../cluster/connections';
import type { ReachedEngines } from '../../cluster/engines';
import { inspectContainer } from '../../compose/containers/replace';
import { unlessNotFound } from '../../engine/errors';
import { containerStateOf } from '../../inventory/heldState';
import { listTasks } from '../../inventory/runningTasks';
import { rejectionProblem } from '../../swarm/restore/taskProblems';

/**
 * How long a program must run if it gives no sign that it works, or has crashed before. A store can read its files for
 * some seconds before it gives up.
 */
const STEADY_MS = { withoutData: 500, onNewData: 3000, afterCrash: 5000 };
/** How long a program may keep restarting, for example until its database accepts connections. */
const PATIENCE_MS = 30_000;
/** With its defaults, an engine needs 90 seconds to call a container unhealthy. */
const HEALTH_MS = 120_000;
const MAX_POLL_MS = 500;
const TASK_ON_ITS_WAY = /^(new|assigned|accepted|preparing|ready)$/;

/** What a container or a service does at one moment. */
interface Observation {
  /**
   * `idle`: it does not run, and has not failed. `crashed`: nothing starts it again. `unplaced`: a task has no node, or
   * there is no task.
   */
  state: 'running' | 'waiting' | 'unplaced' | 'idle' | 'crashed';
  /** `starting`, `healthy` or `unhealthy`. */
  health?: string | undefined;
  /** Its health check can pass before it has read its files. */
  isCheckedEarly?: boolean;
  /** A sentence about its failed health check. */
  failedCheck?: string | undefined;
  /** Changes with each start. */
  start?: string | undefined;
  /** A sentence about its last failure. */
  failure?: string | undefined;
  /** A sentence about why an idle service's node refuses its tasks. */
  rejection?: string | undefined;
  /** An idle container has ended with 0, and its restart policy repeats it. */
  isRepeated?: boolean;
}

interface Watch {
  id: string;
  look(): Promise<Observation>;
  hasSign(seen: Observation): boolean;
  /** Waits for the next look, or until the databases have answered. */
  pause(ms: number): Promise<void>;
  /** When the restore had started its container. */
  startedAt: number | undefined;
  steadyMs: number;
  wasUnhealthy: boolean;
  /** It ran before the restore and had never restarted, so it is not meant to end. */
  wasSteady: boolean;
  last?: Observation & { since: number };
  /** When it was last seen waiting for its health check. */
  uncheckedAt?: number;
  answer?: RestoredAnswer | undefined;
}

/**
 * As `DataSite.watchStarts`.
 *
 * @param startedAt gets the `performance.now()` after each container's start, by its ID
 */
export async function watchStarts(
  docker: DockerConnections,
  { places, users, mustRun = {}, unhealthy = [] }: PlannedData,
  { signal, log, progress }: RunContext,
  startedAt?: ReadonlyMap<string, number>,
): Promise<AskPrograms> {
  const ids = Object.keys(mustRun).filter((id) => mustRun[id]);
  const wasUnhealthy = new Set(unhealthy);
  const wasSteady = new Set<string>();
  let before: ReachedEngines | undefined;
  for (const user of users) {
    const isDecided = user.id in mustRun;
    if (isDecided && user.id.startsWith('service/')) continue;
    if (containerStateOf(user)?.running === false) continue;
    before ??= await docker.reach(signal);
    const { state, failure, health } = await observe(before, user.id, signal);
    if (state === 'running' && failure === undefined) wasSteady.add(user.id);
    if (isDecided) continue;
    if (health === 'unhealthy') wasUnhealthy.add(user.id);
    if (state !== 'waiting' || failure === undefined) ids.push(user.id);
  }
  return async (answering) => {
    if (ids.length === 0) return [];
    progress({ phase: 'Checking that the programs keep running' });
    docker.dismissHelpers();
    const steadyMs = places.length > 0 ? STEADY_MS.onNewData : STEADY_MS.withoutData;
    const reaching = docker.reach(signal);
    let answered: readonly string[] = [];
    const wake = new AbortController();
    void answering?.then((servers) => {
      answered = servers;
      wake.abort();
    });
    const pause = (ms: number) => {
      const until = wake.signal.aborted ? signal : AbortSignal.any([signal, wake.signal]);
      return sleep(ms, undefined, { signal: until }).catch((error: unknown) => {
        if (signal.aborted) throw error;
      });
    };
    const watches = ids.map((id): Watch => {
      // A service that was not stopped may still show the tasks from before its update.
      const isNew = !id.startsWith('service/') || users.some((user) => user.id === id);
      const isItsServer = (server: string) => server.split('/')[1] === id.split('/').at(-1);
      return {
        id,
        look: async () => observe(await reaching, id, signal),
        hasSign: ({ health, isCheckedEarly }) =>
          isNew && ((health === 'healthy' && !isCheckedEarly) || answered.some(isItsServer)),
        pause,
        startedAt: startedAt?.get(id),
        steadyMs,
        wasUnhealthy: wasUnhealthy.has(id),
        wasSteady: wasSteady.has(id),
      };
    });
    const decide = async (watch: Watch) => {
      // The restore has happened, so its result must not get lost.
      watch.answer = await awaitAnswer(watch).catch((error: unknown) =>
        no(`It is not known whether it runs. ${messageOf(error)}`),
      );
      if (watch.answer?.works === 'no') log.error(`${watch.id}: ${watch.answer.text}`);
    };
    await Promise.all(watches.map(decide));
    // A program may have crashed while the others were watched.
    if (watches.length > 1 && !signal.aborted)
      await Promise.all(watches.filter(({ answer }) => answer?.works === 'yes').map(decide));
    return watches.flatMap(({ id, answer }) => (answer ? { id, ...answer } : []));
  };
}

const no = (text: string): RestoredAnswer => ({ works: 'no', text });
const unknown = (text: string): RestoredAnswer => ({ works: 'unknown', text });

/** Returns undefined for a program that has ended without a failure, or has nothing to run. */
async function awaitAnswer(watch: Watch): Promise<RestoredAnswer | undefined> {
  const began = performance.now();
  for (;;) {
    const { last, steadyMs, wasUnhealthy } = watch;
    const seen = await watch.look();
    const { state, start, health, failedCheck, failure = last?.failure } = seen;
    const now = performance.now();
    if (seen.isRepeated && watch.wasSteady)
      return no('It keeps ending with exit code 0: see its log.');
    // Swarm keeps only a few tasks, so rejected ones soon replace the one that has failed.
    if (state === 'idle') return failure && seen.rejection ? no(seen.rejection) : undefined;
    // The engine counts each restart, so a container without one has run since its start. When it became healthy is not known.
    const hasRunSinceStart = !last && state === 'running' && !failure && !health;
    const firstSeen = hasRunSinceStart ? (watch.startedAt ?? now) : now;
    const since = last?.state === state && last.start === start ? last.since : firstSeen;
    watch.last = { state, start, failure, since };
    const firstStartMs = state === 'running' && watch.hasSign(seen) ? 0 : steadyMs;
    if (health === 'starting') watch.uncheckedAt = now;
    const readyAt = health === 'healthy' ? Math.max(since, watch.uncheckedAt ?? 0) : since;
    const steadyAt = failure === undefined ? readyAt + firstStartMs : since + STEADY_MS.afterCrash;
    const missingMs = steadyAt - now;
    const isSteady = missingMs <= 0;
    const isWell = health === undefined || health === 'healthy';
    if (isSteady && state === 'unplaced') return start ? unknown('A task has no node.') : undefined;
    if (isSteady && state === 'running') {
      if (isWell) return { works: 'yes', text: health ? 'It runs, and is healthy.' : 'It runs.' };
      if (wasUnhealthy) return unknown('It runs, but was unhealthy already before.');
    }
    const reason = failedCheck ?? failure;
    const isGettingSteady = state !== 'waiting' && health !== 'unhealthy';
    const isOver = state === 'crashed' || (isGettingSteady ? since : now) - began >= PATIENCE_MS;
    if (isOver) return reason ? no(reason) : unknown('It is still starting.');
    if (now - began >= HEALTH_MS) return unknown('It is still starting.');
    const needsOnlyTime = state === 'running' && isWell;
    const pauseMs = needsOnlyTime
      ? Math.min(Math.ceil(missingMs) + 1, MAX_POLL_MS)
      : pollPauseMs(now - began, MAX_POLL_MS);
    await watch.pause(pauseMs);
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
  const tasks = (await unlessNotFound(listTasks(on.engine, signal, name))) ?? [];
  const unhealthy = tasks.find((task) =>
    textAt(task, 'Status', 'Err')?.includes('unhealthy container'),
  );
  if (unhealthy === undefined) return observeTasks(tasks);
  // Only the engine of its node has the output of the check.
  const container = textAt(unhealthy, 'Status', 'ContainerStatus', 'ContainerID');
  const found = container
    ? await Promise.all(
        all.map(({ engine }) => inspectContainer(engine, container).catch(() => undefined)),
      )
    : [];
  return { ...observeTasks(tasks), failedCheck: failedCheckText(found.find(Boolean)) };
}

function failedCheckText(container: unknown): string {
  const check = listAt(container, 'State', 'Health', 'Log').findLast(
    (entry) => valueAt(entry, 'ExitCode') !== 0,
  );
  const variables = listAt(container, 'Config', 'Env').filter((entry) => typeof entry === 'string');
  const output = checkOutput(textAt(check, 'Output') ?? '', variables);
  return `It fails its health check${output && ` (${output})`}: see its log.`;
}

function observeContainer(container: unknown): Observation {
  const { Status, ExitCode } = objectAt(container, 'State');
  if (Status === 'running') {
    // The first restarts are too quick to be seen.
    const hasRestarted = Number(valueAt(container, 'RestartCount')) > 0;
    const failure = hasRestarted ? 'It keeps restarting: see its log.' : undefined;
    // Podman reports an empty status for a container without a check.
    const health = textAt(container, 'State', 'Health', 'Status') || undefined;
    const failedCheck = health === 'unhealthy' ? failedCheckText(container) : undefined;
    const start = textAt(container, 'State', 'StartedAt');
    const isCheckedEarly = hasEarlyCheck(valueAt(container, 'Config'));
    return { state: 'running', start, failure, health, failedCheck, isCheckedEarly };
  }
  // A restart policy also repeats a program that is meant to end, but such a program has no health check.
  const keepsEnding = Status === 'restarting' && hasCheck(valueAt(container, 'Config'));
  if (!ExitCode && !keepsEnding) return { state: 'idle', isRepeated: Status === 'restarting' };
  const failure = `It ended with exit code ${Number(ExitCode)}: see its log.`;
  return { state: Status === 'restarting' ? 'waiting' : 'crashed', failure };
}

function observeTasks(tasks: Awaited<ReturnType<typeof listTasks>>): Observation {
  const failed = tasks.find(hasFailed);
  const failure =
    failed &&
    `A task has failed (${textAt(failed, 'Status', 'Err') ?? 'it has ended'}): see its log.`;
  // A task that is rejected or has completed is replaced again and again, without any crash.
  const hasEnded = tasks.some(({ Status }) => /^(rejected|complete)$/.test(Status?.State ?? ''));
  const isDue = tasks.some(({ DesiredState }) => DesiredState === 'running');
  if (hasEnded && !isDue && !failed) return { state: 'idle', rejection: rejectionProblem(tasks) };
  const wanted = tasks.filter(({ DesiredState }) => /^(running|ready)$/.test(DesiredState ?? ''));
  const isWaiting =
    wanted.some(({ Status }) => TASK_ON_ITS_WAY.test(Status?.State ?? '')) ||
    (failed !== undefined && wanted.length === 0);
  const start = wanted
    .map((task) => textAt(task, 'ID') ?? '')
    .sort()
    .join();
  if (isWaiting) return { state: 'waiting', start, failure };
  const hasTask = (state: string) => wanted.some(({ Status }) => Status?.State === state);
  if (wanted.length === 0 || hasTask('pending')) return { state: 'unplaced', start, failure };
  // A task is starting until it passes its health check.
  if (hasTask('starting')) return { state: 'running', start, failure, health: 'starting' };
  return {
    state: 'running',
    start,
    failure,
    health: wanted.every(hasPassedCheck) ? 'healthy' : undefined,
    isCheckedEarly: wanted.some((task) => hasEarlyCheck(valueAt(task, 'Spec', 'ContainerSpec'))),
  };
}

/** The first check comes after an interval. Intervals are in nanoseconds, and their defaults are long enough. */
function hasEarlyCheck(settings: unknown): boolean {
  return ['Interval', 'StartInterval'].some((field) => {
    const ms = Number(valueAt(settings, 'Healthcheck', field)) / 1e6;
    return ms > 0 && ms < STEADY_MS.onNewData;
  });
}

/** A task does not show the check of its image. */
function hasPassedCheck(task: unknown): boolean {
  const isRunning = textAt(task, 'Status', 'State') === 'running';
  return isRunning && hasCheck(valueAt(task, 'Spec', 'ContainerSpec'));
}

function hasCheck(settings: unknown): boolean {
  const [form] = listAt(settings, 'Healthcheck', 'Test');
  return form === 'CMD' || form === 'CMD-SHELL';
}

/** A task with a health check that is always restarted is not meant to end, whatever its exit code. */
function hasFailed(task: unknown): boolean {
  const state = textAt(task, 'Status', 'State');
  const restarts = (textAt(task, 'Spec', 'RestartPolicy', 'Condition') ?? 'any') === 'any';
  const isServer = restarts && hasCheck(valueAt(task, 'Spec', 'ContainerSpec'));
  return state === 'failed' || (state === 'complete' && isServer);
}
