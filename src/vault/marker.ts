import { lstat } from 'node:fs/promises';
import { setTimeout as delay } from 'node:timers/promises';
import { unlessInvalid } from '../core/failures';
import { rename, rm, unlink } from './patient';
import { readText } from './smallFile';
import { errnoOf, vaultErrors } from './errors';
import { DEAD, UPDATING } from './names';
import { openNew } from './files';
import { STALE_MS, startHeartbeat } from './heartbeat';
import { newOwner, ownerHasEnded, ownerSchema } from './process';

export interface Marker {
  release(): Promise<void>;
}

/** A full disk must not prevent deleting the files that fill it. */
const FULL = ['ENOSPC', 'EDQUOT'];

/**
 * Creates a small file that names this process, with a heartbeat until it is released. On a full disk, the file is
 * empty or is not created.
 *
 * @throws EEXIST if the file already exists
 */
export async function createMarker(path: string): Promise<Marker> {
  const isFull = (error: unknown) => FULL.includes(errnoOf(error) ?? '');
  const handle = await openNew(path).catch((error: unknown) => {
    if (isFull(error)) return undefined;
    throw error;
  });
  if (handle === undefined) return { release: () => Promise.resolve() };
  try {
    await handle.writeFile(JSON.stringify(newOwner())).catch((error: unknown) => {
      if (!isFull(error)) throw error;
    });
    await handle.close();
  } catch (error) {
    await handle.close().catch(() => undefined);
    await rm(path, { force: true }).catch(() => undefined);
    throw error;
  }
  const heartbeat = startHeartbeat(path);
  return {
    release: async () => {
      heartbeat.stop();
      await rm(path, { force: true });
    },
  };
}

/** Returns whether an owner file exists, and whether its process is still alive. */
export async function markerState(
  path: string,
  staleMs = STALE_MS,
): Promise<'absent' | 'alive' | 'dead'> {
  try {
    const { mtimeMs } = await lstat(path);
    const text = await readText(path);
    // Undefined if the process crashed before it wrote the file's content.
    const owner = unlessInvalid(() => ownerSchema.parse(JSON.parse(text)));
    return Date.now() - mtimeMs < staleMs && !(owner && ownerHasEnded(owner)) ? 'alive' : 'dead';
  } catch (error) {
    if (errnoOf(error) === 'ENOENT') return 'absent';
    throw error;
  }
}

/** Deletes a dead process's owner file. If several processes try, only one succeeds. */
export async function clearDeadMarker(path: string, staleMs = STALE_MS): Promise<void> {
  const aside = `${path}.${newOwner().token}${DEAD}`;
  try {
    await rename(path, aside);
  } catch (error) {
    if (errnoOf(error) === 'ENOENT') return;
    throw error;
  }
  // Another process was faster, and this is its new file: put it back.
  if ((await markerState(aside, staleMs)) === 'alive') return rename(aside, path);
  await unlink(aside);
}

/**
 * Runs a change of a backup's manifest exclusively, across all processes.
 *
 * @param file path of the backup's file
 * @throws `vault.busy` after waiting ten seconds for another process
 */
export async function changingManifest<T>(file: string, work: () => Promise<T>): Promise<T> {
  const marker = await takeMarker(file + UPDATING, file);
  try {
    return await work();
  } finally {
    await marker.release();
  }
}

async function takeMarker(path: string, file: string): Promise<Marker> {
  const giveUp = Date.now() + 10_000;
  for (;;) {
    try {
      return await createMarker(path);
    } catch (error) {
      if (errnoOf(error) !== 'EEXIST') throw error;
    }
    if ((await markerState(path)) === 'dead') {
      await clearDeadMarker(path);
    } else if (Date.now() > giveUp) {
      throw vaultErrors.busy({ message: `Another process is changing the manifest of ${file}.` });
    } else {
      await delay(20 + Math.random() * 60);
    }
  }
}
