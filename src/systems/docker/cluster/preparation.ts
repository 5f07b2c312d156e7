import type { RawName } from '../../../core/util/fileName';
import type { ComparedPlace } from '../../../core/ports';
import type { HelperMount } from '../helperContainers/helperMounts';
import type { SharedShell } from '../helperContainers/sharedShell';

/** An entry of a content, as the engine would write it. */
export interface ListedEntry {
  isFolder: boolean;
  /** 0 for the further names of a file. */
  size: number;
  isHardLink?: boolean;
}

/** By relative names. */
export type Listing = ReadonlyMap<RawName, ListedEntry>;

/** What turns a volume into its backup. */
export interface VolumeDelta {
  /** The entries of the backup to write. */
  written: Set<RawName>;
  /** What is deleted before that: the outermost newer entries, and the files that shrink. */
  deleted: RawName[];
}

/** Compares a volume with the content that it will get, while the safety backup reads it. */
export interface VolumeComparison {
  readonly contentId: string;
  /** From the last read, if that was complete. Undefined if the volume has to be written as a whole. */
  readonly delta: VolumeDelta | undefined;
  /** Passes on the engine's tar of the whole volume, whose programs must be stopped. */
  observe(tar: AsyncIterable<Buffer>): AsyncIterable<Buffer>;
}

/** How restic reads a repository on a node. */
export interface ResticRoute {
  /** The repository's folder, if the node sees it. */
  mounts: readonly HelperMount[];
  /** Otherwise the data passes through this process. */
  isDirect: boolean;
  /** The helper that has found the route. */
  shared: SharedShell;
}

/** Identifies a volume or a folder of an engine. */
export function storeKey(
  engine: { where: string },
  store: { volume: string } | { folder: string },
) {
  return `${engine.where} ${'volume' in store ? store.volume : store.folder}`;
}

/** What a restore finds out before any program stops, and relies on while it writes. */
export class Preparation {
  /** By engine and repository. Undefined if restic can't restore on that node. */
  readonly routes = new Map<string, Promise<ResticRoute | undefined>>();
  /** By engine: the helper that will write its volumes, and that the safety backup can use before. */
  readonly writers = new Map<string, { shared: SharedShell; needsNetwork: boolean }>();
  /** The places that were compared with their snapshots, by `storeKey`. */
  readonly compared = new Map<string, ComparedPlace>();
  /** The patterns for what the restore keeps in the volumes that it refills, by `storeKey`. */
  readonly keptPaths = new Map<string, readonly string[]>();
  /** Of the volumes that a backup in one file refills, by `storeKey`. */
  readonly comparisons = new Map<string, VolumeComparison>();
  /** By engine: the helper that measures the space for new volumes, if this machine can't see that disk. */
  readonly diskHelpers = new Map<string, SharedShell>();
  /** The contents that replace folders, or volumes with paths to keep, through the engine, by their folders in the archive. */
  readonly listings = new Map<string, Listing>();
  /** By engine: why no helper can write sparse files, or undefined if one can. */
  readonly sparseProblems = new Map<string, Promise<string | undefined>>();
  /** As `SparseFiles.sizes`, by the folders of the contents whose holes are kept. */
  readonly sparseSizes = new Map<string, ReadonlySet<number>>();

  /** Call it before a volume is written, which outdates its comparison. */
  takeDelta(key: string, contentId: string): VolumeDelta | undefined {
    const comparison = this.comparisons.get(key);
    this.comparisons.delete(key);
    return comparison?.contentId === contentId ? comparison.delta : undefined;
  }

  /** Removes the helpers that keep a volume from being deleted. */
  async release(engine: string, volume: string): Promise<void> {
    for (const [key, route] of this.routes) {
      const shared = key.startsWith(`${engine} `) ? (await route)?.shared : undefined;
      if (shared?.hasVolume(volume)) await shared.close();
    }
  }
}
