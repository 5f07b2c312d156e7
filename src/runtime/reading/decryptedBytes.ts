import { setImmediate as turn } from 'node:timers/promises';
import { isRemote } from '../../core/copies/copyAddress';
import { hasCode, throwIfCancelled } from '../../core/errors';
import { openPlain, type StoredSource } from '../../core/operations/storedSource';
import type {
  DecryptionSecrets,
  ReadPlainRanges,
  RunContext,
  SeekableBytes,
  EncryptedTempFile,
} from '../../core/ports';
import { loadEncryptor } from '../cluster/createClusterDependencies';
import type { SourceRef } from '../storage/sourceRef';
import { SeekableBackupFile, shorterBackupError } from './seekableFile';
import { MAX_FILE_BYTES } from '../../host/state/encryptedTempFile';
import { STDIN } from '../storage/stdinSource';

/**
 * Reads byte ranges of a backup that was read before. A file on this machine is read only at those ranges, unless
 * another program has encrypted it. Any other backup is streamed up to them the first time; the second time it is copied
 * to a temporary file, because more requests are likely. If it does not fit there, it is streamed each time. A pass
 * through the whole backup makes no copy.
 *
 * @param createTempFile its files are closed with the contents
 */
export function createPlainBytesReader(
  stored: StoredSource,
  source: SourceRef,
  decryption: DecryptionSecrets,
  createTempFile: () => EncryptedTempFile,
  context: RunContext,
): ReadPlainRanges {
  const path = source.kind === 'file' ? source.path : (stored.backup?.path ?? '');
  // A remote copy or standard input has no local file to seek in.
  const isFile =
    source.kind === 'backup'
      ? stored.copy === undefined && !isRemote(source.backupFolder)
      : path !== STDIN;
  const quiet = { ...context, progress: () => undefined };
  let requestCount = 0;
  let copy: Promise<EncryptedTempFile | undefined> | undefined;
  const open = async () => openPlain(stored, await loadEncryptor(), decryption, quiet, 'Reading');
  const makeCopy = async () => {
    const { stream } = await open();
    try {
      return await copyToTempFile(stream as AsyncIterable<Buffer>, createTempFile);
    } finally {
      stream.destroy();
    }
  };
  const file = isFile ? new SeekableBackupFile(path, decryption) : undefined;
  return async (ranges, fullPass) => {
    const reportProgress = createProgressReporter(fullPass, stored.size);
    const seekable = await file?.plainBytes();
    if (seekable !== undefined) {
      await fillRanges(ranges, seekingWindows(seekable, reportProgress));
      return;
    }
    const wantsCopy = fullPass === undefined && requestCount++ > 0 && stored.size <= MAX_FILE_BYTES;
    if (wantsCopy && copy === undefined) {
      copy = makeCopy();
      copy.catch(() => (copy = undefined));
    }
    const tempFile = await copy;
    if (tempFile !== undefined) {
      await readRangesFromTempFile(tempFile, ranges, reportProgress);
      return;
    }
    const { stream } = await open();
    try {
      await fillRanges(ranges, streamWindows(stream as AsyncIterable<Buffer>, reportProgress));
    } finally {
      stream.destroy();
    }
  };
}

/** How often to yield to the event loop, so that reading can be cancelled. */
const YIELD_INTERVAL_MS = 50;

/** Receives the number of bytes read so far. */
type ReportProgress = (done: number) => Promise<void>;

function createProgressReporter(
  fullPass: Parameters<ReadPlainRanges>[1],
  total: number,
): ReportProgress {
  let due = 0;
  return async (done) => {
    if (fullPass === undefined || performance.now() < due) return;
    throwIfCancelled(fullPass.signal);
    // The size of standard input is not known in advance.
    const amount = total === 0 ? { done } : { done: Math.min(done, total), total };
    fullPass.progress({ phase: 'Reading files', ...amount, unit: 'bytes' });
    await turn();
    due = performance.now() + YIELD_INTERVAL_MS;
  };
}

/** The size of one read from a file. */
const WINDOW_BYTES = 256 * 1024;

type ByteRanges = Parameters<ReadPlainRanges>[0];

/** Bytes of the backup, and their offset. */
interface Window {
  start: number;
  bytes: Buffer;
}

/** Returns undefined if the bytes exceed the limit of a temporary file, or the free space. */
async function copyToTempFile(
  bytes: AsyncIterable<Buffer>,
  createTempFile: () => EncryptedTempFile,
): Promise<EncryptedTempFile | undefined> {
  let tempFile: EncryptedTempFile | undefined;
  try {
    tempFile = createTempFile();
    for await (const chunk of bytes) tempFile.write(chunk);
    return tempFile;
  } catch (error) {
    tempFile?.close();
    if (hasCode(error, 'contents.noScratch')) return undefined;
    throw error;
  }
}

async function readRangesFromTempFile(
  tempFile: EncryptedTempFile,
  ranges: ByteRanges,
  reportProgress: ReportProgress,
): Promise<void> {
  for await (const { from, into } of ranges) {
    await reportProgress(from);
    tempFile.read(from, into.length).copy(into);
  }
}

function seekingWindows(
  plain: SeekableBytes,
  reportProgress: ReportProgress,
): (at: number) => Promise<Window> {
  return async (start) => {
    await reportProgress(start);
    const length = Math.max(0, Math.min(WINDOW_BYTES, plain.size - start));
    return { start, bytes: await plain.read(start, length) };
  };
}

/** Returns a function that reads windows from a stream, forward only. */
function streamWindows(
  stream: AsyncIterable<Buffer>,
  reportProgress: ReportProgress,
): (at: number) => Promise<Window> {
  const chunks = stream[Symbol.asyncIterator]();
  let end = 0;
  return async (at) => {
    for (;;) {
      await reportProgress(end);
      const next = await chunks.next();
      if (next.done) return { start: at, bytes: Buffer.alloc(0) };
      const start = end;
      end += next.value.length;
      if (end > at) return { start, bytes: next.value };
    }
  };
}

/** @param windowAt returns a window that contains the byte at this offset, or an empty one at the end of the backup */
async function fillRanges(
  ranges: ByteRanges,
  windowAt: (at: number) => Promise<Window>,
): Promise<void> {
  let window: Window = { start: 0, bytes: Buffer.alloc(0) };
  for await (const { from, into } of ranges) {
    for (let done = 0; done < into.length;) {
      const at = from + done;
      if (at < window.start || at >= window.start + window.bytes.length) {
        window = await windowAt(at);
        if (window.bytes.length === 0) throw shorterBackupError();
      }
      done += window.bytes.copy(into, done, at - window.start);
    }
  }
}
