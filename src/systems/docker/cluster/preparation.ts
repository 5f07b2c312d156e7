import type { HelperMount } from '../helperContainers/helperMounts';

/** An entry of a content, as the engine would write it. */
export interface ListedEntry {
  isFolder: boolean;
  /** 0 for the further names of a file. */
  size: number;
  isHardLink?: boolean;
}

/** By relative names, with one character for each byte. */
export type Listing = ReadonlyMap<string, ListedEntry>;

/** What a restore finds out before any program stops, and relies on while it writes. */
export class Preparation {
  /** By engine and repository: what a helper mounts to read it. Undefined if restic can't restore on that node. */
  readonly routes = new Map<string, Promise<HelperMount[] | undefined>>();
  /** The contents that replace folders through the engine, by their folders in the archive. */
  readonly listings = new Map<string, Listing>();
  /** By engine: why no helper can write sparse files, or undefined if one can. */
  readonly sparseProblems = new Map<string, Promise<string | undefined>>();
  /** As `SparseFiles.sizes`, by the folders of the contents whose holes are kept. */
  readonly sparseSizes = new Map<string, ReadonlySet<number>>();
}
