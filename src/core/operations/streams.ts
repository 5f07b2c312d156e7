import { createHash } from 'node:crypto';
import { PassThrough, Readable, pipeline } from 'node:stream';
import { setTimeout as delay } from 'node:timers/promises';
import { throwIfCancelled } from '../errors';
import type { BackupFolderWriter } from '../ports';
import type { StoredSource } from './storedSource';

/** Writes a stream to a backup folder with back-pressure. A cancellation ends it between two chunks. */
export async function pipeToWriter(
  stream: Readable,
  writer: BackupFolderWriter,
  signal: AbortSignal,
): Promise<void> {
  const stop = () => stream.destroy();
  signal.addEventListener('abort', stop, { once: true });
  try {
    for await (const chunk of stream as AsyncIterable<Uint8Array>) {
      throwIfCancelled(signal);
      await writer.write(chunk);
    }
    throwIfCancelled(signal);
  } catch (error) {
    throwIfCancelled(signal);
    throw error;
  } finally {
    signal.removeEventListener('abort', stop);
    stream.destroy();
  }
}

/**
 * How many chunks, usually of 64 KB, are read ahead. Keep it small: long-lived buffers cause full collections in V8,
 * which took a third of a backup's time.
 */
const READ_AHEAD_CHUNKS = 4;

/**
 * Reads ahead, so that the network and the processing do not wait for each other. Chunks are not joined, because that
 * would copy them. The result fails if the source fails, and destroying it destroys the source.
 */
export function readAhead(source: Readable): Readable {
  const ahead = new PassThrough({ objectMode: true, highWaterMark: READ_AHEAD_CHUNKS });
  // Errors reach the reader of `ahead`.
  pipeline(source, ahead, () => undefined);
  return ahead;
}

/** A monotonic clock for throttling. Tests provide their own. */
export interface Pacer {
  /** Milliseconds since an arbitrary start. */
  now(): number;
  /** Also ends, without an error, when the signal is aborted. */
  sleep(milliseconds: number, signal: AbortSignal): Promise<void>;
}

const realPacer: Pacer = {
  now: () => performance.now(),
  sleep: (milliseconds, signal) =>
    delay(milliseconds, undefined, { signal }).catch(() => undefined),
};

/** Each second's bytes are split into at least this many chunks, so that a low rate does not come in bursts. */
const MIN_CHUNKS_PER_SECOND = 4;
const MIN_CHUNK_BYTES = 4096;

/**
 * Limits the rate at which a source is read, and with it the load on the disk. A reader that was slower for a while
 * does not catch up.
 *
 * @param rate bytes per second
 */
export function throttleSource(
  source: StoredSource,
  rate: number,
  signal: AbortSignal,
  pacer = realPacer,
): StoredSource {
  return {
    ...source,
    open: async () => throttleStream(await source.open(), { rate, signal, pacer }),
  };
}

function throttleStream(
  stream: Readable,
  { rate, signal, pacer }: { rate: number; signal: AbortSignal; pacer: Pacer },
): Readable {
  const maxBytes = Math.max(MIN_CHUNK_BYTES, Math.floor(rate / MIN_CHUNKS_PER_SECOND));
  async function* throttledChunks(): AsyncGenerator<Uint8Array> {
    // The earliest time for the next chunk.
    let nextAt = pacer.now();
    try {
      for await (const chunk of stream as AsyncIterable<Uint8Array>) {
        for (let from = 0; from < chunk.length; from += maxBytes) {
          const now = pacer.now();
          if (nextAt > now) await pacer.sleep(nextAt - now, signal);
          throwIfCancelled(signal);
          const slice = chunk.subarray(from, from + maxBytes);
          nextAt = Math.max(nextAt, pacer.now()) + (slice.length / rate) * 1000;
          yield slice;
        }
      }
    } finally {
      stream.destroy();
    }
  }
  // Don't read ahead of the consumer.
  const slow = Readable.from(throttledChunks(), { highWaterMark: 1 });
  return slow.once('close', () => stream.destroy());
}

/** Reads a stream to its end, and returns its SHA-256. */
export async function sha256Of(stream: Readable, signal: AbortSignal): Promise<string> {
  const hash = createHash('sha256');
  for await (const chunk of stream as AsyncIterable<Uint8Array>) {
    throwIfCancelled(signal);
    hash.update(chunk);
  }
  return hash.digest('hex');
}
