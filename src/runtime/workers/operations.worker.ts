import { fromErrorInfo, toErrorInfo } from '../../core/errors';
import type { RunContext } from '../../core/ports';
import { createOperations } from '../operations';
import type { Operations } from '../operations';
import type { WorkerReply, WorkerRequest } from '../messages/workerMessages';
import { enteredKeys } from '../../core/copies/bucketKeys';

// Runs the table of operations in a separate process, for the caller that started it.

/** Progress is sent a few times a second. More often would only cost time. */
const PROGRESS_INTERVAL_MS = 100;

type Call = Extract<WorkerRequest, { type: 'call' }>;

// The variable is meant for this process only, not for its children.
delete process.env['ELECTRON_RUN_AS_NODE'];
const send = (reply: WorkerReply): void => void process.send?.(reply);
let operations: Operations | undefined;
const running = new Map<number, AbortController>();
/** Callbacks that the caller has not finished yet. A caller that cancels also ends them, and answers. */
const pendingCallbacks = new Map<
  number,
  { resolve: (value: unknown) => void; reject: (error: unknown) => void }
>();
let asks = 0;

function askCaller(question: (ask: number) => WorkerReply): Promise<unknown> {
  const number = ++asks;
  return new Promise((resolve, reject) => {
    pendingCallbacks.set(number, { resolve, reject });
    send(question(number));
  });
}

const isSignal = (one: unknown) => one instanceof AbortSignal;

async function runOperation({ id, method, params, asks: names, hasKeys }: Call): Promise<void> {
  const abort = new AbortController();
  running.set(id, abort);
  let lastProgressAt = 0;
  let phase = '';
  const context: RunContext = {
    signal: abort.signal,
    clock: { now: () => new Date() },
    progress: (update) => {
      const now = performance.now();
      if (update.phase === phase && now - lastProgressAt < PROGRESS_INTERVAL_MS) return;
      lastProgressAt = now;
      phase = update.phase;
      send({ type: 'progress', id, update });
    },
    log: {
      debug: (message) => send({ type: 'log', level: 'debug', message }),
      info: (message) => send({ type: 'log', level: 'info', message }),
      warn: (message) => send({ type: 'log', level: 'warn', message }),
      error: (message) => send({ type: 'log', level: 'error', message }),
    },
  };
  if (hasKeys)
    context.askKey = (request) =>
      askCaller((ask) => ({ type: 'askKey', id, ask, request })) as Promise<string | undefined>;
  try {
    const operation = (
      operations as unknown as Record<string, (p: unknown, c: RunContext) => Promise<unknown>>
    )[method];
    if (operation === undefined) throw new Error(`No operation "${method}".`);
    const functions = names.map(
      (name) =>
        // The caller passes its own signal.
        [
          name,
          (...args: unknown[]) =>
            askCaller((ask) => ({
              type: 'ask',
              id,
              ask,
              name,
              given: args.filter((one) => !isSignal(one)),
            })),
        ] as const,
    );
    const paramsWithCallbacks =
      functions.length === 0 ? params : Object.assign({}, params, Object.fromEntries(functions));
    send({ type: 'result', id, value: await operation(paramsWithCallbacks, context) });
  } catch (error) {
    send({ type: 'error', id, error: toErrorInfo(error) });
  } finally {
    running.delete(id);
  }
}

process.on('message', (message: WorkerRequest) => {
  if (message.type === 'start') {
    operations = createOperations({ ...message.options, workers: __dirname });
  } else if (message.type === 'cancel') running.get(message.id)?.abort();
  else if (message.type === 'call') {
    enteredKeys.current = message.bucketKeys ?? {};
    void runOperation(message);
  } else {
    const waiting = pendingCallbacks.get(message.ask);
    pendingCallbacks.delete(message.ask);
    if (message.error === undefined) waiting?.resolve(message.value);
    else waiting?.reject(fromErrorInfo(message.error));
  }
});
// The caller has ended.
process.on('disconnect', () => process.exit());
