import { createHash } from 'node:crypto';
import { lstat } from 'node:fs/promises';
import { join } from 'node:path';
import { getSystemErrorName } from 'node:util';
import { setTimeout as delay } from 'node:timers/promises';
import * as z from 'zod';
import { rename, rm } from '../host/fs/retryingFs';
import { readSmallText } from '../host/fs/smallFile';
import type { Clock, BackupFolderLock } from '../core/ports';
import { errnoOf, backupFolderError, backupFolderErrors } from '../host/fs/errors';
import { writeNewFile } from '../host/fs/files';
import { CHECK_LOCK, COPY_LOCK, DEAD_SUFFIX, LOCK, TEMP_SUFFIX } from './names';
import { newOwner, ownerHasEnded, ownerSchema } from '../host/locks/processOwner';
import { utcTimeText } from '../text/terminal';
import { makeClusterFolder } from './writer';

const holderSchema = z.object({ ...ownerSchema.shape, purpose: z.string(), since: z.string() });

type Holder = z.infer<typeof holderSchema>;

export interface LockOptions {
  folder: string;
  cluster: string;
  purpose: string;
  clock: Clock;
  /** The lock is free after this long without a heartbeat. */
  staleMs: number;
  /** `check` and `copy` are separate locks for verifying and copying, which don't block other work. */
  kind?: 'work' | 'check' | 'copy' | undefined;
  /** With `copy`: the target location. Each has its own lock, so an unresponsive one blocks no other. */
  to?: string | undefined;
}

/** The paths of a lock: the folder with the heartbeat, and the file that names its holder. */
interface LockPaths {
  lock: string;
  holder: string;
}

function lockPathsOf(folder: string, kind: LockOptions['kind'] = 'work', to?: string): LockPaths {
  const locationSuffix = to && `.${createHash('sha256').update(to).digest('hex').slice(0, 16)}`;
  const name = { work: LOCK, check: CHECK_LOCK, copy: COPY_LOCK }[kind] + (locationSuffix ?? '');
  return { lock: join(folder, name), holder: join(folder, `${name}.json`) };
}

/**
 * Locks a cluster's folder. The lock is a folder `.lock` whose time is refreshed (proper-lockfile), which also works on
 * network shares. `.lock.json` names the holder.
 *
 * @throws `vault.locked`, with the holder and the start time
 */
export async function lockCluster(options: LockOptions): Promise<BackupFolderLock> {
  const { folder, cluster, purpose, clock, staleMs, kind, to } = options;
  const paths = lockPathsOf(folder, kind, to);
  const lost = new AbortController();
  try {
    await makeClusterFolder(folder);
    await freeIfHolderEnded(paths);
    const wasHeld = await readHeartbeatTime(paths);
    const { lock: acquire, lockFs } = await import('../host/locks/properLockfile');
    // The lock's own path is the key: the library allows one lock for each key, and a folder may have several.
    const release = await acquire(paths.lock, {
      lockfilePath: paths.lock,
      realpath: false,
      fs: lockFs,
      stale: staleMs,
      update: Math.min(5_000, staleMs / 3),
      onCompromised: (cause) => lost.abort(lockLostError(cluster, folder, cause)),
    });
    const holder: Holder = { ...newOwner(), purpose, since: clock.now().toISOString() };
    try {
      await writeHolder(paths, holder);
      if (wasHeld !== undefined) await confirmOwnership(paths, holder, lost);
    } catch (error) {
      // If another process won the lock, it must not be released.
      if (errnoOf(error) !== 'ELOCKED') await release().catch(() => undefined);
      throw error;
    }
    return { signal: lost.signal, release: () => releaseLock(paths, holder, release) };
  } catch (error) {
    if (errnoOf(error) === 'ELOCKED') throw await lockedError(paths, options);
    throw backupFolderError(error, `Locking the cluster "${cluster}"`, folder, 'write');
  }
}

/**
 * Returns when a living process locked the cluster (ms, by the file system's clock), or undefined if it is not locked.
 * Files written before that time are not that process's work.
 */
export async function lockedSince(
  folder: string,
  staleMs: number,
  kind?: LockOptions['kind'],
): Promise<number | undefined> {
  const paths = lockPathsOf(folder, kind);
  const beat = await readHeartbeatTime(paths);
  if (beat === undefined || Date.now() - beat > staleMs) return undefined;
  const holder = await readHolder(paths);
  if (holder === undefined) return beat;
  return ownerHasEnded(holder) ? undefined : holder.written;
}

/** Returns undefined if the cluster is not locked, or its holder is dead or unknown. */
export async function livingHolder(folder: string, staleMs: number): Promise<Holder | undefined> {
  const isLocked = (await lockedSince(folder, staleMs)) !== undefined;
  return isLocked ? readHolder(lockPathsOf(folder)) : undefined;
}

