import { rmdir } from 'node:fs/promises';
import { join } from 'node:path';
import type { BackupFolder, BackupFolderLock } from '../core/ports';
import type { ClusterRename } from '../core/ports/folderRecords';
import { samePath } from '../core/util/paths';
import { addRename, readRenames } from './clusterRecords';
import { backupFolderError } from '../host/fs/errors';
import { makeFolder, syncFolder } from '../host/fs/files';
import { rename, rm } from '../host/fs/retryingFs';
import { hideFromGit } from './gitIgnore';
import { KNOWN_IDS_FOLDER } from './names';
import { lstatIfExists, readFolder } from './scan';

const LOCK_FILE = /^\.(verify\.|copy\.)?lock\b/;

/**
 * Moves all that a backup folder has of a cluster to its new name. After an interruption, another call does the rest.
 *
 * @param locations the addresses of the cluster's copies
 * @returns `taken` if the new name already had backups, which may be another cluster's; nothing is moved then
 * @throws `vault.locked` while the cluster is in use, and the errors of the backup folder
 */
export async function renameCluster(
  backupFolder: BackupFolder,
  renamed: ClusterRename,
  locations: readonly string[],
): Promise<'moved' | 'empty' | 'taken'> {
  const { from, to, at } = renamed;
  const root = backupFolder.location;
  const ids = join(root, KNOWN_IDS_FOLDER);
  if (!(await backupFolder.clusters()).includes(from)) return 'empty';
  // Only the letter case changes, on a file system that ignores it.
  const isSameFolder = samePath(join(root, from), join(root, to));
  const move = async () => {
    const last = (await readRenames(root)).findLast((past) => past.from === to || past.to === to);
    const hasBegun = last?.from === from;
    const older = (await backupFolder.list(to)).filter(
      ({ manifest }) => Date.parse(manifest.finished) < Date.parse(at),
    );
    if (!hasBegun && older.length > 0 && (await backupFolder.list(from)).length > 0) return false;
    if (!hasBegun) await addRename(root, renamed);
    for (const parent of [ids, root]) await moveEntries(join(parent, from), join(parent, to));
    await hideFromGit(root, to);
    return true;
  };
  const isMoved = await whileUnused(backupFolder, from, 'rename', locations, async () => {
    if (isSameFolder) return true;
    const lock = await backupFolder.lock(to, 'rename');
    return move().finally(() => lock.release());
  }).catch((error: unknown) => {
    throw backupFolderError(error, 'Renaming the cluster', join(root, from), 'write');
  });
  if (!isMoved) return 'taken';
  if (isSameFolder) await rename(join(root, from), join(root, to));
  else await rmdir(join(root, from)).catch(() => undefined);
  return 'moved';
}

/** Runs `work` while nothing else writes, verifies or copies a cluster's backups. @throws `vault.locked` */
export async function whileUnused<T>(
  backupFolder: BackupFolder,
  cluster: string,
  purpose: string,
  locations: readonly string[],
  work: () => Promise<T>,
): Promise<T> {
  const locks: BackupFolderLock[] = [];
  try {
    locks.push(await backupFolder.lock(cluster, purpose));
    locks.push(await backupFolder.lock(cluster, purpose, 'check'));
    for (const to of locations) locks.push(await backupFolder.lock(cluster, purpose, 'copy', to));
    return await work();
  } finally {
    for (const lock of locks) await lock.release();
  }
}

/** Lists a folder without its locks. The data of incremental backups comes first, and each file before its manifest. */
export async function entriesToMove(folder: string) {
  return (await readFolder(folder))
    .filter(({ name }) => !LOCK_FILE.test(name))
    .sort(
      (a, b) => Number(b.isDirectory()) - Number(a.isDirectory()) || (a.name < b.name ? -1 : 1),
    );
}

/** No backup is replaced. */
async function moveEntries(from: string, to: string): Promise<void> {
  const entries = await entriesToMove(from);
  if (entries.length === 0) return;
  await makeFolder(to);
  for (const entry of entries) {
    const [source, target] = [join(from, entry.name), join(to, entry.name)];
    const existing = await lstatIfExists(target);
    if (existing === undefined) await rename(source, target);
    else if (existing.isDirectory() && entry.isDirectory()) await moveEntries(source, target);
    // A hidden file is a record or a cache, and the one under the new name is newer.
    else if (entry.isFile() && entry.name.startsWith('.')) await rm(source, { force: true });
  }
  await syncFolder(to);
  await rmdir(from).catch(() => undefined);
}
