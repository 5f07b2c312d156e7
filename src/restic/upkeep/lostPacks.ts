import { dirname } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { isRemote } from '../../core/copies/copyAddress';
import type { BackupFile } from '../../core/model/model';
import { withFiles } from '../files';
import { findPlace, type RepositoryPlace } from '../places';
import { listingChecksum, listLasting, withStamps } from '../storedFiles';
import { lacksPacks } from './inventory';
import { inventory, lastFindings, unusedData } from './records';

/** The editor and the agent ask again and again, so a large repository is listed less often. */
const PACKS_PER_MINUTE = 1000;
const nextListings = new Map<string, number>();

/** Whether a backup's repository has lost packs, and no verification has found out yet which backups need them. */
export async function hasLostPacks(
  { manifest, path }: BackupFile,
  where: 'folder' | 'bucket',
  signal: AbortSignal,
): Promise<boolean> {
  for (const { name } of manifest.incremental?.repositories ?? []) {
    const place = await findPlace(dirname(path), name);
    if (isRemote(place.address) !== (where === 'bucket')) continue;
    if (await hasUnexaminedLoss(place, signal)) return true;
  }
  return false;
}

async function hasUnexaminedLoss(place: RepositoryPlace, signal: AbortSignal): Promise<boolean> {
  if (performance.now() < (nextListings.get(place.folder) ?? 0)) return false;
  const expected = await inventory.read(place);
  const listed = await withFiles(place.address, (files) => listLasting(files, signal));
  if (!(await lacksPacks(place, listed))) {
    const minutes = Math.floor(listed.length / PACKS_PER_MINUTE);
    nextListings.set(place.folder, performance.now() + minutes * 60_000);
    return false;
  }
  const { listing, files, needs } = await lastFindings.read(place);
  // A repair or a prune deletes packs, and records the others at its end.
  if (needs === 'review' || (await unusedData.read(place)).needsPrune === true) return false;
  if (!isDeepStrictEqual(expected, await inventory.read(place))) return false;
  return listing !== listingChecksum(await withStamps(place.address, listed), files);
}
