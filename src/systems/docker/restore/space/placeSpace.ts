import { posix } from 'node:path';
import { type RawName, textToRaw } from '../../../../core/util/fileName';
import { throwIfCancelled } from '../../../../core/errors';
import { shortagesOf } from '../../../../core/operations/replace/shortages';
import type { PlanLine } from '../../../../core/model/plan';
import { blocker } from '../../../../core/model/planLines';
import type { Place, Space, Unknown } from '../../../../core/ports';
import {
  BLOCK_BYTES,
  inBlocks,
  mostGrowth,
  mostInodes,
  unknownBecause,
} from '../../../../restic/read/inPlace/helperFiles';
import type { NodeEngine } from '../../cluster/engines';
import type { LocalChange } from '../../compose/projects/stops';
import { linkKeyOf } from '../../data/incremental/restore/dataItem';
import { listContents } from '../../data/incremental/restore/listContents';
import type { NodeRestic } from '../../data/incremental/restore/nodeRestic';
import type { SavedBackup } from '../../data/incremental/restore/walkBackup';
import type { Store } from '../../data/folders/write/deleteEntries';
import type { TargetFolder } from '../../data/folders/write/targetFolder';
import type { SparseWriters } from '../../data/sparse/sparseWriters';
import type { TargetFolders } from '../folders/targetFolders';
import { BLOCKER_CODES, type RestoreSource, type SourceContent } from '../../changes/model';
import type { ListedEntry } from '../../cluster/preparation';
import type { LiveTarget } from '../../changes/target';
import { volumesFolderOf, type Disks, type Usage } from './disks';
import { externalStorageOf } from '../../objects/volumeStorage';
import { isWithin } from '../../../../core/util/posixPaths';
import { excludedIn } from '../../archive/layout';
import { isRefilled } from '../../changes/decideVolume';
import { findKeptFile, folderRoot, type Root, volumeRoot } from '../contents/root';

const TAR_HEADER_BYTES = 512;

interface Measuring {
  source: RestoreSource;
  backup: SavedBackup;
  /** How many files the whole backup has. */
  files: number;
  live: LiveTarget;
  targets: TargetFolders;
  restic: NodeRestic;
  sparse: SparseWriters;
  disks: Disks;
  signal: AbortSignal;
}

interface Written extends LocalChange {
  place: Place;
  on: NodeEngine;
  /** The content's, in the archive. */
  folder: string;
  target: TargetFolder | undefined;
  /** Undefined if the volume or folder is created. */
  existing: Root | undefined;
  /** By the holes that are kept. */
  savedBytes: number;
}

/**
 * Sets `space` on the places that get a whole content. Files are counted only if a disk has no room for all contents
 * next to what exists.
 *
 * @returns the blockers that were found on the way
 */
export async function measurePlaces(
  places: readonly Place[],
  changes: readonly LocalChange[],
  from: Measuring,
): Promise<PlanLine[]> {
  const blockers: PlanLine[] = [];
  const rough: Written[] = [];
  for (const one of await writtenPlaces(places, changes, from)) {
    blockers.push(...(await keptFileLines(one, from)));
    await setSpace(one, from, async () => {
      const survey = one.place.isReplaced && one.existing ? await surveyOf(one, from) : undefined;
      if (survey?.obstacle !== undefined)
        blockers.push(
          blocker('swarm.pathInTheWay', `${one.place.id} can't be replaced`, survey.obstacle),
        );
      if (survey === undefined) rough.push(one);
      return survey?.space ?? roughSpaceOf(one, from);
    });
  }
  const tightDisks = new Set(shortagesOf(places).map(({ disk }) => disk));
  const tight = rough.flatMap((one) => {
    const { space } = one.place;
    return space && 'disk' in space && tightDisks.has(space.disk) ? { ...one, space } : [];
  });
  const tars = await tarsInFile(tight, from);
  for (const one of tight) {
    await setSpace(one, from, async () => {
      const exact =
        (await surveyOf(one, from))?.space ??
        (await growthBy(tars.get(one.folder) ?? (await tarFromRepository(one, from)), one, from));
      return 'growth' in exact
        ? { ...one.space, growth: exact.growth, inodeGrowth: exact.inodeGrowth }
        : exact;
    });
  }
  return blockers;
}

/** A volume gets other settings only by being deleted, which its excluded files would not survive. */
async function keptFileLines(
  { place, change, on, existing }: Written,
  { restic, signal }: Measuring,
): Promise<PlanLine[]> {
  const settings = change.differences ?? [];
  if (existing?.type !== 'volume' || !existing.keepsPaths) return [];
  if (isRefilled(settings) || change.code === BLOCKER_CODES.volumeInUse) return [];
  const kept = await findKeptFile(existing, (await restic.hostOn(on)).helpers, signal);
  if (kept === undefined) return [];
  return [
    blocker(
      'swarm.pathInTheWay',
      `${place.id} can't be replaced`,
      `Its settings differ, and creating it again would delete excluded files, such as ${kept}. ` +
        `Move or delete these files first. To restore only its files, select ${change.id}/.`,
    ),
  ];
}

async function writtenPlaces(
  places: readonly Place[],
  changes: readonly LocalChange[],
  { source, live, targets, sparse }: Measuring,
) {
  const written: Written[] = [];
  for (const local of changes) {
    const { id, action, name, target: volume = name } = local.change;
    const place = places.find(({ change }) => change === id);
    const { folder, sparse: files } = source.contents.get(id) ?? {};
    const on = live.engines.get(local.node ?? '');
    if (place === undefined || folder === undefined || on === undefined) continue;
    const target = targets.has(id) ? await targets.find(id).catch(() => undefined) : undefined;
    const exists = target
      ? target.status.state === 'exists' && target.status.type === 'folder'
      : action === 'update';
    const existing = target
      ? folderRoot(target)
      : volumeRoot(on, volume, excludedIn(source.manifest, folder));
    const savedBytes =
      files && (await sparse.prepare(on, folder, files.sizes)) ? files.savedBytes : 0;
    written.push({
      ...local,
      place,
      folder,
      on,
      target,
      existing: exists ? existing : undefined,
      savedBytes,
    });
  }
  return written;
}

