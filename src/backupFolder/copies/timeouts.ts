import { addAbortSignal, pipeline, type Readable, Transform } from 'node:stream';
import { verifyErrors } from '../../core/operations/verifySource';
import { withLinkedSignal } from '../../core/util/linkedSignal';
import type { CopiedFile, CopyStore, ProgressUpdate, BackupFolderLock } from '../../core/ports';
import { copyErrors } from './errors';

const MINUTE_MS = 60_000;

/** The timeouts of a location. */
export interface CopyTimeouts {
  /** For each request, and for reading a manifest. */
  response: number;
  /** For a transfer that is slower than `MIN_BYTES_PER_SECOND`. A faster one may take any time. */
  progress: number;
}

const DEFAULT_TIMEOUTS: CopyTimeouts = { response: 5 * MINUTE_MS, progress: 10 * MINUTE_MS };
/** How long to wait for a cancelled request to end, and for a lock to be released. */
const CANCEL_GRACE_MS = 5_000;
/** A few bytes now and then don't count as progress. */
const MIN_BYTES_PER_SECOND = 1024;

/**
 * Adds timeouts to a store's requests. A call to a disconnected share can't even be cancelled, so it is abandoned.
 *
 * @param location for messages
 */
export function withCopyTimeouts(
  store: CopyStore,
  location: string,
  timeouts = DEFAULT_TIMEOUTS,
): CopyStore {
  const noResponseError = copyErrors.unreachable({
    message: `${location} did not respond for ${timeouts.response / MINUTE_MS} minutes.`,
  });
  const stalledError = copyErrors.unreachable({
    message: `Copying to ${location} made no progress for ${timeouts.progress / MINUTE_MS} minutes.`,
  });
  const request = <T>(outer: AbortSignal, run: (signal: AbortSignal) => Promise<T>) =>
    runWithTimeout(outer, timeouts.response, noResponseError, run);
  const never = new AbortController().signal;
  const lockWithTimeout = (lock: BackupFolderLock): BackupFolderLock => ({
    signal: lock.signal,
    release: () =>
      runWithTimeout(never, Math.min(CANCEL_GRACE_MS, timeouts.response), noResponseError, () =>
        lock.release(),
      ),
  });
  const lock = store.lock?.bind(store);
  const rule = store.rule?.bind(store);
  const keptVersions = store.keptVersions?.bind(store);
  const listVersions = store.listVersions?.bind(store);
  const assertUnlocked = store.assertUnlocked?.bind(store);
  const move = store.move?.bind(store);
  return {
    ...store,
    ...(lock && {
      lock: async (cluster) => lockWithTimeout(await request(never, () => lock(cluster))),
    }),
    ...(rule && { rule: (signal) => request(signal, (requestSignal) => rule(requestSignal)) }),
    ...(keptVersions && {
      keptVersions: (folder, signal) =>
        request(signal, (requestSignal) => keptVersions(folder, requestSignal)),
    }),
    ...(listVersions && {
      listVersions: (folder, signal, onData) =>
        request(signal, (requestSignal) => listVersions(folder, requestSignal, onData)),
    }),
    ...(assertUnlocked && {
      assertUnlocked: (name, signal) =>
        request(signal, (requestSignal) => assertUnlocked(name, requestSignal)),
    }),
    ...(move && {
      move: (from, to, signal) =>
        runWithTimeout(signal, timeouts.progress, stalledError, (requestSignal) =>
          move(from, to, requestSignal),
        ),
    }),
    close: () => store.close(),
    list: (folder, signal, onData) =>
      request(signal, (requestSignal) => store.list(folder, requestSignal, onData)),
    write: (name, text, signal) =>
      request(signal, (requestSignal) => store.write(name, text, requestSignal)),
    remove: (name, signal) => request(signal, (requestSignal) => store.remove(name, requestSignal)),
    put: (name, file, context) =>
      runWithTimeout(context.signal, timeouts.progress, stalledError, (signal, reportProgress) => {
        const isFurther = createProgressDetector((MIN_BYTES_PER_SECOND * timeouts.progress) / 1000);
        const progress = (update: ProgressUpdate): void => {
          if (isFurther(update)) reportProgress();
          context.progress(update);
        };
        return store.put(name, file, { ...context, signal, progress });
      }),
    async read(name, signal, bytes, version) {
      if (bytes !== undefined) {
        const path = `${location}/${name}`;
        return addAbortSignal(
          signal,
          await readCopyContents(store, { name, bytes, version }, path, timeouts),
        );
      }
      // The caller's signal is passed on, because it must also end the stream after this returns.
      const stream = relayStream(
        await request(signal, () => store.read(name, signal, undefined, version)),
      );
      const timer = setTimeout(() => stream.destroy(noResponseError), timeouts.response);
      return stream.once('close', () => clearTimeout(timer));
    },
  };
}

