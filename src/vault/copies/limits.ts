import { pipeline, Transform } from 'node:stream';
import type { Readable } from 'node:stream';
import { verifyErrors } from '../../core/operations/verifySource';
import { withOwnSignal } from '../../core/ownSignal';
import type { CopiedFile, CopyStore, ProgressUpdate, VaultLock } from '../../core/ports';
import { copyErrors } from './errors';

const MINUTE = 60_000;

/** The timeouts of a location. */
export interface CopyLimits {
  /** For each request, and for reading a manifest. */
  response: number;
  /** For a transfer that is slower than `MIN_BYTES_PER_SECOND`. A faster one may take any time. */
  progress: number;
}

const LIMITS: CopyLimits = { response: 5 * MINUTE, progress: 10 * MINUTE };
/** How long to wait for a cancelled request to end, and for a lock to be released. */
const END_MS = 5_000;
/** A few bytes now and then don't count as progress. */
const SLOWEST = 1024;

/**
 * Adds timeouts to a store's requests. A call to a disconnected share can't even be cancelled, so it is abandoned.
 *
 * @param location for messages
 */
export function withLimits(store: CopyStore, place: string, limits = LIMITS): CopyStore {
  const silent = copyErrors.unreachable({
    message: `${place} did not respond for ${limits.response / MINUTE} minutes.`,
  });
  const stalled = copyErrors.unreachable({
    message: `Copying to ${place} made no progress for ${limits.progress / MINUTE} minutes.`,
  });
  const request = <T>(outer: AbortSignal, run: (signal: AbortSignal) => Promise<T>) =>
    limited(outer, limits.response, silent, run);
  const never = new AbortController().signal;
  const limitedLock = (lock: VaultLock): VaultLock => ({
    signal: lock.signal,
    release: () => limited(never, Math.min(END_MS, limits.response), silent, () => lock.release()),
  });
  const lock = store.lock?.bind(store);
  const rule = store.rule?.bind(store);
  const move = store.move?.bind(store);
  return {
    ...store,
    ...(lock && {
      lock: async (cluster) => limitedLock(await request(never, () => lock(cluster))),
    }),
    ...(rule && { rule: (signal) => request(signal, (own) => rule(own)) }),
    ...(move && {
      move: (from, to, signal) =>
        limited(signal, limits.progress, stalled, (own) => move(from, to, own)),
    }),
    close: () => store.close(),
    list: (folder, signal) => request(signal, (own) => store.list(folder, own)),
    write: (name, text, signal) => request(signal, (own) => store.write(name, text, own)),
    remove: (name, signal) => request(signal, (own) => store.remove(name, own)),
    put: (name, file, context) =>
      limited(context.signal, limits.progress, stalled, (signal, goesOn) => {
        const isFurther = furthest((SLOWEST * limits.progress) / 1000);
        const progress = (update: ProgressUpdate): void => {
          if (isFurther(update)) goesOn();
          context.progress(update);
        };
        return store.put(name, file, { ...context, signal, progress });
      }),
    async read(name, signal) {
      // The caller's signal is passed on, because it must also end the stream after this returns.
      const stream = relayed(await request(signal, () => store.read(name, signal)));
      const timer = setTimeout(() => stream.destroy(silent), limits.response);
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
export async function readContents(
  store: CopyStore,
  { name, bytes }: CopiedFile,
  path: string,
  { progress } = LIMITS,
): Promise<Readable> {
  const slow = copyErrors.unreachable({
    message: `${path} did not respond, or sent less than 1 KiB per second, for ${progress / MINUTE} minutes.`,
    next: 'Check the network and the storage, and try again, or use another copy.',
  });
  const stop = new AbortController();
  const source = await limited(stop.signal, progress, slow, (own) => {
    own.addEventListener('abort', () => stop.abort());
    return store.read(name, stop.signal);
  });
  const isFurther = furthest((SLOWEST * progress) / 1000);
  let done = 0;
  const stream = relayed(source, ({ length }) => {
    done += length;
    if (isFurther({ phase: path, done, unit: 'bytes' })) timer.refresh();
    if (done <= bytes) return undefined;
    return verifyErrors.storedSize({
      message: `${path} has more than the ${bytes} bytes that its manifest states.`,
    });
  });
  const timer = setTimeout(() => {
    // A slow reader is not the location's fault.
    if (!source.isPaused()) stream.destroy(slow);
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
function relayed(source: Readable, refusal?: (chunk: Buffer) => Error | undefined): Readable {
  const relay = new Transform({
    highWaterMark: 1 << 20,
    transform: (chunk: Buffer, _, done) => done(refusal?.(chunk), chunk),
  });
  return pipeline(source, relay, () => undefined);
}

/**
 * Returns a function that checks whether an update goes beyond all earlier ones. Bytes that are sent again are no
 * progress.
 *
 * @param step the bytes that count as progress
 */
function furthest(step: number): (update: ProgressUpdate) => boolean {
  let phase: string | undefined;
  let most = 0;
  return (update) => {
    const { done = 0 } = update;
    const enough = most + (update.unit === 'bytes' ? step : 1);
    if (update.phase === phase && done < enough) return false;
    ({ phase } = update);
    most = done;
    return true;
  };
}

/** @throws `error` if the work neither ends nor reports progress within the timeout */
function limited<T>(
  outer: AbortSignal,
  limit: number,
  error: Error,
  run: (signal: AbortSignal, goesOn: () => void) => Promise<T>,
): Promise<T> {
  return withOwnSignal(outer, async (signal, own) => {
    let timer: NodeJS.Timeout | undefined;
    const late = new Promise<never>((_, reject) => {
      const giveUp = () => {
        reject(error);
        own.abort(error);
      };
      timer = setTimeout(giveUp, limit);
      signal.addEventListener('abort', () => {
        clearTimeout(timer);
        timer = setTimeout(giveUp, Math.min(limit, END_MS));
      });
    });
    try {
      return await Promise.race([run(signal, () => timer?.refresh()), late]);
    } finally {
      clearTimeout(timer);
    }
  });
}
