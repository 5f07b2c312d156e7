import type { CopiedFile } from '../../core/ports';
import { withFiles } from '../files';
import type { RepositoryPlace } from '../places';
import { inventory } from './records';
import { listLasting, stampOf } from '../storedFiles';

const entryOf = ({ name, bytes }: CopiedFile) => stampOf([name, bytes]);

/** Records the packs after a backup or a prune. restic trusts its index, and would refer to a pack that is lost. */
export async function takeInventory(place: RepositoryPlace, signal: AbortSignal): Promise<void> {
  const packs = await withFiles(place.address, (files) => listLasting(files, signal, 'data'));
  await inventory.write(place, { packs: packs.map(entryOf) });
}

/** Whether a recorded pack is missing, or has another size. */
export async function lacksPacks(
  place: RepositoryPlace,
  listed: readonly CopiedFile[],
): Promise<boolean> {
  const present = new Set(listed.map(entryOf));
  return (await inventory.read(place)).packs.some((pack) => !present.has(pack));
}