/**
 * Reads the contents of a copy. That may take any time, as long as the minimum transfer rate is reached.
 *
 * @param file with the size from its manifest
 * @param path of the copy, for messages
 * @throws `copies.unreachable`; the stream also fails with `verify.storedSize` as soon as it is too long
 */
export async function readCopyContents(
  store: CopyStore,
  { name, bytes, version }: CopiedFile,
  path: string,
  { progress } = DEFAULT_TIMEOUTS,
): Promise<Readable> {
  const tooSlowError = copyErrors.unreachable({
    message: `${path} did not respond, or sent less than 1 KiB per second, for ${progress / MINUTE_MS} minutes.`,
    next: 'Check the network and the storage, and try again, or use another copy.',
  });
  const stop = new AbortController();
  const source = await runWithTimeout(stop.signal, progress, tooSlowError, (requestSignal) => {
    requestSignal.addEventListener('abort', () => stop.abort());
    return store.read(name, stop.signal, undefined, version);
  });
  const isFurther = createProgressDetector((MIN_BYTES_PER_SECOND * progress) / 1000);
  let done = 0;
  const stream = relayStream(source, ({ length }) => {
    done += length;
    if (isFurther({ phase: path, done, unit: 'bytes' })) timer.refresh();
    if (done <= bytes) return undefined;
    return verifyErrors.storedSize({
      message: `${path} has more than the ${bytes} bytes that its manifest states.`,
    });
  });
  const timer = setTimeout(() => {
    // A slow reader is not the location's fault.
    if (!source.isPaused()) stream.destroy(tooSlowError);
  }, progress).unref();
  source.on('resume', () => timer.refresh()).once('end', () => clearTimeout(timer));
  return stream.once('close', () => {
    clearTimeout(timer);
    if (!source.readableEnded) stop.abort();
  });
}

/**
 * Relays a stream through one that fails at once when it is destroyed. A download or a file would first wait for its
 * next bytes.
 */
function relayStream(source: Readable, validate?: (chunk: Buffer) => Error | undefined): Readable {
  const relay = new Transform({
    highWaterMark: 1 << 20,
    transform: (chunk: Buffer, _, done) => done(validate?.(chunk), chunk),
  });
  return pipeline(source, relay, () => undefined);
}

/**
 * Returns a function that checks whether an update goes beyond all earlier ones. Bytes that are sent again are no
 * progress.
 *
 * @param step the bytes that count as progress
 */
function createProgressDetector(step: number): (update: ProgressUpdate) => boolean {
  let phase: string | undefined;
  let maxDone = 0;
  return (update) => {
    const { done = 0 } = update;
    const enough = maxDone + (update.unit === 'bytes' ? step : 1);
    if (update.phase === phase && done < enough) return false;
    ({ phase } = update);
    maxDone = done;
    return true;
  };
}

/** @throws `error` if the work neither ends nor reports progress within the timeout */
function runWithTimeout<T>(
  outer: AbortSignal,
  timeoutMs: number,
  error: Error,
  run: (signal: AbortSignal, reportProgress: () => void) => Promise<T>,
): Promise<T> {
  return withLinkedSignal(outer, async (signal, controller) => {
    let timer: NodeJS.Timeout | undefined;
    const timedOut = new Promise<never>((_, reject) => {
      const giveUp = () => {
        reject(error);
        controller.abort(error);
      };
      timer = setTimeout(giveUp, timeoutMs);
      signal.addEventListener('abort', () => {
        clearTimeout(timer);
        timer = setTimeout(giveUp, Math.min(timeoutMs, CANCEL_GRACE_MS));
      });
    });
    try {
      return await Promise.race([run(signal, () => timer?.refresh()), timedOut]);
    } finally {
      clearTimeout(timer);
    }
  });
}
