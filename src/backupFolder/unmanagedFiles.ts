import type { Stats } from 'node:fs';
import { lstat } from 'node:fs/promises';
import { basename, dirname, join, relative, sep } from 'node:path';
import { defined } from '../core/util/defined';
import { succeeds } from '../core/util/catchErrors';
import { manifestSchema } from '../core/model/manifest';
import type { BackupFile, Manifest } from '../core/model/model';
import { backupFolderError, backupFolderErrors } from '../host/fs/errors';
import { restrictPermissions, mapLimited, renameSynced, type StepHook } from '../host/fs/files';
import { lockedSince } from './clusterLock';
import { backupFileOf, type ManifestReader, readManifestOfFile } from './manifestReader';
import { backupFolderProblem, type BackupFolderProblem, replaceManifest } from './manifestFile';
import { withManifestLock, ownerFileState } from '../host/locks/ownerFile';
import {
  backupPath,
  assertValidClusterName,
  DELETING_SUFFIX,
  hasEnding,
  isGeneratedName,
  isPlainName,
  MANIFEST_SUFFIX,
  UPDATING_SUFFIX,
} from './names';
import { listClusterFolders, isOverwritten, readFolder } from './scan';
import { makeClusterFolder } from './writer';

export interface UnmanagedFile {
  path: string;
  bytes: number;
  cluster: string | undefined;
  /** The file's manifest from before it was overwritten. */
  previous?: Manifest;
}

export interface UnmanagedFileOptions {
  endings: readonly string[];
  /** How long a file must be unchanged. */
  settleMs: number;
  staleMs: number;
}

/**
 * Finds backup files in the root and the cluster folders that have no manifest or an outdated one, and are not being
 * written.
 */
export async function findUnmanagedFiles(
  root: string,
  options: UnmanagedFileOptions,
  reader: ManifestReader,
): Promise<UnmanagedFile[]> {
  const clusters = await listClusterFolders(root);
  const found = await mapLimited([undefined, ...clusters], 4, (cluster) =>
    findUnmanagedInFolder(root, cluster, options, reader),
  );
  return found.flat().flatMap(({ isChanging, ...file }) => (isChanging ? [] : file));
}

/** See `BackupFolder.waitingFiles`. */
export async function findWaitingFiles(
  root: string,
  cluster: string,
  options: UnmanagedFileOptions & { isBackup: (path: string) => Promise<boolean> },
  reader: ManifestReader,
): Promise<BackupFolderProblem[]> {
  const found = await Promise.all(
    [undefined, cluster].map((one) => findUnmanagedInFolder(root, one, options, reader)),
  );
  const waiting: BackupFolderProblem[] = [];
  for (const file of found.flat()) {
    const { path, isChanging, previous } = file;
    // A new backup gets its manifest a moment after its name.
    if (isChanging && isGeneratedName(basename(path))) {
      const isLocked = (await lockedSince(dirname(path), options.staleMs)) !== undefined;
      if (isLocked || (await succeeds(lstat(path + MANIFEST_SUFFIX)))) continue;
    }
    if (previous === undefined && !(await options.isBackup(path).catch(() => true))) continue;
    waiting.push(backupFolderProblem(path, notImportedError(file, cluster)));
  }
  return waiting;
}

function notImportedError({ path, cluster: folder, isChanging }: Candidate, cluster: string) {
  const message = `${path} is not imported yet`;
  if (isChanging) {
    return backupFolderErrors.notImported({
      message: `${message}, because it may still be being written.`,
      next: 'Try again in a few seconds.',
    });
  }
  if (folder !== undefined) return backupFolderErrors.notImported({ message: `${message}.` });
  return backupFolderErrors.notImported({
    message: `${message}, and is not in the folder of a cluster.`,
    next: `If it is a backup of "${cluster}", move it into ${join(dirname(path), cluster)}.`,
  });
}

type Candidate = UnmanagedFile & { isChanging: boolean };

