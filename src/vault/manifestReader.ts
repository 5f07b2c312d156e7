import type { Stats } from 'node:fs';
import { lstat } from 'node:fs/promises';
import { basename, dirname, join, resolve } from 'node:path';
import type { Manifest } from '../core/model';
import { errnoOf, vaultError, vaultErrors } from './errors';
import { readSmall } from './files';
import { lookThrough } from './folderThread';
import type { FileFacts } from './folderThread';
import { parseManifest, problem } from './manifestFile';
import type { StoredManifest, VaultProblem } from './manifestFile';
import { MANIFEST } from './names';

/** A cached manifest. It is frozen, and lacks the raw JSON that only an update needs. */
export interface KnownManifest {
  manifest: Manifest;
  /** `manifest.created` as a number, to sort by. */
  time: number;
}

interface CachedReading {
  facts: FileFacts;
  reading: KnownManifest | VaultProblem;
}

/** The cache of one vault. */
interface KnownFolder {
  /** By cluster, then by the manifest's file name. */
  clusters: Map<string, Map<string, CachedReading>>;
  /** By the backup's id. */
  ids: Map<string, Manifest>;
}

/** A manifest is about a page of text, so a larger file is not one. */
const MAX_BYTES = 1 << 20;

/** Reads manifests, and caches each until its file changes. All vaults of a process share one reader. */
export class ManifestReader {
  private readonly roots = new Map<string, KnownFolder>();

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
  ): Promise<KnownManifest | VaultProblem | undefined> {
    const path = join(root, cluster, name);
    const { known, ids } = this.of(root, cluster);
    const cached = known.get(name);
    try {
      if (cached !== undefined || !isFile) {
        const stat = await lstat(path);
        if (cached !== undefined && isSame(cached.facts, stat)) return cached.reading;
        refuseOther(path, stat);
      }
      const { stat, text } = await readSmall(path, (seen) => refuseOther(path, seen));
      return this.take(root, cluster, name, stat, text);
    } catch (error) {
      forget(ids, cached);
      known.delete(name);
      if (errnoOf(error) === 'ENOENT') return undefined;
      return problem(path, vaultError(error, 'Reading the manifest', path, 'read'));
    }
  }

  /**
   * Reads many manifests at once. Each was a regular file when the folder was listed.
   *
   * @param onManifest receives each manifest and its backup file's stats, or undefined if that is not a regular file
   * @returns the names that were read; the others have to be read one by one
   */
  async readMany(
    root: string,
    cluster: string,
    names: readonly string[],
    take: (reading: KnownManifest | VaultProblem, file: FileFacts | undefined) => void,
  ): Promise<ReadonlySet<string>> {
    const { known } = this.of(root, cluster);
    const done = new Set<string>();
    if (names.length === 0) return done;
    const asked = {
      folder: join(root, cluster),
      names,
      known: names.map((name) => known.get(name)?.facts),
      ending: MANIFEST,
      most: MAX_BYTES,
    };
    await lookThrough(asked, (seen) => {
      for (const { at, facts, text, file } of seen) {
        const name = names[at] ?? '';
        const reading =
          text === undefined
            ? known.get(name)?.reading
            : this.take(root, cluster, name, facts, text);
        if (reading === undefined) continue;
        done.add(name);
        take(reading, file);
      }
    });
    return done;
  }

  /** Reads a manifest with all its fields, bypassing the cache, for an update. */
  async readWhole(
    root: string,
    cluster: string,
    name: string,
  ): Promise<StoredManifest | VaultProblem | undefined> {
    const path = join(root, cluster, name);
    try {
      refuseOther(path, await lstat(path));
      const { text } = await readSmall(path, (seen) => refuseOther(path, seen));
      return parseManifest(path, text, cluster, fileOf(name));
    } catch (error) {
      if (errnoOf(error) === 'ENOENT') return undefined;
      return problem(path, vaultError(error, 'Reading the manifest', path, 'read'));
    }
  }

  /** Returns the cluster and the file name at which a backup's manifest was last read. */
  placeOf(root: string, id: string): { cluster: string; name: string } | undefined {
    const manifest = this.roots.get(root)?.ids.get(id);
    return manifest && { cluster: manifest.cluster, name: manifest.file + MANIFEST };
  }

  /** Drops the cached manifests that are no longer in a cluster's folder. */
  keepOnly(root: string, cluster: string, names: readonly string[]): void {
    const { known, ids } = this.of(root, cluster);
    if (known.size <= names.length) return;
    const present = new Set(names);
    for (const [name, cached] of known) {
      if (present.has(name)) continue;
      forget(ids, cached);
      known.delete(name);
    }
  }

  private take(root: string, cluster: string, name: string, facts: FileFacts, text: string) {
    const { known, ids } = this.of(root, cluster);
    const { size, mtimeMs, ctimeMs, ino } = facts;
    const reading = shared(parseManifest(join(root, cluster, name), text, cluster, fileOf(name)));
    forget(ids, known.get(name));
    known.set(name, { facts: { size, mtimeMs, ctimeMs, ino }, reading });
    if ('manifest' in reading) ids.set(reading.manifest.id, reading.manifest);
    return reading;
  }

  private of(root: string, cluster: string) {
    let folder = this.roots.get(root);
    if (folder === undefined) {
      folder = { clusters: new Map(), ids: new Map() };
      this.roots.set(root, folder);
    }
    let known = folder.clusters.get(cluster);
    if (known === undefined) {
      known = new Map();
      folder.clusters.set(cluster, known);
    }
    return { known, ids: folder.ids };
  }
}

