import * as fs from 'node:fs/promises';
import { setTimeout as delay } from 'node:timers/promises';
import writeAtomically from 'write-file-atomic';

/** How long (ms) another program may have a file open before a change of it fails. */
const TO_CHANGE = 5_000;
/** The same for reading: of many files, each may be one that can't be read at all. */
const TO_READ = 1_000;

/**
 * What the system says of a file that another program has open. Windows says so of every file that a virus scanner, a
 * search index or a sync client looks at, and of one that was deleted while somebody reads it; it has the same words for
 * a file that may not be touched at all (libuv, src/win/error.c). A share of Windows says EBUSY to the others too.
 */
const HELD = process.platform === 'win32' ? ['EBUSY', 'EPERM', 'EACCES'] : ['EBUSY', 'ETXTBSY'];

/** Does it again as long as another program is in the way; at the end it throws what the system said. */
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
