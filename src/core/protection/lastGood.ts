import { newerFirst } from '../backups/backup';
import { isDatedBy, isUsable, type PolicyBackup } from '../backups/policyBackup';
import { isProtection } from '../backups/restorable';
import type { Inventory, Loss } from '../model/inventory';
import { hasContents } from '../model/lossCauses';
import { namingBetween, renamedId } from '../model/nodeRenames';

type Inventoried<B> = B & { inventory: Inventory };

/** Returns the backup whose inventory has the current losses and acknowledgements. */
export function newestInventoried<B extends PolicyBackup>(
  backups: readonly B[],
): Inventoried<B> | undefined {
  const all = backups.filter((one): one is Inventoried<B> => one.inventory !== undefined);
  const kept = all.filter(({ copyOnly }) => copyOnly !== 'deleted');
  return (kept.length > 0 ? kept : all).sort(newerFirst)[0];
}

/** Returns what the cluster has lost, each with the last backup that has it, if one is left. */
export function lossesOf<B extends PolicyBackup>(
  backups: readonly B[],
): { loss: Loss; backup: B | undefined }[] {
  const { lost = [], renames = [] } = newestInventoried(backups)?.inventory ?? {};
  if (lost.length === 0) return [];
  const candidates = backups
    .filter((one) => isProtection(one) && !one.imported)
    .filter((one) => isUsable(one) || one.intactCopy !== undefined)
    .sort(newerFirst);
  return lost.map((loss) => {
    const idIn = ({ created }: B) => renamedId(loss.id, namingBetween(renames, Infinity, created));
    const backup = candidates.find((candidate) => contains(candidate, idIn(candidate), loss.at));
    return { loss, backup };
  });
}

/** Returns the backups that are the last to have something, with the IDs of these places. */
export function lastGoodOfPlaces<B extends PolicyBackup>(backups: readonly B[]): Map<B, string[]> {
  const places = new Map<B, string[]>();
  for (const { loss, backup } of lossesOf(backups)) {
    if (backup !== undefined) places.set(backup, [...(places.get(backup) ?? []), loss.id]);
  }
  return places;
}

function contains(backup: PolicyBackup, id: string, at: Loss['at']): boolean {
  if (!isDatedBy(backup, Date.parse(at))) return false;
  const { inventory, incomplete = [], part } = backup;
  const amount = inventory?.stored[id];
  if (inventory !== undefined) return amount !== undefined && hasContents(amount);
  return !incomplete.includes(id) && (part !== true || backup.created === Date.parse(at));
}
