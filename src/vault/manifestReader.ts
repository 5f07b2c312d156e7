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

/** A manifest as it is kept in memory: without what only a change of it needs, and never changed itself. */
export interface KnownManifest {
  manifest: Manifest;
  /** `manifest.created` as a number, to sort by. */
  time: number;
}

interface CachedReading {
  facts: FileFacts;
  reading: KnownManifest | VaultProblem;
}

/** What is known of a vault's folder. */
interface KnownFolder {
  /** By cluster, then by the manifest's file name. */
  clusters: Map<string, Map<string, CachedReading>>;
  /** By the backup's id. */
  ids: Map<string, Manifest>;
}

/** A manifest is a page of text; what is larger is none. */
const MAX_BYTES = 1 << 20;

/** Reads manifests, each once as long as it does not change. One for all vaults of the process. */
export class ManifestReader {
  private readonly roots = new Map<string, KnownFolder>();

  /**
   * Gives undefined when there is no such file (any more).
   *
   * @param isFile the folder was just seen to have a plain file of that name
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
   * Looks at many manifests at once, each a plain file when the folder was listed.
   *
   * @param take gets each, with what its file is: undefined where that is no plain one
   * @returns the names of these; all others have to be looked at one by one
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

  /** The manifest as the file has it now, with all its members, for a change of it. */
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

  /** Where the manifest of a backup lay when it was last read, by the names of cluster and file. */
  placeOf(root: string, id: string): { cluster: string; name: string } | undefined {
    const manifest = this.roots.get(root)?.ids.get(id);
    return manifest && { cluster: manifest.cluster, name: manifest.file + MANIFEST };
  }

  /** Forgets what is no longer in a cluster's folder. */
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

  /** Keeps what was read. */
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

/** All callers get the same objects, which would be too many to copy for each: nobody can change them. */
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

/** The name of the file that a manifest is about. */
export function fileOf(name: string): string {
  return name.slice(0, -MANIFEST.length);
}

function isSame(a: FileFacts, b: FileFacts): boolean {
  return a.mtimeMs === b.mtimeMs && a.ctimeMs === b.ctimeMs && a.size === b.size && a.ino === b.ino;
}

/** A pipe that nobody writes to would keep who opens it for ever. */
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
 * The manifest of a file that lies in a folder as a vault has it, `<vault>/<cluster>/<file>`; undefined where none
 * lies beside it, or none that is sound and its own.
 */
export async function manifestBeside(path: string): Promise<Manifest | undefined> {
  const folder = dirname(resolve(path));
  const reader = new ManifestReader();
  const name = basename(path) + MANIFEST;
  const reading = await reader.read(dirname(folder), basename(folder), name);
  return reading !== undefined && 'manifest' in reading ? reading.manifest : undefined;
}
