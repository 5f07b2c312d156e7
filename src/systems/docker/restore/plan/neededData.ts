import type { PlannedChange } from '../../../../core/model/plan';
import { isActiveChange } from '../../../../core/model/restoreChoices';
import type { RestoreSource } from '../../changes/model';
import { loadsOf } from '../../changes/source';
import type { SavedBackup } from '../../data/incremental/restore/walkBackup';
import { databaseDumpsOf, dataOf } from '../../archive/layout';

/** Lists the contents in repositories that these changes restore as a whole, each with its ID in the plan. */
function neededBy(changes: readonly PlannedChange[], backup: SavedBackup) {
  const ids = new Set(changes.filter(isActiveChange).map(({ id }) => id));
  const { manifest } = backup.head;
  for (const { id, database } of loadsOf(manifest, backup.report.facts))
    if (ids.has(database.place)) ids.add(id);
  for (const { id } of databaseDumpsOf(manifest))
    if ([...ids].some((chosen) => chosen.startsWith(`${id}/`))) ids.add(id);
  return dataOf(manifest).flatMap(({ id, folder }) => {
    const needed = ids.has(id) ? backup.inRepositories.get(folder) : undefined;
    return needed === undefined ? [] : { id, needed };
  });
}

/** @throws `restic.*` if restic, a repository or a snapshot is missing for these changes */
export async function assertDataPresent(
  changes: readonly PlannedChange[],
  backup: SavedBackup,
): Promise<void> {
  for (const { needed } of neededBy(changes, backup)) await needed.assertPresent();
}

/** Marks the needed volumes that contain hardware devices, as verification does for a backup in one file. */
export async function withRefusedDevices(
  source: RestoreSource,
  changes: readonly PlannedChange[],
  backup: SavedBackup,
): Promise<RestoreSource> {
  const contents = new Map(source.contents);
  for (const { id, needed } of neededBy(changes, backup)) {
    const content = contents.get(id);
    const device = await needed.findHardwareDevice();
    if (content === undefined || device === undefined) continue;
    const message = `${content.folder} contains the device ${JSON.stringify(device)}.`;
    contents.set(id, {
      ...content,
      refused: { code: 'snapshot.deviceNode', message },
    });
  }
  return { ...source, contents };
}
