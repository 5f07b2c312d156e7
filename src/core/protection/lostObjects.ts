// A snapshot has no volumes. Its inventory has the number of objects of each kind, under IDs such as `objects/keys`.
import type { Amount, FoundInventory, Inventory } from '../model/inventory';
import type { LossCause } from '../model/lossCauses';
import type { Capabilities, SnapshotReport } from '../ports';
import { NEARLY_ALL, NOTABLE, type State } from './lossRules';

const PREFIX = 'objects/';
/** Deleting the last one or two objects of a kind is ordinary work. */
const MIN_ALARMING = 3;

export const isObjectsId = (id: string): boolean => id.startsWith(PREFIX);

/** Returns the inventory of a snapshot, without the objects that come and go by themselves. */
export function countedObjects(
  kinds: NonNullable<Capabilities['watchedObjects']>,
  report: SnapshotReport,
): FoundInventory {
  // An older manifest does not say how many were transient, so it is taken to have as many as this snapshot.
  const amountsOf = (counts: SnapshotReport['counts']): Inventory['stored'] =>
    Object.fromEntries(
      Object.entries(kinds).map(([kind, { count, transient }]) => {
        const files = Math.max(0, (counts[count] ?? 0) - (transient?.(report) ?? 0));
        return [PREFIX + kind, { files, bytes: 0 }];
      }),
    );
  const isUnread = report.notUnderstood !== undefined;
  return {
    stored: isUnread ? {} : amountsOf(report.counts),
    amountsOf,
    isExcluded: () => false,
    isUnread: () => isUnread,
  };
}

/**
 * Returns how a kind has lost its objects, if it has.
 *
 * @param previous as the previous backup has it
 * @param restored as the backups have it that were restored since
 */
export function objectLossIn(
  was: State,
  now: Amount,
  previous: Amount | undefined,
  restored: readonly Amount[],
): LossCause | undefined {
  if (was.cause === undefined) {
    if (!hasLostMost(was, now)) return undefined;
    const isRolledBack = restored.some((amount) => !hasLostMost(amount, now));
    return isRolledBack || was.files < MIN_ALARMING ? 'cleared' : 'emptied';
  }
  // What comes back does so at once, or by a restore. What grows slowly is new data.
  const gained = now.files - (previous?.files ?? 0);
  const hasJumped = gained >= (was.files - (was.left ?? 0)) / 2;
  const isBack = now.files >= was.files * NEARLY_ALL && (hasJumped || restored.length > 0);
  return isBack ? undefined : 'emptied';
}

function hasLostMost(was: Amount, now: Amount): boolean {
  return now.files * 2 < was.files && (now.files === 0 || was.files >= NOTABLE.files);
}