async function findUnmanagedInFolder(
  root: string,
  cluster: string | undefined,
  { endings, settleMs, staleMs }: UnmanagedFileOptions,
  reader: ManifestReader,
): Promise<Candidate[]> {
  const folder = cluster === undefined ? root : join(root, cluster);
  const entries = await readFolder(folder);
  const names = new Set(entries.map((entry) => entry.name));
  const candidates = entries
    .filter((entry) => entry.isFile())
    .filter(
      ({ name }) =>
        isPlainName(name) &&
        hasEnding(name, endings) &&
        !(names.has(name + MANIFEST_SUFFIX) && (cluster === undefined || isGeneratedName(name))) &&
        !names.has(name + DELETING_SUFFIX),
    );
  if (candidates.length === 0) return [];
  const since = cluster === undefined ? undefined : await lockedSince(folder, staleMs);
  const unmanaged: Candidate[] = [];
  for (const entry of candidates) {
    const path = join(folder, entry.name);
    let previous: Manifest | undefined;
    if (cluster !== undefined && names.has(entry.name + MANIFEST_SUFFIX)) {
      previous = await readOutdatedManifest(root, cluster, entry.name, reader);
      if (previous === undefined) continue;
    }
    const stat = await lstat(path).catch(() => undefined);
    if (stat?.isFile() !== true) continue;
    const isChanging =
      !isSettled(stat, settleMs, since) ||
      (names.has(entry.name + UPDATING_SUFFIX) &&
        (await ownerFileState(path + UPDATING_SUFFIX)) === 'alive');
    unmanaged.push({ path, bytes: stat.size, cluster, isChanging, ...defined({ previous }) });
  }
  return unmanaged;
}

/** Returns the outdated manifest of an overwritten file, or undefined if the file still matches it. */
async function readOutdatedManifest(
  root: string,
  cluster: string,
  file: string,
  reader: ManifestReader,
): Promise<Manifest | undefined> {
  const reading = await reader.read(root, cluster, file + MANIFEST_SUFFIX);
  const stat = await lstat(join(root, cluster, file)).catch(() => undefined);
  if (reading === undefined || 'error' in reading || stat === undefined) return undefined;
  return isOverwritten(reading.manifest, stat) ? reading.manifest : undefined;
}

/**
 * Uses ctime too, because a copying program can set mtime back but not ctime. A file that changed after a living
 * process took the lock belongs to that process.
 */
function isSettled(stat: Stats, settleMs: number, lockTime: number | undefined): boolean {
  const changed = Math.max(stat.ctimeMs, stat.mtimeMs);
  if (lockTime !== undefined && changed >= lockTime) return false;
  return Date.now() - changed >= settleMs || changed - Date.now() > settleMs;
}

/**
 * Imports an unmanaged file: moves it into its cluster's folder if necessary, and writes its manifest. If this is
 * interrupted, the file stays unmanaged.
 *
 * @param previousId the ID of the backup that the file was before, whose manifest is replaced
 * @throws `vault.outside` if it is not a regular file of this backup folder, `vault.exists` if it already has a
 * manifest
 */
export async function importUnmanagedFile(
  root: string,
  path: string,
  manifest: Omit<Manifest, 'file'>,
  step: StepHook,
  previousId?: string,
): Promise<BackupFile> {
  assertValidClusterName(manifest.cluster);
  const file = basename(path);
  const target = backupPath(root, { cluster: manifest.cluster, file });
  const parsed = manifestSchema.safeParse({ ...manifest, file });
  if (!parsed.success) {
    const message = `The manifest for ${path} is not valid: ${parsed.error.message}`;
    throw backupFolderErrors.badRequest({ message });
  }
  try {
    await assertFileInBackupFolder(root, path);
    await step('adopt:move');
    await makeClusterFolder(dirname(target));
    await withManifestLock(target, async () => {
      await assertAbsent(target + MANIFEST_SUFFIX, previousId);
      if (path !== target) {
        await assertAbsent(target);
        await renameSynced(path, target);
      }
      // A share may not support modes. The parent folder is still private.
      await restrictPermissions(target).catch(() => undefined);
      await step('adopt:manifest');
      await replaceManifest(target, { ...manifest, file }, step);
      await step('adopt:done');
    });
  } catch (error) {
    throw backupFolderError(error, 'Importing the file', path, 'write');
  }
  return { manifest: parsed.data, path: target, state: 'present' };
}

async function assertFileInBackupFolder(root: string, path: string): Promise<void> {
  const parts = relative(root, path).split(sep);
  const inside = parts.length <= 2 && parts.every((part) => isPlainName(part));
  const folder = await lstat(dirname(path));
  const isFile = (await lstat(path)).isFile();
  if (inside && isFile && (parts.length === 1 || folder.isDirectory())) return;
  throw backupFolderErrors.outside({
    message: `${path} is not a regular file in the backup folder ${root}.`,
  });
}

/** @param previousId the ID of a manifest that is allowed to exist */
async function assertAbsent(path: string, previousId?: string): Promise<void> {
  if (!(await succeeds(lstat(path)))) return;
  if (previousId !== undefined && (await readManifestOfFile(backupFileOf(path)))?.id === previousId)
    return;
  throw backupFolderErrors.exists({ message: `${path} already exists.` });
}
