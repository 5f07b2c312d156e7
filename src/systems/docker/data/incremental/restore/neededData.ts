import { hasCode, rewordError } from '../../../../../core/errors';
import type { PlannedChange } from '../../../../../core/plan';
import type { ItemisedAdapter, RunContext } from '../../../../../core/ports';
import { isActiveChange } from '../../../../../core/restoreChoices';
import type { RestoreSource } from '../../../restore/model';
import type { RepositoryContent } from './repositoryContent';
import { openSavedBackup, type SavedBackup } from './walkBackup';

/** Lists the contents in repositories that these changes restore as a whole. */
function neededBy(changes: readonly PlannedChange[], backup: SavedBackup): RepositoryContent[] {
  const ids = new Set(changes.filter(isActiveChange).map(({ id }) => id));
  return [...backup.inRepositories.values()].filter(({ stored }) => ids.has(stored.id));
}

/** @throws `restic.*` if restic, a repository or a snapshot is missing for these changes */
export async function assertDataPresent(
  changes: readonly PlannedChange[],
  backup: SavedBackup,
): Promise<void> {
  for (const content of neededBy(changes, backup)) await content.assertPresent();
}

/** Marks the needed volumes that contain hardware devices, as verification does for a backup in one file. */
export async function withRefusedDevices(
  source: RestoreSource,
  changes: readonly PlannedChange[],
  backup: SavedBackup,
): Promise<RestoreSource> {
  const contents = new Map(source.contents);
  for (const needed of neededBy(changes, backup)) {
    const content = contents.get(needed.stored.id);
    const device = await needed.findHardwareDevice();
    if (content === undefined || device === undefined) continue;
    const refused = `snapshot.deviceNode: ${content.folder} contains the device ${JSON.stringify(device)}.`;
    contents.set(needed.stored.id, { ...content, refused });
  }
  return { ...source, contents };
}

/** As `ItemisedAdapter.verifyData`. Single files are left out, because each plan reads them. */
export async function verifyData(
  request: Parameters<NonNullable<ItemisedAdapter['verifyData']>>[0],
  context: RunContext,
): Promise<void> {
  const active = request.changes.filter(isActiveChange);
  const ids = new Set(active.map(({ id }) => id));
  const needsData = request.content.incremental?.contents.some(({ id }) => ids.has(id)) === true;
  // On a new machine nothing can be lost, and reading twice would make the outage longer.
  if (!needsData || active.every(onlyAdds)) return;
  const backup = await openSavedBackup(request, context);
  const folders = new Set(neededBy(active, backup).map(({ summary }) => summary.folder));
  const discard = { write: () => undefined, end: () => undefined };
  try {
    await backup.walk({ content: (folder) => (folders.has(folder) ? discard : undefined) });
  } catch (error) {
    if (!hasCode(error, /^(restic|snapshot)\./)) throw error;
    throw rewordError(error, ({ message }) => ({ message: `${message} Nothing was changed.` }));
  }
}

function onlyAdds({ action, destructive, stops, stopsContainers }: PlannedChange): boolean {
  return action === 'create' && destructive !== true && (stops ?? stopsContainers) === undefined;
}
