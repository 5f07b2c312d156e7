import type { FoundInventory, Inventory, Loss } from '../model/inventory';
import { isAlarm } from '../model/lossCauses';
import { placeOf } from './movedServices';

/**
 * Marks the losses whose places may still exist: a backup lacks them, but has not seen that they are gone.
 *
 * @param before what the previous backup has stored
 */
export function withUnseenMarked(
  losses: readonly Loss[],
  before: Inventory['stored'],
  found: FoundInventory,
): Loss[] {
  const { stored, nodes = [], excluded = [], lacking = [] } = found;
  const skipped = new Set([...excluded, ...lacking.map(({ id }) => id)]);
  const unreached = nodes.filter(({ isReached }) => isReached === false).map(({ name }) => name);
  // After a move to another machine or a new name of a project, the data is in new places.
  const newBytes = bytesOf(
    Object.entries(stored)
      .filter(([id]) => !(id in before))
      .map(([id, amount]) => ({ id, ...amount })),
  );
  const hasNewPlaces = newBytes * 2 >= bytesOf(losses.filter(({ cause }) => cause === 'allGone'));
  return losses.map(({ isUnseen: wasUnseen, ...loss }) => {
    const id = loss.place ?? loss.id;
    if (!isAlarm(loss.cause) || id in stored) return loss;
    const mayHaveMoved =
      loss.cause === 'allGone' && (hasNewPlaces || (wasUnseen && Object.keys(stored).some(isData)));
    const isUnseen =
      mayHaveMoved ||
      skipped.has(id) ||
      unreached.includes(placeOf(id).node) ||
      found.isUnread?.(id) === true;
    return isUnseen ? { ...loss, isUnseen } : loss;
  });
}

function isData(id: string): boolean {
  return /^(volume|folder|mount)\//.test(id);
}

function bytesOf(places: readonly Pick<Loss, 'id' | 'bytes'>[]): number {
  return places.reduce((sum, { id, bytes }) => sum + (isData(id) ? bytes : 0), 0);
}
