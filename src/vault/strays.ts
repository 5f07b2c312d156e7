import { lstat } from 'node:fs/promises';
import { basename, dirname, join, relative, sep } from 'node:path';
import { defined } from '../core/defined';
import { succeeds } from '../core/failures';
import { manifestSchema } from '../core/manifest';
import type { Backup, Manifest } from '../core/model';
import { vaultError, vaultErrors } from './errors';
import { closeToOthers, mapLimited, renameSynced, type StepHook } from './files';
import { heldSince } from './lock';
import { fileOf, manifestBeside } from './manifestReader';
import { replaceManifest } from './manifestFile';
import type { ManifestReader } from './manifestReader';
import { changingManifest, markerState } from './marker';
import {
  backupPath,
  checkClusterName,
  DELETING,
  isOwnName,
  isPlainName,
  MANIFEST,
  UPDATING,
} from './names';
import { clusterFolders, isWrittenOver, readFolder } from './scan';
import { makeClusterFolder } from './writer';

export interface Stray {
  path: string;
  cluster: string | undefined;
  /** The file's manifest from before it was overwritten. */
  former?: Manifest;
}

export interface StrayOptions {
  endings: readonly string[];
  /** How long a file must be unchanged. */
  settleMs: number;
  staleMs: number;
}

/**
 * Finds backup files in the root and the cluster folders that have no manifest or an outdated one, and are not being
 * written.
 */
export async function findStrays(
  root: string,
  options: StrayOptions,
  reader: ManifestReader,
): Promise<Stray[]> {
  const clusters = await clusterFolders(root);
  const found = await mapLimited([undefined, ...clusters], 4, (cluster) =>
    straysOf(root, cluster, options, reader),
  );
  return found.flat();
}

async function straysOf(
  root: string,
  cluster: string | undefined,
  { endings, settleMs, staleMs }: StrayOptions,
  reader: ManifestReader,
): Promise<Stray[]> {
  const folder = cluster === undefined ? root : join(root, cluster);
  const entries = await readFolder(folder);
  const names = new Set(entries.map((entry) => entry.name));
  const candidates = entries.filter(
    ({ name }) =>
      isPlainName(name) &&
      endings.some((ending) => (ending === '' ? !name.includes('.') : name.endsWith(ending))) &&
      !(names.has(name + MANIFEST) && (cluster === undefined || isOwnName(name))) &&
      !names.has(name + DELETING),
  );
  if (candidates.length === 0) return [];
  const since = cluster === undefined ? undefined : await heldSince(folder, staleMs);
  const strays: Stray[] = [];
  for (const entry of candidates) {
    const path = join(folder, entry.name);
    let former: Manifest | undefined;
    if (cluster !== undefined && names.has(entry.name + MANIFEST)) {
      former = await formerOf(root, cluster, entry.name, reader);
      if (former === undefined) continue;
    }
    if (!entry.isFile() || !(await isLeftAlone(path, settleMs, since))) continue;
    if (names.has(entry.name + UPDATING) && (await markerState(path + UPDATING)) === 'alive') {
      continue;
    }
    strays.push({ path, cluster, ...defined({ former }) });
  }
  return strays;
}

/** Returns the outdated manifest of an overwritten file, or undefined if the file still matches it. */
async function formerOf(
  root: string,
  cluster: string,
  file: string,
  reader: ManifestReader,
): Promise<Manifest | undefined> {
  const reading = await reader.read(root, cluster, file + MANIFEST);
  const stat = await lstat(join(root, cluster, file)).catch(() => undefined);
  if (reading === undefined || 'error' in reading || stat === undefined) return undefined;
  return isWrittenOver(reading.manifest, stat) ? reading.manifest : undefined;
}

/**
 * Uses ctime too, because a copying program can set mtime back but not ctime. A file that changed after a living
 * process took the lock belongs to that process.
 */
async function isLeftAlone(path: string, settleMs: number, lockedSince: number | undefined) {
  const stat = await lstat(path).catch(() => undefined);
  if (!stat?.isFile()) return false;
  const changed = Math.max(stat.ctimeMs, stat.mtimeMs);
  if (lockedSince !== undefined && changed >= lockedSince) return false;
  return Date.now() - changed >= settleMs || changed - Date.now() > settleMs;
}

/**
 * Imports an unmanaged file: moves it into its cluster's folder if necessary, and writes its manifest. If this is
 * interrupted, the file stays unmanaged.
 *
 * @param previousId the ID of the backup that the file was before, whose manifest is replaced
 * @throws `vault.outside` if it is not a regular file of this vault, `vault.exists` if it already has a manifest
 */
export async function adoptStray(
  root: string,
  path: string,
  manifest: Omit<Manifest, 'file'>,
  step: StepHook,
  former?: string,
): Promise<Backup> {
  checkClusterName(manifest.cluster);
  const file = basename(path);
  const target = backupPath(root, { cluster: manifest.cluster, file });
  const parsed = manifestSchema.safeParse({ ...manifest, file });
  if (!parsed.success) {
    const message = `The manifest for ${path} is not valid: ${parsed.error.message}`;
    throw vaultErrors.badRequest({ message });
  }
  try {
    await checkIsOurs(root, path);
    await step('adopt:move');
    await makeClusterFolder(dirname(target));
    await changingManifest(target, async () => {
      await refuseIfThere(target + MANIFEST, former);
      if (path !== target) {
        await refuseIfThere(target);
        await renameSynced(path, target);
      }
      // A share may not support modes. The parent folder is still private.
      await closeToOthers(target).catch(() => undefined);
      await step('adopt:manifest');
      await replaceManifest(target, { ...manifest, file }, step);
      await step('adopt:done');
    });
  } catch (error) {
    throw vaultError(error, 'Importing the file', path, 'write');
  }
  return { manifest: parsed.data, path: target, state: 'present' };
}

async function checkIsOurs(root: string, path: string): Promise<void> {
  const parts = relative(root, path).split(sep);
  const inside = parts.length <= 2 && parts.every((part) => isPlainName(part));
  const folder = await lstat(dirname(path));
  const isFile = (await lstat(path)).isFile();
  if (inside && isFile && (parts.length === 1 || folder.isDirectory())) return;
  throw vaultErrors.outside({ message: `${path} is not a regular file in the vault ${root}.` });
}

/** @param previousId the ID of a manifest that is allowed to exist */
async function refuseIfThere(path: string, former?: string): Promise<void> {
  if (!(await succeeds(lstat(path)))) return;
  if (former !== undefined && (await manifestBeside(fileOf(path)))?.id === former) return;
  throw vaultErrors.exists({ message: `${path} already exists.` });
}
