import { defined } from '../../../core/util/defined';
import {
  hasCode,
  isCancellation,
  coreErrors,
  messageOf,
  unlessCancelled,
} from '../../../core/errors';
import type { RunContext, ProgressUpdate } from '../../../core/ports';
import { sleepUnlessCancelled } from '../../../core/util/retry';
import { capitalised } from '../../../text/figures';
import type { PlatformTask } from '../../shared/platformTask';
import { LOG_TIMEOUTS, streamActivityOutput } from './activityOutput';
import type { UpsunApi } from './upsunApi';
import { upsunErrors } from '../errors';
import type { UpsunActivity } from './apiSchemas';

/** A request that starts an activity on the platform. */
interface ActivityRequest {
  /** For messages: "the backup of main". */
  subject: string;
  /** Default: POST. */
  method?: 'DELETE';
  /** Relative to the configured API address. */
  path: string;
  body?: unknown;
  /** The type of the activity, to find it if the response is lost or does not name it. */
  type: string;
  /** The environment whose activities are searched. Default: the whole project. */
  environment?: string;
  /** The environment that the activity must name, to distinguish it from others in the list. */
  affectedEnvironment?: string;
}

/** How many of the newest activities are listed before the request, to recognize a new one. */
const RECENT_COUNT = 20;
/** How long a new activity may be unknown to the API. */
const NOT_FOUND_GRACE_MS = 60_000;
/** The timeout for the cancel request. A cancelled run is killed after ten seconds. */
const CANCEL_TIMEOUT_MS = 5000;
/** How many log lines an error message includes. */
const LOG_TAIL_LINES = 5;
const STATE_TEXTS: Readonly<Record<string, string>> = {
  pending: 'queued',
  scheduled: 'scheduled',
  in_progress: 'in progress',
  complete: 'done',
};

/**
 * Requests an activity, and waits until it ends. An accepted request (202) does not mean success.
 *
 * @throws `upsun.noActivity`, the errors of `followActivities`, and the API's errors
 */
export async function runActivity(
  api: UpsunApi,
  context: RunContext,
  { subject, method, path, body, type, environment, affectedEnvironment }: ActivityRequest,
): Promise<UpsunActivity[]> {
  const { signal } = context;
  const filter = { types: [type], count: RECENT_COUNT, ...defined({ environment }) };
  const before = new Set((await api.activities(filter, signal)).map(({ id }) => id));
  const isNew = ({ id, environments = [] }: UpsunActivity) =>
    !before.has(id) &&
    (affectedEnvironment === undefined || environments.includes(affectedEnvironment));
  const ifAny = (found: UpsunActivity[]) => (found.length > 0 ? found : undefined);
  const task = api.task(subject, context);
  const started = await task.start({
    send: async () =>
      ifAny(await api.send(method ?? 'POST', path, body, `start ${subject}`, signal)),
    find: async () => ifAny((await api.activities(filter, signal)).filter(isNew).slice(0, 1)),
    unconfirmed: (cause) => {
      const message = `${api.where} was asked to start ${subject}, but no activity for it exists. ${cause?.message ?? ''}`;
      return upsunErrors.noActivity({ message: message.trim(), cause });
    },
  });
  return followActivities(api, task, started);
}

/**
 * Waits until activities end, and streams their logs. Cancelling asks the platform to stop, if it allows that.
 *
 * @returns the finished activities, all successful
 * @throws `upsun.activityFailed`, `upsun.activityCancelled`, `upsun.staged`, `upsun.silent`; `core.cancelled`, which
 *   says whether the platform continues
 */
export async function followActivities(
  api: UpsunApi,
  task: PlatformTask,
  activities: readonly UpsunActivity[],
): Promise<UpsunActivity[]> {
  // The requested activity comes before those of integrations, as in the vendor's command line.
  const isIntegration = ({ type }: UpsunActivity) => type.startsWith('integration.');
  const ended: UpsunActivity[] = [];
  for (const activity of activities.filter((started) => !isIntegration(started)))
    ended.push(await followActivity(api, task, activity));
  for (const activity of activities.filter(isIntegration)) {
    const failed = (why: string) =>
      task.context.log.warn(
        `An integration has failed, which does not affect ${task.what}. ${why}`,
      );
    await followActivity(api, task, activity).catch(unlessCancelled(failed));
  }
  return ended;
}

