import { copyFile, link, lstat, mkdir, utimes } from 'node:fs/promises';
import { join } from 'node:path';
import type { BackupFile } from '../../core/model/model';
import type { Log } from '../../core/ports';
import { errnoOf } from '../../host/fs/errors';
import { FOLDER_MODE } from '../../host/fs/files';
import { type LocalBackupFolder, openBackupFolder } from '../../backupFolder/backupFolder';
import { PARTIAL_SUFFIX } from '../../backupFolder/names';
import { rename } from '../../host/fs/retryingFs';

/**
 * Moves backups with their manifests into a backup folder that may have others of their clusters. Each backup is
 * complete in at least one backup folder at all times, and several processes may do this at once.
 *
 * @param from the backup folder of a release without incremental backups
 */
export async function mergeBackups(
  from: string,
  backupFolder: LocalBackupFolder,
  log: Log,
): Promise<void> {
  const to = backupFolder.location;
  const old = openBackupFolder({ folder: from, clock: { now: () => new Date() } });
  const backups = (await old.list()).filter(({ state }) => state === 'present');
  for (const { error } of old.problems()) {
    log.warn(`A backup could not be moved to ${to}. ${error.message} ${error.next}`);
  }
  if (backups.length === 0) return;
  await moveFiles(backups, old, backupFolder);
  log.info(`Moved the backups in ${from} to ${to}.`);
}

async function moveFiles(
  backups: readonly BackupFile[],
  old: LocalBackupFolder,
  backupFolder: LocalBackupFolder,
): Promise<void> {
  const existingIds = new Set((await backupFolder.list()).map(({ manifest }) => manifest.id));
  for (const backup of backups) {
    const { id } = backup.manifest;
    try {
      // An update of a snap copies its data: each revision may contain the same backup.
      if (!existingIds.has(id)) await addToBackupFolder(backup, backupFolder);
      await old.remove(id);
    } catch (error) {
      // Another process has already moved this backup, or is moving it.
      if (!['ENOENT', 'core.unknownBackup', 'vault.busy'].includes(errnoOf(error) ?? ''))
        throw error;
    }
  }
}

/**
 * Adds a backup to another backup folder. If this is interrupted, the backup is still complete in the old backup
 * folder.
 */
async function addToBackupFolder(
  { manifest, path }: BackupFile,
  backupFolder: LocalBackupFolder,
): Promise<void> {
  const { file, ...rest } = manifest;
  const folder = join(backupFolder.location, manifest.cluster);
  await mkdir(folder, { recursive: true, mode: FOLDER_MODE });
  let target = join(folder, file);
  if (!(await linkOrCopy(path, target))) {
    // Imported files keep their original names, so two may have the same name.
    target = join(folder, `${manifest.id.slice(-6).toLowerCase()}-${file}`);
    await linkOrCopy(path, target);
  }
  await backupFolder.importFile(target, rest).catch((error: unknown) => {
    // An interrupted run or another process has already added the file.
    if (errnoOf(error) !== 'vault.exists') throw error;
  });
}

/** @returns false if another file has that name */
async function linkOrCopy(from: string, to: string): Promise<boolean> {
  try {
    await link(from, to);
  } catch (error) {
    const { atime, dev, ino, mtime } = await lstat(from);
    if (errnoOf(error) === 'EEXIST') {
      const existing = await lstat(to);
      return existing.ino === ino && existing.dev === dev;
    }
    // Another disk, or one without hard links.
    const partial = `${to}.${process.pid}${PARTIAL_SUFFIX}`;
    await copyFile(from, partial);
    await utimes(partial, atime, mtime);
    await rename(partial, to);
  }
  return true;
}
