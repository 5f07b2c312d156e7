import { skimText } from '../../core/util/textEncoding';
import { open } from './retryingFs';

/** The size limit for a file with certificates, a key or settings. All trusted certificates of a system take 200 kB. */
export const MAX_SMALL_FILE_BYTES = 16 * 1024 ** 2;
const FILE_TIMEOUT_MS = 20_000;

/** A file is too large or too slow. The message continues a sentence that starts with the file's name. */
export class FileLimitError extends Error {
  override readonly name = 'FileLimitError';
  constructor(
    readonly limit: 'size' | 'time',
    message: string,
  ) {
    super(message);
  }
}

/** File operations that timed out, by path. Each blocks a thread until the share responds again. */
const hangingOperations = new Map<string, Promise<unknown>>();

/**
 * Reads a file that fits into memory. Reading stops at the limit, even for an endless device.
 *
 * @throws FileLimitError, or the system's error
 */
export function readSmallFile(
  path: string,
  maxBytes = MAX_SMALL_FILE_BYTES,
  timeoutMs = FILE_TIMEOUT_MS,
): Promise<Buffer> {
  return withFileTimeout(path, () => readUpTo(path, maxBytes), timeoutMs);
}

/** Reads a record or another program's settings, as `skimText` does. @throws as `readSmallFile` */
export async function readSmallText(path: string, maxBytes?: number): Promise<string> {
  return skimText(await readSmallFile(path, maxBytes));
}

/**
 * Runs a file operation with a timeout, for example for a disconnected share. The operation can't be cancelled, so
 * later calls for the same path wait for it instead of using up all threads.
 *
 * @throws FileLimitError, or what `work` throws
 */
export async function withFileTimeout<T>(
  path: string,
  work: () => Promise<T>,
  timeoutMs = FILE_TIMEOUT_MS,
): Promise<T> {
  let timer: NodeJS.Timeout | undefined;
  const timedOut = new Promise<never>((_, reject) => {
    const message = `did not respond within ${timeoutMs / 1000} seconds, perhaps because it is on a disconnected network share`;
    timer = setTimeout(() => reject(new FileLimitError('time', message)), timeoutMs);
  });
  try {
    await Promise.race([hangingOperations.get(path), timedOut]);
    const working = work();
    try {
      return await Promise.race([working, timedOut]);
    } catch (error) {
      if (error instanceof FileLimitError && error.limit === 'time') {
        const ended: Promise<unknown> = working
          .catch(() => undefined)
          .then(() => hangingOperations.get(path) === ended && hangingOperations.delete(path));
        hangingOperations.set(path, ended);
      }
      throw error;
    }
  } finally {
    clearTimeout(timer);
  }
}

const UNREADABLE_REASONS: Partial<Record<string, string>> = {
  ENOENT: ': it does not exist',
  EACCES: ': this user may not read it',
  EISDIR: ': it is a folder',
};

/** Says why a file can't be used, as the rest of a sentence that starts with its name. */
export function unreadableReasonText(error: unknown): string {
  if (error instanceof FileLimitError) return error.message;
  const { code = 'unknown' } = error as NodeJS.ErrnoException;
  return `can't be read (${code})${UNREADABLE_REASONS[code] ?? ''}`;
}

async function readUpTo(path: string, maxBytes: number): Promise<Buffer> {
  const file = await open(path);
  try {
    const info = await file.stat();
    if (info.isFile() && info.size > maxBytes) throw tooLargeError(maxBytes);
    const chunks: Uint8Array[] = [];
    let bytes = 0;
    const buffer = Buffer.allocUnsafe(Math.max(64 * 1024, info.isFile() ? info.size : 0));
    for (;;) {
      const { bytesRead } = await file.read(buffer);
      if (bytesRead === 0) return Buffer.concat(chunks);
      // A copy: a pipe that delivers single bytes would otherwise keep a whole buffer for each.
      chunks.push(Buffer.from(buffer.subarray(0, bytesRead)));
      bytes += bytesRead;
      if (bytes > maxBytes) throw tooLargeError(maxBytes);
    }
  } finally {
    await file.close();
  }
}

function tooLargeError(maxBytes: number): FileLimitError {
  const size = maxBytes < 1024 ** 2 ? `${maxBytes / 1024} KiB` : `${maxBytes / 1024 ** 2} MiB`;
  return new FileLimitError('size', `has more than ${size}, so it is probably another file`);
}
