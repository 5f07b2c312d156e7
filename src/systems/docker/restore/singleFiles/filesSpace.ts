import type { RawName } from '../../../../core/util/fileName';
import { throwIfCancelled } from '../../../../core/errors';
import type { Space, Unknown } from '../../../../core/ports';
import { isActiveChange } from '../../../../core/model/restoreChoices';
import { inBlocks, unknownBecause } from '../../../../restic/read/inPlace/helperFiles';
import type { NodeEngine } from '../../cluster/engines';
import type { Store } from '../../data/folders/write/deleteEntries';
import type { SparseWriters } from '../../data/sparse/sparseWriters';
import type { Disks } from '../space/disks';
import type { PlannedFiles } from './filesPlace';
import type { LiveFiles } from './liveFiles';
import { fileId, type SavedFiles } from './savedFiles';

interface ChosenFiles {
  /** The ID of the volume or mounted folder. */
  id: string;
  /** Its content's, in the archive. */
  folder: string;
  on: NodeEngine;
  store: Store;
  saved: SavedFiles;
  live: LiveFiles;
}

/** Prepares the writing of sparse files, and returns the space for all files that are written. */
export async function measureFiles(
  { changes, stopping }: PlannedFiles,
  { id, folder, on, store, saved, live }: ChosenFiles,
  { disks, sparse, signal }: { disks: Disks; sparse: SparseWriters; signal: AbortSignal },
): Promise<Space | Unknown> {
  const active = new Map(changes.filter(isActiveChange).map((change) => [change.id, change]));
  const origins = new Set<RawName>();
  const written = [...saved.files].flatMap(([path, entry]) => {
    const change = active.get(fileId(id, path, entry.type === 'directory'));
    if (change === undefined) return [];
    const origin = entry.type === 'hardlink' ? entry.link : path;
    // Only the first name of a file needs space.
    const state = origins.has(origin)
      ? undefined
      : (saved.files.get(origin) ?? saved.origins.get(origin));
    origins.add(origin);
    return { path, size: state?.size ?? 0, savedBytes: state?.savedBytes };
  });
  const sizes = written.flatMap(({ size, savedBytes }) => (savedBytes === undefined ? [] : size));
  const keepsHoles = await sparse.prepare(on, folder, new Set(sizes));
  const disk = await disks.diskOf(on, store);
  if ('because' in disk) return disk;

  /** The engine deletes each file before it writes it. */
  const spaceWith = (freed: ReadonlyMap<RawName, number>): Space => {
    let now = 0;
    let growth = 0;
    for (const { path, size, savedBytes = 0 } of written) {
      now += inBlocks(size) - (keepsHoles ? savedBytes : 0) - inBlocks(freed.get(path) ?? 0);
      growth = Math.max(growth, now);
    }
    return { ...disk, growth };
  };
  const rough = spaceWith(new Map());
  // A file that a program has open keeps its space.
  if (stopping === undefined || rough.growth <= disk.free) return rough;
  const existing = new Map(
    written.flatMap(({ path }) => {
      const file = live.files.get(path);
      return file ? [[path, file.size] as const] : [];
    }),
  );
  try {
    return spaceWith(await disks.freedByEach(on, store, existing));
  } catch (error) {
    throwIfCancelled(signal);
    return unknownBecause(error);
  }
}
