import { ulid } from 'ulid';
import { defined } from '../util/defined';
import { redact } from '../util/redact';
import { type ErrorInfo, fromErrorInfo, isCancellation, toErrorInfo } from '../errors';
import type { AskKey, Log, ProgressUpdate, RunContext } from '../ports';

export const ACTIVITY_KINDS = [
  'backup',
  'restore',
  'undo',
  'verify',
  'delete',
  'export',
  'adopt',
  'refill',
  'resume',
  'recover',
  'fetch',
  'retention',
  'prune',
  'copy',
  'rehearse',
] as const;
export type ActivityKind = (typeof ACTIVITY_KINDS)[number];

/** Whether the activity writes to the cluster from a backup. */
export function writesFromBackup({ kind }: Pick<Activity, 'kind'>): boolean {
  return kind === 'restore' || kind === 'undo';
}

/** An operation in the activity log, running or finished. */
export interface Activity {
  /** ULID. */
  id: string;
  kind: ActivityKind;
  cluster: string;
  /** For people: which backup, which label. */
  subject?: string;
  /** `user@host`, with `:pid` unless that is a laptop, and the kind of process: editor, command line or agent. */
  by: string;
  /** The folder of the configuration, if known. Other configurations may have a cluster with the same name. */
  from?: string;
  /** Started by a policy, not by a user. */
  scheduled?: boolean;
  started: string;
  finished?: string;
  /** `interrupted`: the process ended without recording a result. */
  state: 'running' | 'done' | 'failed' | 'refused' | 'cancelled' | 'interrupted';
  /** The last recorded progress. */
  progress?: ProgressUpdate;
  /** The backup that the operation made. */
  backupId?: string;
  error?: Omit<ErrorInfo, 'detail' | 'changes'>;
}

export type NewActivity = Pick<
  Activity,
  'kind' | 'cluster' | 'subject' | 'by' | 'from' | 'scheduled'
> & {
  /** A ULID, if the caller needs the ID in advance to cancel the operation. */
  id?: string | undefined;
};

export interface ActivityWriter {
  readonly id: string;
  /** Aborted when another process cancels the activity. */
  readonly cancelled?: AbortSignal;
  cancelledBy?(): Promise<string | undefined>;
  log(level: 'debug' | 'info' | 'warn' | 'error', message: string): void;
  /** Saved at most a few times per second. */
  progress(update: ProgressUpdate): void;
  finish(end: Pick<Activity, 'state' | 'error' | 'backupId'>): Promise<void>;
}

/** The activity log, shared by all windows and the command line. */
export interface ActivityStore {
  /** @throws if the log can't be written; the operation still runs */
  start(activity: NewActivity): Promise<ActivityWriter>;
  /** Newest first. @param since only those that started at this time or later, in milliseconds since 1970 */
  list(limit?: number, since?: number): Promise<Activity[]>;
  /** Returns the full log of one activity. */
  log(id: string): Promise<string>;
  watch(listener: () => void): { dispose(): void };
}

/** Errors of the activity log that were already reported, so that each appears once. */
const reportedErrors = new Set<string>();

/**
 * Starts an activity. If the log can't be written, it returns a writer that does nothing, so that the operation still
 * runs.
 */
async function startActivity(store: ActivityStore, activity: NewActivity, log: Log) {
  try {
    return await store.start(activity);
  } catch (error) {
    const { message, next } = toErrorInfo(error);
    if (!reportedErrors.has(message)) log.warn(`${message} ${next}`);
    reportedErrors.add(message);
    const nullWriter: ActivityWriter = {
      id: activity.id ?? ulid(),
      log: () => undefined,
      progress: () => undefined,
      finish: () => Promise.resolve(),
    };
    return nullWriter;
  }
}

/**
 * Runs an operation and records its start, log, progress and end in the activity log, with secrets masked.
 *
 * @param failure returns an error for a result that counts as a failure, e.g. damage that was found
 */
export async function recordActivity<T>(
  store: ActivityStore,
  activity: NewActivity,
  secrets: readonly string[],
  context: RunContext,
  run: (context: RunContext, id: string) => Promise<T>,
  backupId?: (result: T) => string | undefined,
  failure?: (result: T) => ErrorInfo | undefined,
): Promise<T> {
  const writer = await startActivity(store, activity, context.log);
  const knownSecrets = [...secrets];
  const mask = (text: string) => redact(text, knownSecrets);
  const askKey: AskKey = async (request) => {
    const key = await context.askKey?.(request);
    if (key !== undefined) knownSecrets.push(key);
    return key;
  };
  const maskedInfo = ({ code, category, message, next, advice, fix }: ErrorInfo) => ({
    code,
    category,
    message: mask(message),
    next: mask(next),
    ...defined({ fix }),
    // A secret could span two parts, so advice that contains one is kept only as masked text.
    ...(advice && mask(next) === next && { advice }),
  });
  const write = (level: keyof Log) => (message: string) => {
    writer.log(level, mask(message));
    context.log[level](mask(message));
  };
  const log: Log = {
    debug: write('debug'),
    info: write('info'),
    warn: write('warn'),
    error: write('error'),
  };
  const progress = (update: ProgressUpdate) => {
    writer.progress(update);
    context.progress(update);
  };
  const signal = writer.cancelled
    ? AbortSignal.any([context.signal, writer.cancelled])
    : context.signal;
  try {
    const result = await run(
      { ...context, signal, log, progress, ...(context.askKey && { askKey }) },
      writer.id,
    );
    const id = backupId?.(result);
    const resultError = failure?.(result);
    if (resultError !== undefined)
      log.error(`${resultError.code}: ${resultError.message} ${resultError.next}`);
    await writer.finish({
      ...(resultError === undefined
        ? { state: 'done' }
        : {
            state: resultError.category === 'cancelled' ? 'cancelled' : 'failed',
            error: maskedInfo(resultError),
          }),
      ...defined({ backupId: id }),
    });
    return result;
  } catch (thrown) {
    const by = isCancellation(thrown) ? await writer.cancelledBy?.() : undefined;
    const error = by && by !== activity.by ? cancelledByOther(toErrorInfo(thrown), by) : thrown;
    // The result of each change is already in the log.
    const { detail, ...info } = toErrorInfo(error);
    const masked = maskedInfo(info);
    log.error(`${masked.code}: ${masked.message} ${masked.next}`);
    if (detail !== undefined) log.debug(detail);
    await writer.finish({
      state: info.category === 'usage' ? 'failed' : info.category,
      error: masked,
    });
    throw error;
  }
}

/** Keeps what the error says about the state that was left. */
function cancelledByOther(info: ErrorInfo, by: string): Error {
  return fromErrorInfo({ ...info, message: `${info.message} The cancellation came from ${by}.` });
}
