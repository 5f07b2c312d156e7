import { locationText } from '../../core/copies/copyAddress';
import type { RunContext } from '../../core/ports';
import { truncatedListText } from '../../text/figures';
import type { RepositoryPlace } from '../places';
import { snapshotOwners } from './records';
import { listSnapshots } from '../storedFiles';

/**
 * Returns the snapshots in a bucket that this backup folder has not made. A refilled or duplicated folder lacks the
 * backups that name them, and must not take them for unused.
 *
 * @param now.named the snapshots that the folder's backups name
 * @param now.isWriting a backup starts, so the snapshots that appear until the next call are its own, also if it is killed
 */
export async function findForeignSnapshots(
  place: RepositoryPlace,
  { named, isWriting }: { named: Iterable<string>; isWriting: boolean },
  { signal, log }: RunContext,
): Promise<Set<string>> {
  if (place.address === place.folder) return new Set();
  const before = await snapshotOwners.read(place);
  const wasOwn = new Set([...before.own, ...named]);
  const wasForeign = new Set(before.foreign);
  const isOwn = (id: string) => wasOwn.has(id) || (before.isWriting && !wasForeign.has(id));
  const listed = [...(await listSnapshots(place, signal))];
  const foreign = listed.filter((id) => !isOwn(id));
  await snapshotOwners.write(place, { own: listed.filter(isOwn), foreign, isWriting });
  const found = foreign.flatMap((id) => (wasForeign.has(id) ? [] : id.slice(0, 8)));
  if (found.length > 0) {
    log.warn(
      `${locationText(place.address)} has snapshots of backups that are not in this backup folder: ${truncatedListText(found)}. ` +
        'They are kept until you run "restic forget". If another backup folder still uses this repository, make backups in only one of them.',
    );
  }
  return new Set(foreign);
}
