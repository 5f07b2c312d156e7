import type { AnyRestorePlan } from '../../model/plan';
import type { ListedRestore } from '../../model/recordedRestore';
import { isActiveChange } from '../../model/restoreChoices';
import type { ClusterDependencies } from '../../ports';
import { readDetails, type RestoreDetails, revertTo } from './recordDetails';
import type { Revert } from './revert';
import { isOpen, readRecords, revertedBy } from './unfinishedRecords';

interface EarlierTries {
  /** The IDs of the records that a restore ends, because it has finished, reverted or overwritten all that they write. */
  ended: string[];
  /** Leads to the state before the first try. This restore's own safety backup has only a mix. */
  revert?: Revert;
}

/** Returns what a complete restore means for the unfinished ones before it. */
export async function findEarlierTries(
  deps: ClusterDependencies,
  own: ListedRestore,
  plan: AnyRestorePlan,
): Promise<EarlierTries> {
  const records = await readRecords(deps);
  const isReverted = revertedBy(own.backup, records);
  const found: EarlierTries = { ended: [] };
  for (const record of records.filter((other) => other.id !== own.id && isOpen(other))) {
    if (record.platform?.target !== own.platform?.target && record.platform && own.platform)
      continue;
    if (isReverted(record)) {
      found.ended.push(record.id);
      continue;
    }
    const details = await readDetails(deps, record);
    if (!covers(plan, record, details)) continue;
    found.ended.push(record.id);
    const { safetyBackup } = record;
    if (safetyBackup === undefined || details?.revertAll === undefined) continue;
    if (staysWithin(plan, record, details))
      found.revert ??= revertTo(safetyBackup, details.revertAll);
  }
  return found;
}

/** Whether the plan has dealt with each object of the earlier restore. */
function covers(
  { changes }: AnyRestorePlan,
  { objects: count, hasMarkedData, state }: ListedRestore,
  details: RestoreDetails | undefined,
): boolean {
  if (changes === undefined) return true;
  if (count === undefined || details === undefined) return false;
  const restored = changes.filter(
    (change) => isActiveChange(change) || (change.chosen && change.action === 'leave'),
  );
  // The marks in the cluster say what is left of the data.
  const dealtWith = new Set([
    ...restored.map(({ id }) => id),
    ...(details.deletions ?? []).filter((id) => !changes.some((change) => change.id === id)),
    ...(hasMarkedData === true || state === 'inCluster' ? details.dataChanges : []),
  ]);
  return details.objects.every((id) => dealtWith.has(id));
}

/** Whether the earlier safety backup has all that this plan writes. */
function staysWithin(
  { changes }: AnyRestorePlan,
  { objects: count }: ListedRestore,
  { objects }: RestoreDetails,
): boolean {
  if (count === undefined) return true;
  const saved = new Set(objects);
  return changes?.filter(isActiveChange).every(({ id }) => saved.has(id)) ?? false;
}