async function setSpace(
  { place }: Written,
  { signal }: Measuring,
  measure: () => Promise<Space | Unknown>,
) {
  place.space = await measure().catch(unknownBecause);
  throwIfCancelled(signal);
}

/** Undefined if the engine writes the place. */
async function surveyOf({ change, on, folder, existing }: Written, { restic }: Measuring) {
  if (change.code === BLOCKER_CODES.volumeInUse) return undefined;
  return (await restic.find(on, folder))?.survey(existing);
}

async function roughSpaceOf(one: Written, from: Measuring): Promise<Space | Unknown> {
  const { on, folder, change } = one;
  const store = one.existing?.store ?? (await storeAround(one));
  if ('because' in store) return store;
  let disk = await from.disks.diskOf(on, store);
  // This pulls the image, if the restore is going to.
  if ('because' in disk && (await from.restic.find(on, folder)))
    disk = await from.disks.diskOf(on, store);
  if ('because' in disk) return disk;
  const bytes = from.source.contents.get(change.id)?.bytes;
  return { ...disk, ...roughGrowthOf({ folder, bytes }, from.backup, from.files) };
}

/** Estimates what a content needs on a disk, without listing it. */
export function roughGrowthOf(
  { folder, bytes = 0 }: Pick<SourceContent, 'folder' | 'bytes'>,
  backup: SavedBackup,
  mostFiles: number,
) {
  // A backup in one file reports no counts for each content.
  const files = Math.min(mostFiles, bytes / TAR_HEADER_BYTES);
  const counts = backup.inRepositories.get(folder)?.stored ?? {
    bytes,
    files,
    directories: files,
    links: files,
    special: 0,
  };
  return { growth: mostGrowth(counts), inodeGrowth: mostInodes(counts) };
}

/** Returns the existing folder in which a place is created. */
async function storeAround({ target, definition, on }: Written): Promise<Store | Unknown> {
  if (target !== undefined) {
    let folder = posix.dirname(target.realPath);
    while (folder !== '/' && (await target.machine.paths.status(folder)).state === 'missing')
      folder = posix.dirname(folder);
    return { folder };
  }
  if (externalStorageOf(definition) !== undefined)
    return { because: 'storage outside Docker can be measured only through an existing volume' };
  return { folder: volumesFolderOf(on) };
}

/** What the engine writes for a content, if it fills the holes of sparse files. */
class TarSize {
  bytes = 0;
  inodes = 0;
  /** The paths of other objects that the content lacks, and that therefore stay. */
  readonly foreign: Set<RawName>;

  constructor({ target }: Written) {
    this.foreign = new Set(target?.nested);
  }

  add(name: RawName, { isFolder, size, isHardLink }: ListedEntry): void {
    if (name !== '' && isHardLink !== true) this.inodes++;
    this.bytes += isFolder && name !== '' ? BLOCK_BYTES : inBlocks(size);
    this.foreign.delete(name);
  }
}

async function tarsInFile(written: readonly Written[], { backup, source }: Measuring) {
  const inFile = written.filter(({ folder }) => !backup.inRepositories.has(folder));
  const tars = new Map(inFile.map((one) => [one.folder, new TarSize(one)]));
  await listContents(
    backup,
    source.contents.values(),
    new Set(tars.keys()),
    (folder, name, entry) => tars.get(folder)?.add(name, entry),
  );
  return tars;
}

async function tarFromRepository(one: Written, { backup }: Measuring): Promise<TarSize> {
  const tar = new TarSize(one);
  const linked = new Set<string | undefined>();
  for await (const item of backup.inRepositories.get(one.folder)?.list() ?? []) {
    const key = linkKeyOf(item);
    const isHardLink = key !== undefined && linked.has(key);
    const size = isHardLink ? 0 : item.size;
    tar.add(item.name, { isFolder: item.type === 'directory', size, isHardLink });
    linked.add(key);
  }
  return tar;
}

async function growthBy(tar: TarSize, one: Written, from: Measuring) {
  const freed = await freedBy(tar, one, from);
  return {
    growth: tar.bytes - one.savedBytes - freed.bytes,
    inodeGrowth: tar.inodes - freed.inodes,
  };
}

async function freedBy(
  { foreign }: TarSize,
  { place, change, on, target, existing }: Written,
  { disks }: Measuring,
): Promise<Usage> {
  const nothing = { bytes: 0, inodes: 0 };
  // Open files keep their space.
  if (!place.isReplaced || change.code === BLOCKER_CODES.volumeInUse) return nothing;
  if (existing === undefined) {
    if (target?.status.state !== 'exists') return nothing;
    const { dir: folder, base } = posix.parse(target.realPath);
    const name = textToRaw(base);
    const sizes = await disks.freedByEach(on, { folder }, new Map([[name, target.status.size]]));
    return { bytes: inBlocks(sizes.get(name) ?? 0), inodes: 1 };
  }
  const isDeleted = (name: RawName, isFolder: boolean) =>
    !existing.isKept(name, { type: isFolder ? 'directory' : 'file' }) &&
    ![...foreign].some((one) => isWithin(name, one));
  return disks.freedIn(on, existing.store, isDeleted);
}
