import { dirname } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { isUsableFile } from '../../core/backups/backup';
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

/**
 * Sets `mayLackData` on the backups whose repository has lost packs, unless a verification has found out which backups
 * need them. It lists each repository once. A repository that can't be listed is not known to have lost anything.
 *
 * @param files of one cluster in its backup folder
 * @param where only the repositories that are stored there are listed
 */
export async function withLostPacks(
  files: readonly BackupFile[],
  where: 'folder' | 'bucket',
  signal: AbortSignal,
): Promise<BackupFile[]> {
  const hasLoss = new Map<string, boolean>();
  async function hasLostPacks(backups: string, repository: string): Promise<boolean> {
    const place = await findPlace(backups, repository);
    return isRemote(place.address) === (where === 'bucket') && hasUnexaminedLoss(place, signal);
  }
  for (const file of files) {
    for (const name of repositoriesOf(file).filter((name) => !hasLoss.has(name)))
      hasLoss.set(name, await hasLostPacks(dirname(file.path), name).catch(() => false));
  }
  return files.map((file) =>
    repositoriesOf(file).some((name) => hasLoss.get(name)) ? { ...file, mayLackData: true } : file,
  );
}

/** A backup that is known to be damaged or missing is not in doubt, so it has none. */
function repositoriesOf(file: BackupFile): string[] {
  const { repositories = [] } = file.manifest.incremental ?? {};
  return isUsableFile(file) ? repositories.map(({ name }) => name) : [];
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
