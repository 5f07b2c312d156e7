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
  /** What the file was before it was written over. */
  former?: Manifest;
}

export interface StrayOptions {
  endings: readonly string[];
  /** A file must have been left alone for this long (ms). */
  settleMs: number;
  staleMs: number;
}

/**
 * Files of backups that have no manifest, or that of what they were before, and that nobody is writing: in the root and
 * its clusters.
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

/** What a file was that was written over since; undefined for one that is what its manifest says. */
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
 * The time of the last change to the file or its name cannot be set back by a copying program, as the
 * time of its content can; what changed since a living holder took the lock is the holder's to finish.
 */
async function isLeftAlone(path: string, settleMs: number, lockedSince: number | undefined) {
  const stat = await lstat(path).catch(() => undefined);
  if (!stat?.isFile()) return false;
  const changed = Math.max(stat.ctimeMs, stat.mtimeMs);
  if (lockedSince !== undefined && changed >= lockedSince) return false;
  return Date.now() - changed >= settleMs || changed - Date.now() > settleMs;
}

/**
 * Makes a stray a backup: moves it into its cluster's folder where it is not there, and writes its
 * manifest. Cut off in between, it is a stray again.
 *
 * @param former id of the backup that the file was before: its manifest is replaced
 * @throws `vault.outside` for what is not a plain file of this vault, `vault.exists` when there is a
 *   manifest already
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
      // A share may not know modes; the folder above is closed all the same.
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

/** @param former id of the manifest that may be there */
async function refuseIfThere(path: string, former?: string): Promise<void> {
  if (!(await succeeds(lstat(path)))) return;
  if (former !== undefined && (await manifestBeside(fileOf(path)))?.id === former) return;
  throw vaultErrors.exists({ message: `${path} already exists.` });
}