async function readHeartbeatTime({ lock }: LockPaths): Promise<number | undefined> {
  try {
    return (await lstat(lock)).mtimeMs;
  } catch (error) {
    if (errnoOf(error) === 'ENOENT') return undefined;
    throw error;
  }
}

async function readHolder({
  holder: path,
}: LockPaths): Promise<(Holder & { written: number }) | undefined> {
  try {
    const holder = holderSchema.parse(JSON.parse(await readSmallText(path)));
    return { ...holder, written: (await lstat(path)).mtimeMs };
  } catch {
    return undefined;
  }
}

async function writeHolder({ holder: path }: LockPaths, holder: Holder): Promise<void> {
  const temp = `${path}.${holder.token}${TEMP_SUFFIX}`;
  try {
    await writeNewFile(temp, JSON.stringify(holder));
    await rename(temp, path);
  } catch (error) {
    await rm(temp, { force: true }).catch(() => undefined);
    throw error;
  }
}

/** Frees a lock at once if its holder has certainly ended. If several processes try, only one succeeds. */
async function freeIfHolderEnded(paths: LockPaths): Promise<void> {
  const holder = await readHolder(paths);
  if (holder === undefined || !ownerHasEnded(holder)) return;
  const path = paths.holder;
  const deadPath = `${path}.${newOwner().token}${DEAD_SUFFIX}`;
  try {
    await rename(path, deadPath);
    const taken = holderSchema.safeParse(JSON.parse(await readSmallText(deadPath))).data;
    // Another process was faster, and this is the new holder's file: put it back.
    if (taken?.token !== holder.token) {
      await rename(deadPath, path);
      return;
    }
    await rm(paths.lock, { recursive: true, force: true });
    await rm(deadPath, { force: true });
  } catch (error) {
    if (errnoOf(error) !== 'ENOENT') throw error;
  }
}

/** Two processes that find a stale lock at once may both acquire it. The last one to write the holder file wins. */
async function confirmOwnership(
  paths: LockPaths,
  holder: Holder,
  lost: AbortController,
): Promise<void> {
  await delay(150 + Math.random() * 100);
  const now = await readHolder(paths);
  if (now?.token === holder.token && !lost.signal.aborted) return;
  throw Object.assign(new Error('Locked by another process at the same moment'), {
    code: 'ELOCKED',
  });
}

async function releaseLock(
  paths: LockPaths,
  holder: Holder,
  release: () => Promise<void>,
): Promise<void> {
  try {
    const now = await readHolder(paths);
    if (now?.token === holder.token) await rm(paths.holder, { force: true });
    await release();
  } catch (error) {
    // The lock was lost or already released.
    const code = errnoOf(error);
    if (code === 'ERELEASED' || code === 'ENOTACQUIRED' || code === 'ENOENT') return;
    throw backupFolderError(error, 'Releasing the lock', paths.lock, 'write');
  }
}

/** By the purpose of a lock. */
const WORK_TEXTS: Readonly<Record<string, string>> = {
  backup: 'a backup',
  restore: 'a restore',
  undo: 'an undo',
  verify: 'a verification',
  copy: 'a copy',
  prune: 'the deletion of old backups',
  encrypting: 'their encryption',
  adopt: 'an import',
  refill: 'a download from their copies',
  move: 'a move to another folder',
};

async function lockedError(paths: LockPaths, { cluster, kind = 'work' }: LockOptions) {
  const holder = await readHolder(paths);
  const holderText =
    holder === undefined
      ? ' by another program'
      : `: ${WORK_TEXTS[holder.purpose] ?? 'other work'} is running on the machine ${holder.host}, since ${utcTimeText(holder.since)}`;
  const doing = { work: 'are in use', check: 'are being verified', copy: 'are being copied' }[kind];
  return backupFolderErrors.locked({
    message: `The backups of "${cluster}" ${doing}${holderText}.`,
    cause: holder && {
      purpose: holder.purpose,
      host: holder.host,
      pid: holder.pid,
      since: holder.since,
    },
  });
}

/**
 * The lock was either taken by another process, or could not be refreshed because the backup folder became read-only or
 * unavailable.
 */
function lockLostError(cluster: string, folder: string, cause: Error & { errno?: number }) {
  const code = cause.errno === undefined ? 'ENOENT' : getSystemErrorName(cause.errno);
  if (code !== 'ENOENT') {
    const failure = Object.assign(new Error(cause.message), { code });
    return backupFolderError(
      failure,
      `Keeping the lock of the cluster "${cluster}"`,
      folder,
      'write',
    );
  }
  return backupFolderErrors.lockLost({
    message: `The lock of the cluster "${cluster}" in ${folder} was lost to another process.`,
    cause,
  });
}