function forget(ids: Map<string, Manifest>, cached: CachedReading | undefined): void {
  if (cached === undefined || !('manifest' in cached.reading)) return;
  const { manifest } = cached.reading;
  if (ids.get(manifest.id) === manifest) ids.delete(manifest.id);
}

/** Freezes a manifest, because all callers share it. Copying so many for each caller would cost too much. */
function shared(reading: StoredManifest | VaultProblem): KnownManifest | VaultProblem {
  if ('error' in reading) return reading;
  const { manifest } = reading;
  return { manifest: frozen(manifest), time: Date.parse(manifest.created) };
}

function frozen<T>(value: T): T {
  if (typeof value !== 'object' || value === null) return value;
  for (const member of Object.values(value)) frozen(member);
  return Object.freeze(value);
}

/** Returns the name of the file that a manifest belongs to. */
export function fileOf(name: string): string {
  return name.slice(0, -MANIFEST.length);
}

function isSame(a: FileFacts, b: FileFacts): boolean {
  return a.mtimeMs === b.mtimeMs && a.ctimeMs === b.ctimeMs && a.size === b.size && a.ino === b.ino;
}

/** Rejects anything but a small regular file. Opening a pipe without a writer would block forever. */
function refuseOther(path: string, stat: Stats): void {
  if (stat.isFile() && stat.size <= MAX_BYTES) return;
  if (stat.isSymbolicLink()) {
    const message = `The manifest ${path} is a link. Links are not allowed in a vault.`;
    throw vaultErrors.outside({ message });
  }
  const why = stat.isFile() ? `is ${stat.size} bytes long` : 'is not a file';
  throw vaultErrors.damagedManifest({ message: `The manifest ${path} ${why}.` });
}

/**
 * Reads the manifest of a file at `<vault>/<cluster>/<file>`. Returns undefined if there is no valid manifest for that
 * file.
 */
export async function manifestBeside(path: string): Promise<Manifest | undefined> {
  const folder = dirname(resolve(path));
  const reader = new ManifestReader();
  const name = basename(path) + MANIFEST;
  const reading = await reader.read(dirname(folder), basename(folder), name);
  return reading !== undefined && 'manifest' in reading ? reading.manifest : undefined;
}
