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

/** A disk that is full must not keep anybody from deleting what fills it. */
const FULL = ['ENOSPC', 'EDQUOT'];

/**
 * Makes a small file that says who is at work, and keeps its time fresh until released. On a full disk it says nothing,
 * or is not there at all.
 *
 * @throws the system's EEXIST when there is one already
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

/** Whether the marker is there, and whether who made it is still at work. */
export async function markerState(
  path: string,
  staleMs = STALE_MS,
): Promise<'absent' | 'alive' | 'dead'> {
  try {
    const { mtimeMs } = await lstat(path);
    const text = await readText(path);
    // Undefined where a crash came before the name was written.
    const owner = unlessInvalid(() => ownerSchema.parse(JSON.parse(text)));
    return Date.now() - mtimeMs < staleMs && !(owner && ownerHasEnded(owner)) ? 'alive' : 'dead';
  } catch (error) {
    if (errnoOf(error) === 'ENOENT') return 'absent';
    throw error;
  }
}

/** Takes a dead marker away, so that of several who find it one goes on. */
export async function clearDeadMarker(path: string, staleMs = STALE_MS): Promise<void> {
  const aside = `${path}.${newOwner().token}${DEAD}`;
  try {
    await rename(path, aside);
  } catch (error) {
    if (errnoOf(error) === 'ENOENT') return;
    throw error;
  }
  // Another may have been quicker and what we hold is its new marker: give it back.
  if ((await markerState(aside, staleMs)) === 'alive') return rename(aside, path);
  await unlink(aside);
}

/**
 * Runs one change of a backup's manifest at a time, over all processes.
 *
 * @param file path of the backup's file
 * @throws `vault.busy` when another holds it for over ten seconds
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