async function followActivity(api: UpsunApi, task: PlatformTask, started: UpsunActivity) {
  const { what: subject, context } = task;
  const { id } = started;
  const since = Date.now();
  const logController = new AbortController();
  const lines: string[] = [];
  let latest = started;
  let reading: Promise<void> | undefined;

  const progress = (): ProgressUpdate => {
    const { completion_percent: percent, state } = latest;
    const phase = lines.at(-1) ?? `${capitalised(subject)} is ${STATE_TEXTS[state] ?? state}`;
    if (percent === undefined) return { phase };
    return { phase, done: Math.min(100, Math.max(0, percent)), total: 100, unit: 'percent' };
  };
  const onMessage = (message: string) => {
    for (const line of message.split('\n').filter((each) => each.trim() !== '')) {
      context.log.info(line.trimEnd());
      if (lines.push(line.trim()) > LOG_TAIL_LINES) lines.shift();
    }
    if (!hasEnded(latest)) context.progress(progress());
  };
  // The link to the log may come late, and only once.
  const recordActivity = (now: UpsunActivity) => {
    const href = now._links['log'];
    if (href !== undefined && reading === undefined) {
      const signal = AbortSignal.any([context.signal, logController.signal]);
      const limits = { signal, idle: api.timeouts.idle, timeouts: LOG_TIMEOUTS };
      reading = streamActivityOutput(api, href, onMessage, limits).catch((error: unknown) => {
        context.log.debug(`The log of ${subject} could not be read: ${String(error)}`);
      });
    }
    return (latest = now);
  };

  try {
    recordActivity(started);
    await task.follow({
      poll: () => api.activity(id, context.signal).then(recordActivity),
      isOver: hasEnded,
      progress,
      status: ({ state, completion_percent: percent = 0 }) => `${state}, ${percent}%`,
      isTransient: (error) =>
        hasCode(error, 'upsun.unknown') && Date.now() - since < NOT_FOUND_GRACE_MS,
      silent: ({ message, cause }) =>
        upsunErrors.silent({ message: `${message} Its activity is ${id}.`, cause }),
    });
    // The last lines come with the seal of the log, which may never come.
    await Promise.race([
      reading,
      sleepUnlessCancelled(LOG_TIMEOUTS.rest, logController.signal).catch(() => undefined),
    ]);
    return requireSuccess(latest, capitalised(subject), lines);
  } catch (error) {
    if (isCancellation(error)) throw await cancelActivity(api, task, latest);
    // Nobody waits for it any more.
    if (hasCode(error, 'core.timeout')) await cancelActivity(api, task, latest);
    throw error;
  } finally {
    logController.abort();
    await reading;
  }
}

/** Whether the activity has ended, successfully or not. */
function hasEnded({ state, completion_percent: percent, result }: UpsunActivity): boolean {
  if (['complete', 'cancelled', 'staged'].includes(state)) return true;
  return (percent ?? 0) >= 100 && result !== undefined;
}

function requireSuccess(
  activity: UpsunActivity,
  subject: string,
  log: readonly string[],
): UpsunActivity {
  const { result, state, failure_reason: reason, id } = activity;
  if (state === 'cancelled') {
    const message = `${subject} was cancelled on the platform (activity ${id}).`;
    throw upsunErrors.activityCancelled({ message });
  }
  if (state === 'staged') {
    const message = `${subject} is waiting for the next deployment of the environment, with other staged changes (activity ${id}).`;
    throw upsunErrors.staged({ message });
  }
  if (result === 'success') return activity;
  const detail = reason === undefined ? 'no reason given' : `reason: ${reason}`;
  const message = `${subject} failed on the platform (activity ${id}; ${detail}).`;
  throw upsunErrors.activityFailed(
    log.length === 0
      ? { message, next: 'Check the activity in the console and fix the problem that it reports.' }
      : { message: `${message} Its log ends with: ${log.join(' / ').replace(/\.$/, '')}.` },
  );
}

/** Asks the platform to stop an activity, and returns a cancellation error that describes the result. */
async function cancelActivity(
  api: UpsunApi,
  { what: subject, context }: PlatformTask,
  { id, _links }: UpsunActivity,
) {
  const href = _links['#cancel'];
  let detail = 'It can’t be stopped on the platform, which will finish it.';
  if (href !== undefined) {
    try {
      const signal = AbortSignal.timeout(CANCEL_TIMEOUT_MS);
      await api.send('POST', api.path(href), undefined, `cancel ${subject}`, signal);
      return coreErrors.cancelled({
        message: `Cancelled: the platform accepted the request to stop ${subject}.`,
        next: `Check in the console that activity ${id} has ended.`,
      });
    } catch (error) {
      context.log.warn(`The platform could not be asked to stop: ${messageOf(error)}`);
      detail = 'The platform could not be asked to stop it, and may finish it.';
    }
  }
  return coreErrors.cancelled({
    message: `Cancelled: ${subject} is no longer being followed. ${detail}`,
    next: `To see the result, check activity ${id} in the console and the list of backups.`,
  });
}
