import type { Stats } from 'node:fs';
import { lstat } from 'node:fs/promises';
import { basename, dirname, join, resolve } from 'node:path';
import type { Manifest } from '../core/model/model';
import { errnoOf, backupFolderError, backupFolderErrors } from '../host/fs/errors';
import { readTextNoFollow } from '../host/fs/files';
import { KnownManifests, type CachedManifest } from './knownManifests';
import {
  backupFolderProblem,
  type BackupFolderProblem,
  parseManifest,
  type StoredManifest,
} from './manifestFile';
import { MANIFEST_SUFFIX } from './names';
import { BACKGROUND_CALLS } from './scanCalls';

/** The cache of one backup folder. */
interface BackupFolderCache {
  clusters: Map<string, KnownManifests>;
  /** By the backup's id. */
  ids: Map<string, Manifest>;
}

/** A manifest is about a page of text, so a larger file is not one. */
const MAX_MANIFEST_BYTES = 1 << 20;

/** Reads manifests, and caches each until its file changes. */
export class ManifestReader {
  private readonly roots = new Map<string, BackupFolderCache>();

  /**
   * Returns undefined if the file does not exist.
   *
   * @param isFile the folder's listing just showed a regular file with this name
   */
  async read(
    root: string,
    cluster: string,
    name: string,
    isFile = false,
    calls = BACKGROUND_CALLS,
  ): Promise<CachedManifest | BackupFolderProblem | undefined> {
    const path = join(root, cluster, name);
    const known = this.manifestsOf(root, cluster);
    try {
      if (known.has(name) || !isFile) {
        const stat = await calls.lstat(path);
        const cached = known.get(name, stat);
        if (cached !== undefined) return cached;
        assertManifestFile(path, stat);
      }
      const { stat, text } = await calls.readText(path, (seen) => assertManifestFile(path, seen));
      return known.add(name, stat, parseManifest(path, text, cluster, backupFileOf(name)));
    } catch (error) {
      known.forget(name);
      if (errnoOf(error) === 'ENOENT') return undefined;
      return backupFolderProblem(
        path,
        backupFolderError(error, 'Reading the manifest', path, 'read'),
      );
    }
  }

  /** Reads a manifest with all its fields, bypassing the cache, for an update. */
  async readForUpdate(
    root: string,
    cluster: string,
    name: string,
  ): Promise<StoredManifest | BackupFolderProblem | undefined> {
    const path = join(root, cluster, name);
    try {
      assertManifestFile(path, await lstat(path));
      const { text } = await readTextNoFollow(path, (seen) => assertManifestFile(path, seen));
      return parseManifest(path, text, cluster, backupFileOf(name));
    } catch (error) {
      if (errnoOf(error) === 'ENOENT') return undefined;
      return backupFolderProblem(
        path,
        backupFolderError(error, 'Reading the manifest', path, 'read'),
      );
    }
  }

  /** Returns the cluster and the file name at which a backup's manifest was last read. */
  lastLocationOf(root: string, id: string): { cluster: string; name: string } | undefined {
    const manifest = this.roots.get(root)?.ids.get(id);
    return manifest && { cluster: manifest.cluster, name: manifest.file + MANIFEST_SUFFIX };
  }

  manifestsOf(root: string, cluster: string): KnownManifests {
    let folder = this.roots.get(root);
    if (folder === undefined) {
      folder = { clusters: new Map(), ids: new Map() };
      this.roots.set(root, folder);
    }
    let known = folder.clusters.get(cluster);
    if (known === undefined) {
      known = new KnownManifests(folder.ids);
      folder.clusters.set(cluster, known);
    }
    return known;
  }
}

/** Backup folders are opened often and briefly, so those of a process share one reader. */
export const sharedReader = new ManifestReader();

/** Returns the name of the file that a manifest belongs to. */
export function backupFileOf(name: string): string {
  return name.slice(0, -MANIFEST_SUFFIX.length);
}

/** Rejects anything but a small regular file. Opening a pipe without a writer would block forever. */
function assertManifestFile(path: string, stat: Stats): void {
  if (stat.isFile() && stat.size <= MAX_MANIFEST_BYTES) return;
  if (stat.isSymbolicLink()) {
    const message = `The manifest ${path} is a link. Links are not allowed in a backup folder.`;
    throw backupFolderErrors.outside({ message });
  }
  const reason = stat.isFile() ? `is ${stat.size} bytes long` : 'is not a file';
  throw backupFolderErrors.damagedManifest({ message: `The manifest ${path} ${reason}.` });
}

/**
 * Reads the manifest of a file at `<backup folder>/<cluster>/<file>`. Returns undefined if there is no valid manifest
 * for that file.
 */
export async function readManifestOfFile(path: string): Promise<Manifest | undefined> {
  const folder = dirname(resolve(path));
  const reader = new ManifestReader();
  const name = basename(path) + MANIFEST_SUFFIX;
  const reading = await reader.read(dirname(folder), basename(folder), name);
  return reading !== undefined && 'manifest' in reading ? reading.manifest : undefined;
}
