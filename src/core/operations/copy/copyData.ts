import type { RunContext, StoredCopy } from '../../ports';
import { isIntactCopy, isManifestOnly, isVisibleCopy } from './copyFiles';
import type { CopyDefect, CopyReport, OpenLocation } from './copyTypes';
import { type LocatedBackup, type LocationState, readLocation } from './locationState';
import { forEachItem } from './runSteps';

const hasData = ({ backup }: StoredCopy) => backup.manifest.incremental !== undefined;

/**
 * Lists a location, and first sends the lost files of its repositories again. That also repairs copies whose backups
 * were pruned.
 */
export async function readRepairedLocation(
  location: OpenLocation,
  report: CopyReport,
  context: RunContext,
): Promise<{ state: LocationState; repaired: CopyDefect[] }> {
  const before = await readLocation(location, context);
  const broken = before.backups.flatMap(({ backup: { id }, source, copies }) =>
    copies.some(isVisibleCopy)
      ? []
      : copies.flatMap((copy) =>
          hasData(copy) && !isManifestOnly(copy) ? { id, source, copy } : [],
        ),
  );
  const changes: boolean[] = [];
  await forEachItem(broken, report, context.signal, async ({ copy, source }) => {
    if (source && !isIntactCopy(copy)) await location.data?.distrust(copy);
    changes.push((await location.data?.repair(copy)) === true);
  });
  if (!changes.includes(true)) return { state: before, repaired: [] };
  const state = await readLocation(location, context);
  const intact = state.backups.flatMap(({ copies }) => copies.filter(isVisibleCopy));
  const repaired = broken
    .filter(({ copy }) => intact.some(({ name }) => name === copy.name))
    .map(({ id, copy }): CopyDefect => {
      return { id, cause: copy.backup.hidden?.how ?? 'damaged', repaired: true };
    });
  return { state, repaired };
}

/** Sends new passwords, and what the copies that can't be read may lack. */
export async function refreshData(
  { data, backupFolder }: OpenLocation,
  backups: readonly LocatedBackup[],
): Promise<void> {
  const readable = backups.flatMap(({ copies }) => copies.filter(hasData));
  const unreadable: StoredCopy[] = [];
  for (const { source, unreadable: copy } of backups) {
    if (copy === undefined || source?.manifest.incremental === undefined) continue;
    // It may have been pruned during this run.
    const backup = await backupFolder.get(source.manifest.id);
    if (backup !== undefined) unreadable.push({ name: copy.name, backup });
  }
  if (readable.length + unreadable.length > 0) await data?.refresh(readable, unreadable);
}
