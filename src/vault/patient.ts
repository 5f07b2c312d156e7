import * as fs from 'node:fs/promises';
import { setTimeout as delay } from 'node:timers/promises';
import writeAtomically from 'write-file-atomic';

/** How long to retry a change while another program has the file open. */
const TO_CHANGE = 5_000;
/** Shorter for reading, because each of many files may be permanently unreadable. */
const TO_READ = 1_000;

/**
 * The error codes for a file that another program has open. Windows returns them while a virus scanner, a search index
 * or a sync client reads a file, and for a deleted file that is still open. It uses the same codes for denied access
 * (libuv, src/win/error.c). A Windows share returns EBUSY to other systems too.
 */
const HELD = process.platform === 'win32' ? ['EBUSY', 'EPERM', 'EACCES'] : ['EBUSY', 'ETXTBSY'];

/** Retries while another program has the file open. After the timeout, it throws the last error. */
export async function patiently<T>(work: () => Promise<T>, patience = TO_CHANGE): Promise<T> {
  const giveUp = Date.now() + patience;
  for (let pause = 5; ; pause = Math.min(2 * pause, 200)) {
    try {
      return await work();
    } catch (error) {
      const code = error instanceof Error && 'code' in error ? String(error.code) : '';
      if (!HELD.includes(code) || Date.now() > giveUp) throw error;
    }
    await delay(pause * (0.5 + Math.random()));
  }
}

export const rename = (from: string, to: string) => patiently(() => fs.rename(from, to));
export const rm = (path: string, options?: { force: boolean; recursive?: boolean }) =>
  patiently(() => fs.rm(path, options));
export const unlink = (path: string) => patiently(() => fs.unlink(path));
export const open = (path: string, flags: string | number = 'r', mode?: number) =>
  patiently(() => fs.open(path, flags, mode), TO_READ);

/** A crash leaves the old content or the new one. */
export const writeFileAtomic = (
  path: string,
  data: string | Buffer,
  options: { mode?: number } = {},
) => patiently(() => writeAtomically(path, data, options));
