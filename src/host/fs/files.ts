import { constants, type Stats } from 'node:fs';
import { access, chmod, type FileHandle, mkdir, readdir, stat, statfs } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { open, rename, rm } from './retryingFs';
import { errnoOf, backupFolderError } from './errors';

/** Called with the name of each step of a change, before it runs. For tests that kill the process at that step. */
export type StepHook = (name: string) => void | Promise<void>;

/** Backups contain secrets, so only the owner can read files, unless the backup folder is shared. */
const FILE_MODE = 0o600;
export const FOLDER_MODE = 0o700;
/** A shared folder is writable by its group, and new files inherit that group (setgid). */
const SHARED_MODE_BITS = 0o2070;

// Windows has no such flag, so links are detected only by lstat there.
const NO_FOLLOW = process.platform === 'win32' ? 0 : constants.O_NOFOLLOW;

/** Opens a file to read; a symbolic link fails with ELOOP. */
export function openNoFollow(path: string): Promise<FileHandle> {
  return open(path, constants.O_RDONLY | NO_FOLLOW);
}

/**
 * Reads a whole small file. A symbolic link fails with ELOOP.
 *
 * @param validate receives the file's stats before it is read, and throws to reject it
 */
export async function readTextNoFollow(
  path: string,
  validate: (stat: Stats) => void,
): Promise<{ stat: Stats; text: string }> {
  const file = await openNoFollow(path);
  try {
    const stat = await file.stat();
    validate(stat);
    const buffer = Buffer.allocUnsafe(stat.size);
    const { bytesRead } = await file.read(buffer);
    return { stat, text: buffer.toString('utf8', 0, bytesRead) };
  } finally {
    await file.close();
  }
}

/** Creates a new file. Fails with EEXIST if anything has that name, including a link. */
export async function openNewFile(path: string): Promise<FileHandle> {
  const handle = await open(path, 'wx', FILE_MODE);
  // Unlike the mode of a new file, chmod is not limited by the umask.
  if (await isShared(dirname(path))) await handle.chmod(0o660);
  return handle;
}

/** Creates a folder if it does not exist. */
export async function makeFolder(path: string): Promise<void> {
  const made = await mkdir(path, { recursive: true, mode: FOLDER_MODE });
  if (made === path && (await isShared(dirname(path)))) await chmod(path, 0o2770);
}

/** Gives a file that a user put into the backup folder the same mode as the backup folder's own files. */
export async function restrictPermissions(path: string): Promise<void> {
  await chmod(path, (await isShared(dirname(path))) ? 0o660 : FILE_MODE);
}

/** If a folder is shared, shares what another program has created in it. */
export async function shareContents(folder: string): Promise<void> {
  if (!(await isShared(folder))) return;
  for (const entry of await readdir(folder, { recursive: true, withFileTypes: true })) {
    if (!entry.isSymbolicLink())
      await chmod(join(entry.parentPath, entry.name), entry.isDirectory() ? 0o2770 : 0o660);
  }
}

async function isShared(folder: string): Promise<boolean> {
  return ((await stat(folder)).mode & SHARED_MODE_BITS) === SHARED_MODE_BITS;
}

/** Writes a new file and syncs it. The file is deleted if that fails. */
export async function writeNewFile(path: string, text: string | Buffer): Promise<void> {
  const handle = await openNewFile(path);
  try {
    await handle.writeFile(text);
    await handle.sync();
  } catch (error) {
    await handle.close().catch(() => undefined);
    await rm(path, { force: true }).catch(() => undefined);
    throw error;
  }
  await handle.close();
}

/**
 * Checks that a folder is writable, without writing. For a missing folder, its parent is checked.
 *
 * @throws `vault.diskFull`, `vault.notWritable` …
 */
export async function assertFolderWritable(folder: string): Promise<void> {
  try {
    await access(folder, constants.W_OK);
    const { bavail, blocks } = await statfs(folder);
    // Some shares don't report their size.
    if (bavail > 0 || blocks === 0) return;
  } catch (error) {
    const parent = dirname(folder);
    if (errnoOf(error) === 'ENOENT' && parent !== folder) return assertFolderWritable(parent);
    throw backupFolderError(error, 'Writing to the backup folder', folder, 'write');
  }
  const full = Object.assign(new Error('no space left'), { code: 'ENOSPC' });
  throw backupFolderError(full, 'Writing to the backup folder', folder, 'write');
}

/** Makes a rename or a deletion in a folder durable. Systems that can't sync a folder don't need it. */
export async function syncFolder(folder: string): Promise<void> {
  let handle: FileHandle | undefined;
  try {
    handle = await open(folder, 'r');
    await handle.sync();
  } catch (error) {
    const code = errnoOf(error);
    const harmless = ['EISDIR', 'EINVAL', 'EPERM', 'EACCES', 'ENOTSUP', 'EBADF', 'ENOSYS'];
    if (code === undefined || !harmless.includes(code)) throw error;
  } finally {
    await handle?.close().catch(() => undefined);
  }
}

/** Renames a file, then syncs its folder. */
export async function renameSynced(from: string, to: string): Promise<void> {
  await rename(from, to);
  await syncFolder(dirname(to));
}

/** As `mapConcurrently`, but it throws at once, because a call to a disconnected share may never end. */
export async function mapLimited<T, R>(
  items: readonly T[],
  limit: number,
  work: (item: T) => Promise<R>,
): Promise<R[]> {
  const results = new Array<R>(items.length);
  let next = 0;
  const run = async () => {
    for (let i = next++; i < items.length; i = next++) results[i] = await work(items[i] as T);
  };
  await Promise.all(Array.from({ length: Math.min(limit, items.length) }, run));
  return results;
}
