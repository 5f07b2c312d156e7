import { copyFile, link, lstat, mkdir, utimes } from 'node:fs/promises';
import { join } from 'node:path';
import type { Backup } from '../core/model';
import type { Log } from '../core/ports';
import { errnoOf } from '../vault/errors';
import { FOLDER_MODE } from '../vault/fs/files';
import { openFolderVault } from '../vault/folderVault';
import type { FolderVault } from '../vault/folderVault';
import { PARTIAL_SUFFIX } from '../vault/names';
import { rename } from '../vault/fs/retryingFs';

/**
 * Moves backups with their manifests to another vault. Each backup is complete in at least one vault at all times, and
 * several processes may do this at once.
 *
 * @param from the old vault's folder
 * @param cluster moves only this cluster's backups
 */
export async function moveBackups(
  from: string,
  vault: FolderVault,
  log: Log,
  cluster?: string,
): Promise<void> {
  const to = vault.location;
  const old = openFolderVault({ folder: from, clock: { now: () => new Date() } });
  const backups = (await old.list(cluster)).filter(({ state }) => state === 'present');
  for (const { error } of old.problems()) {
    log.warn(`A backup could not be moved to ${to}. ${error.message} ${error.next}`);
  }
  if (backups.length === 0) return;
  const existingIds = new Set((await vault.list()).map(({ manifest }) => manifest.id));
  for (const backup of backups) {
    const { id } = backup.manifest;
    try {
      // An update of a snap copies its data: each revision may contain the same backup.
      if (!existingIds.has(id)) await addToVault(backup, vault);
      await old.remove(id);
    } catch (error) {
      // Another process has already moved this backup, or is moving it.
      if (!['ENOENT', 'core.unknownBackup', 'vault.busy'].includes(errnoOf(error) ?? ''))
        throw error;
    }
  }
  log.info(`Moved the backups in ${from} to ${to}.`);
}

/** Adds a backup to another vault. If this is interrupted, the backup is still complete in the old vault. */
async function addToVault({ manifest, path }: Backup, vault: FolderVault): Promise<void> {
  const { file, ...rest } = manifest;
  const folder = join(vault.location, manifest.cluster);
  await mkdir(folder, { recursive: true, mode: FOLDER_MODE });
  let target = join(folder, file);
  if (!(await linkOrCopy(path, target))) {
    // Imported files keep their original names, so two may have the same name.
    target = join(folder, `${manifest.id.slice(-6).toLowerCase()}-${file}`);
    await linkOrCopy(path, target);
  }
  await vault.importFile(target, rest).catch((error: unknown) => {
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
