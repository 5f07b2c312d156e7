import { ulid } from 'ulid';
import { isCancellation, messageOf } from '../../core/errors';
import { type OnMachine, withServer } from '../../runtime/cluster/clusterEntry';
import type { Operations, ActivityParams } from '../../runtime/operations';
import type { ParamsOf, ResultOf } from '../../servers/workers/caller';
import { unlessDismissed } from '../ui/dismissal';
import { messageFrom } from '../ui/messages/message';
import { type ProgressHandle, withProgress, withStatusBarProgress } from '../ui/progress';
import { ProgressMeter } from '../../text/progressMeter';
import { progressText } from '../ui/progressText';
import type { Services } from '../services';
import type { AskKey, ProgressUpdate } from '../../core/ports';

type RecordedMethod =
  | 'backup'
  | 'verify'
  | 'restore'
  | 'undo'
  | 'exportBackup'
  | 'importFile'
  | 'recover'
  | 'resume'
  | 'fetchHosted'
  | 'remove'
  | 'writeRetention'
  | 'prune'
  | 'copyBackups'
  | 'refill'
  | 'rehearse'
  | 'removeRehearsal';
type LongMethod =
  | RecordedMethod
  | 'planEncryption'
  | 'applyEncryption'
  | 'planRestore'
  | 'saveTable'
  | 'planUndo'
  | 'planRefill'
  | 'planHostedRehearsal'
  | 'rehearsalRisks'
  | 'planHostedRemove'
  | 'planPrune';
type Params<M extends LongMethod> = ParamsOf<Operations[M]>;
type Result<M extends LongMethod> = ResultOf<Operations[M]>;

interface OperationOptions {
  /** Lets the caller cancel too. */
  abort?: AbortController;
  /** Shown until the first progress update. */
  initialMessage?: string | undefined;
  /** Answers the operation's requests for keys. By default, the user is asked each time. */
  askKey?: AskKey | undefined;
  /** A ULID, if the caller needs it in advance. */
  activityId?: string | undefined;
}

/**
 * Runs a long operation in its own process and lists it in the Activity view. A cancellable notification shows the
 * phase, the amount and the time left.
 */
export function runOperation<M extends LongMethod>(
  services: Services,
  on: OnMachine,
  title: string,
  method: M,
  params: Omit<Params<M>, keyof ActivityParams>,
  options: OperationOptions = {},
): Promise<Result<M>> {
  const {
    abort = new AbortController(),
    initialMessage,
    askKey = keyPrompt(services, title),
    activityId,
  } = options;
  const run = ({ report }: ProgressHandle) => {
    if (initialMessage !== undefined) report(initialMessage);
    const meter = new ProgressMeter();
    let percent = 0;
    let phase = '';
    return runTracked(services, on, method, params, { abort, askKey, activityId }, (update) => {
      if (update.phase !== phase) percent = 0;
      phase = update.phase;
      const { done = 0, unit, total = unit === 'percent' ? 100 : 0 } = update;
      const currentPercent = total === 0 ? undefined : Math.min(100, (100 * done) / total);
      const increment =
        currentPercent === undefined ? undefined : Math.max(0, currentPercent - percent);
      report(progressText(update, meter.measure(update)), increment);
      percent = Math.max(percent, currentPercent ?? percent);
    });
  };
  const running = withProgress(withServer(title, on), run, abort).catch((error: unknown) => {
    // The page of a restore or an undo shows who has cancelled it.
    const isNews =
      on.server !== undefined && !abort.signal.aborted && method !== 'restore' && method !== 'undo';
    if (isNews && isCancellation(error))
      void services.ui.warn(messageFrom(`${withServer(title, on)}: ${messageOf(error)}`));
    throw error;
  });
  return services.store.refreshAfter(on, running);
}

export function keyPrompt(services: Services, title: string): AskKey {
  return async (request) => {
    const prompt = `${request.title}. The key is not stored.`;
    // The operation goes on without the key, and reports what it could not do.
    const key = await unlessDismissed(services.ui.input({ title, prompt, password: true }));
    return key?.trim() || undefined;
  };
}

/** Like `runOperation`, but without a notification. The Activity view shows the progress, and can cancel. */
export function runInBackground<M extends RecordedMethod>(
  services: Services,
  on: OnMachine,
  title: string,
  method: M,
  params: Omit<Params<M>, keyof ActivityParams>,
): Promise<Result<M>> {
  const run = () => runTracked(services, on, method, params);
  return services.store.refreshAfter(on, withStatusBarProgress(withServer(title, on), run));
}

async function runTracked<M extends LongMethod>(
  { activities, machines }: Services,
  on: OnMachine,
  method: M,
  params: Omit<Params<M>, keyof ActivityParams>,
  { abort = new AbortController(), askKey, activityId = ulid() }: OperationOptions = {},
  onProgress?: (update: ProgressUpdate) => void,
): Promise<Result<M>> {
  const ownership = activities.track(activityId, abort);
  try {
    return await machines.of(on).call(method, { ...params, activityId } as unknown as Params<M>, {
      own: true,
      workId: activityId,
      askKey,
      signal: abort.signal,
      progress: (update) => {
        activities.progress(activityId, update);
        onProgress?.(update);
      },
    });
  } finally {
    ownership.dispose();
  }
}
