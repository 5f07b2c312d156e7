import { open } from './patient';

/** The size limit for a file with certificates, a key or settings. All trusted certificates of a system take 200 kB. */
export const SMALL_FILE_BYTES = 16 * 1024 ** 2;
const LONGEST = 20_000;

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
const hanging = new Map<string, Promise<unknown>>();

/**
 * Reads a file that fits into memory. Reading stops at the limit, even for an endless device.
 *
 * @throws FileLimitError, or the system's error
 */
export function readSmallFile(
  path: string,
  most = SMALL_FILE_BYTES,
  longest = LONGEST,
): Promise<Buffer> {
  return whileResponding(path, () => read(path, most), longest);
}

/** A small file in UTF-8. @throws as `readSmallFile` */
export async function readText(path: string): Promise<string> {
  return (await readSmallFile(path)).toString('utf8');
}

/**
 * Runs a file operation with a timeout, for example for a disconnected share. The operation can't be cancelled, so
 * later calls for the same path wait for it instead of using up all threads.
 *
 * @throws FileLimitError, or what `work` throws
 */
export async function whileResponding<T>(
  path: string,
  work: () => Promise<T>,
  longest = LONGEST,
): Promise<T> {
  let timer: NodeJS.Timeout | undefined;
  const late = new Promise<never>((_, reject) => {
    const message = `did not respond within ${longest / 1000} seconds, perhaps because it is on a disconnected network share`;
    timer = setTimeout(() => reject(new FileLimitError('time', message)), longest);
  });
  try {
    await Promise.race([hanging.get(path), late]);
    const working = work();
    try {
      return await Promise.race([working, late]);
    } catch (error) {
      if (error instanceof FileLimitError && error.limit === 'time') {
        const ended: Promise<unknown> = working
          .catch(() => undefined)
          .then(() => hanging.get(path) === ended && hanging.delete(path));
        hanging.set(path, ended);
      }
      throw error;
    }
  } finally {
    clearTimeout(timer);
  }
}

/** Says why a file can't be used, as the rest of a sentence that starts with its name. */
export function whyUnreadable(error: unknown): string {
  if (error instanceof FileLimitError) return error.message;
  return `can't be read (${(error as NodeJS.ErrnoException).code ?? 'unknown'})`;
}

async function read(path: string, most: number): Promise<Buffer> {
  const file = await open(path, 'r');
  try {
    const info = await file.stat();
    if (info.isFile() && info.size > most) throw tooLarge(most);
    const pieces: Uint8Array[] = [];
    let bytes = 0;
    const piece = Buffer.allocUnsafe(64 * 1024);
    for (;;) {
      const { bytesRead } = await file.read(piece, 0, piece.length, null);
      if (bytesRead === 0) return Buffer.concat(pieces);
      // A copy: a pipe that delivers single bytes would otherwise keep a whole buffer for each.
      pieces.push(Buffer.from(piece.subarray(0, bytesRead)));
      bytes += bytesRead;
      if (bytes > most) throw tooLarge(most);
    }
  } finally {
    await file.close();
  }
}

function tooLarge(most: number): FileLimitError {
  const size = most < 1024 ** 2 ? `${most / 1024} KiB` : `${most / 1024 ** 2} MiB`;
  return new FileLimitError('size', `has more than ${size}, so it is probably another file`);
}
