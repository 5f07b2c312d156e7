import { setImmediate as turn } from 'node:timers/promises';
import { isRemote } from '../core/copyAddress';
import { throwIfCancelled } from '../core/errors';
import { openPlain } from '../core/operations/source';
import type { StoredSource } from '../core/operations/source';
import type { DecryptionSecrets, PlainBytes, RunContext, Scratch } from '../core/ports';
import { snapshotErrors } from '../systems/shared/snapshotErrors';
import { open } from '../vault/patient';
import { encryptor } from './parts';
import type { SourceRef } from './parts';
import { STDIN } from './stdin';

/**
 * Reads byte ranges of a backup that was read before. An unencrypted file is read only at those ranges. An encrypted
 * one is streamed up to them the first time; the second time it is copied to a temporary file, because more requests
 * are likely. A pass through the whole backup makes no copy.
 *
 * @param createTempFile its files are closed with the contents
 */
export function plainBytes(
  stored: StoredSource,
  source: SourceRef,
  decryption: DecryptionSecrets,
  scratch: () => Scratch,
  context: RunContext,
): PlainBytes {
  const path = source.kind === 'file' ? source.path : (stored.backup?.path ?? '');
  // A remote copy or standard input has no local file to seek in.
  const isFile =
    source.kind === 'backup'
      ? stored.copy === undefined && !isRemote(source.vault)
      : path !== STDIN;
  const quiet = { ...context, progress: () => undefined };
  let times = 0;
  let copy: Promise<Scratch> | undefined;
  const open = async () => openPlain(stored, await encryptor(), decryption, quiet, 'Reading');
  return async (stretches, through) => {
    const step = stepOf(through, stored.size);
    if (copy !== undefined) {
      await readFrom(await copy, stretches, step);
      return;
    }
    const plain = await open();
    const bytes = plain.stream as AsyncIterable<Buffer>;
    try {
      if (plain.encryption.kind === 'none' && isFile) await readInPlace(path, stretches, step);
      else if (through !== undefined || times++ === 0) {
        await fill(stretches, onTheWay(bytes, step));
      } else {
        copy = copied(bytes, scratch());
        copy.catch(() => (copy = undefined));
        await readFrom(await copy, stretches, step);
      }
    } finally {
      plain.stream.destroy();
    }
  };
}

/** How often to yield to the event loop, so that reading can be cancelled. */
const TURN_MS = 50;

/** Receives the number of bytes read so far. */
type Step = (done: number) => Promise<void>;

function stepOf(through: Parameters<PlainBytes>[1], total: number): Step {
  let due = 0;
  return async (done) => {
    if (through === undefined || performance.now() < due) return;
    throwIfCancelled(through.signal);
    // The size of standard input is not known in advance.
    const amount = total === 0 ? { done } : { done: Math.min(done, total), total };
    through.progress({ phase: 'Reading files', ...amount, unit: 'bytes' });
    await turn();
    due = performance.now() + TURN_MS;
  };
}

/** The size of one read from a file. */
const WINDOW = 256 * 1024;

type Stretches = Parameters<PlainBytes>[0];

/** Bytes of the backup, and their offset. */
interface Window {
  start: number;
  bytes: Buffer;
}

async function copied(bytes: AsyncIterable<Buffer>, scratch: Scratch): Promise<Scratch> {
  for await (const chunk of bytes) scratch.write(chunk);
  return scratch;
}

async function readFrom(scratch: Scratch, stretches: Stretches, step: Step): Promise<void> {
  for await (const { from, into } of stretches) {
    await step(from);
    scratch.read(from, into.length).copy(into);
  }
}

async function readInPlace(path: string, stretches: Stretches, step: Step): Promise<void> {
  const file = await open(path);
  const window = Buffer.allocUnsafe(WINDOW);
  try {
    await fill(stretches, async (start) => {
      await step(start);
      const { bytesRead } = await file.read(window, 0, window.length, start);
      return { start, bytes: window.subarray(0, bytesRead) };
    });
  } finally {
    await file.close();
  }
}

/** Returns a function that reads windows from a stream, forward only. */
function onTheWay(stream: AsyncIterable<Buffer>, step: Step): (at: number) => Promise<Window> {
  const chunks = stream[Symbol.asyncIterator]();
  let end = 0;
  return async (at) => {
    for (;;) {
      await step(end);
      const next = await chunks.next();
      if (next.done) return { start: at, bytes: Buffer.alloc(0) };
      const start = end;
      end += next.value.length;
      if (end > at) return { start, bytes: next.value };
    }
  };
}

/** @param windowAt returns a window that contains the byte at this offset, or an empty one at the end of the backup */
async function fill(
  stretches: Stretches,
  windowAt: (at: number) => Promise<Window>,
): Promise<void> {
  let window: Window = { start: 0, bytes: Buffer.alloc(0) };
  for await (const { from, into } of stretches) {
    for (let done = 0; done < into.length;) {
      const at = from + done;
      if (at < window.start || at >= window.start + window.bytes.length) {
        window = await windowAt(at);
        if (window.bytes.length === 0) {
          const message = 'The backup has become shorter since it was read.';
          throw snapshotErrors.truncated({ message });
        }
      }
      done += window.bytes.copy(into, done, at - window.start);
    }
  }
}
