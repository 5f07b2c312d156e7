import { isDumpId, isInDump } from '../model/dumpId';
import type { Inventory, Loss } from '../model/inventory';
import { isAlarm, type LossCause } from '../model/lossCauses';
import type { MovedPlace } from '../ports/folderRecords';
import { lossIn, sizeOf, type State } from './lossRules';
import { isObjectsId, objectLossIn } from './lostObjects';
import { withMovedServices, type Places } from './movedServices';

interface Comparison extends Pick<Places, 'nowAt' | 'unseenUses'> {
  /** What the previous backup has stored, and when it was made. */
  before: Inventory['stored'];
  beforeAt: string;
  now: Inventory['stored'];
  /** What restores have written, oldest first. */
  writes: readonly MovedPlace[];
  /** What the backups have that were restored since the previous backup. */
  restored: readonly Inventory['stored'][];
  /** The previous backup is a copy, which does not say what was restored since. */
  hasUnknownWrites: boolean;
  /** Whether the new backup did not try to read a place, or failed to. */
  isUnread(id: string): boolean;
  /** See `FoundInventory`. */
  currentId?: ((id: string) => string) | undefined;
  /** Whether a place has lost the labels that selected it. */
  isUnlabelled(id: string): boolean;
}

/** Decides what to keep: returns the places that a new backup does not have as they were. */
export function findLosses(earlier: readonly State[], comparison: Comparison): Loss[] {
  // What was not read was not lost, so it is compared like any other place.
  const states = earlier.map((was) =>
    was.cause === 'unread' ? { ...was, cause: undefined } : was,
  );
  const moved = states.filter(({ cause }) => cause === 'moved');
  const isAllGone = hasLostAllData(states, comparison);
  const losses = states.flatMap(({ hasConflicts: hadConflicts, ...was }): Loss[] => {
    if (was.cause === 'cleared') return [{ ...was, cause: was.cause }];
    const id = currentIdOf(was, comparison);
    const now = comparison.now[id];
    if (now === undefined)
      return [{ ...was, cause: absenceOf({ ...was, id }, isAllGone, comparison) }];
    if (isObjectsId(id)) {
      const restored = comparison.restored.flatMap((amounts) => amounts[id] ?? []);
      const cause = objectLossIn(was, now, comparison.before[id], restored);
      const left = Math.min(was.left ?? Infinity, now.files);
      return cause === undefined ? [] : [{ ...was, cause, left }];
    }
    // A place that is back on its first node does not miss the other node's files.
    const isBack = moved.some((first) => first.id === was.id && first.node === now.node);
    if (was.isTransient === true || (isBack && was.node !== now.node)) return [];
    // Under another ID, a place has other disks, so only its contents are compared.
    const { mount: _mount, inner: _inner, node: _node, instance: _instance, ...contents } = was;
    const cause = lossIn({
      was: id === was.id ? was : contents,
      previous: comparison.before[id],
      now,
      hadConflicts,
      isRestored: isRestoredSince(was.at, id, comparison),
      isJustRestored: isRestoredSince(comparison.beforeAt, id, comparison),
    });
    if (cause === undefined) return [];
    const left = Math.min(was.left ?? Infinity, sizeOf(now, was));
    const isRefilled = comparison.writes.some(
      ({ to, at }) => to === `${id}/` && isAfter(at, was.at),
    );
    // With fewer files, some are missing again.
    const hasConflicts = isRefilled && now.files >= was.files;
    return [{ ...was, cause, left, ...(hasConflicts && { hasConflicts }) }];
  });
  // A database is waited for only as long as its place is.
  const places = new Set([...Object.keys(comparison.now), ...losses.map(({ id }) => id)]);
  const awaited = losses.filter(
    ({ cause, place }) => cause !== 'unread' || !place || places.has(place),
  );
  return withMovedServices(awaited, states, {
    ...comparison,
    isRestoredSince: (time, id) => isRestoredSince(time, id, comparison),
  });
}

function absenceOf(was: State, isAllGone: boolean, comparison: Comparison): LossCause {
  const { id, cause, place, mount = '/' } = was;
  const isPlaceMissing =
    place !== undefined && !comparison.now[movedIdOf(place, was.at, comparison)];
  if (comparison.isUnread(id) || isPlaceMissing)
    return isAlarm(cause) || cause === 'gone' ? cause : 'unread';
  if (place !== undefined) return 'dropped';
  if (comparison.isUnlabelled(id)) return 'unlabelled';
  if (cause === 'allGone' || (cause === undefined && isAllGone)) return 'allGone';
  const hasDisk = mount === '/' || Object.values(comparison.now).some((now) => now.mount === mount);
  return hasDisk ? 'gone' : 'unmounted';
}

function hasLostAllData(states: readonly State[], comparison: Comparison): boolean {
  const ids = states
    .filter(({ cause, bytes, place, isTransient }) => !cause && bytes > 0 && !place && !isTransient)
    .map((was) => currentIdOf(was, comparison));
  return ids.length > 0 && ids.every((id) => !comparison.now[id] && !comparison.isUnread(id));
}

/** Follows a place that a restore has moved, and a database whose container was renamed. */
function currentIdOf({ id, at, place, cause }: State, comparison: Comparison): string {
  const { before, now } = comparison;
  if (place === undefined) return movedIdOf(id, at, comparison);
  if (id in now || !comparison.isUnread(id)) return id;
  const placeNow = movedIdOf(place, at, comparison);
  const typeAndName = `/${id.split('/').slice(-2).join('/')}`;
  const namesakes = Object.keys(now).filter(
    (other) => now[other]?.place === placeNow && other.endsWith(typeAndName),
  );
  // A namesake that existed at the same time belongs to another server in that place.
  return namesakes.find((other) => cause !== undefined || !(other in before)) ?? id;
}

function movedIdOf(id: string, since: string, { now, writes, currentId }: Comparison): string {
  if (id in now || isDumpId(id)) return id;
  return (
    writes.findLast(({ from, at }) => from === id && isAfter(at, since))?.to ??
    currentId?.(id) ??
    id
  );
}

/** A database is written with its place, or from its dump. */
function isRestoredSince(since: string, id: string, comparison: Comparison): boolean {
  const place = comparison.now[id]?.place;
  const hasWritten = ({ from, to }: MovedPlace) =>
    to === id || (to === place && (!isDumpId(from) || isInDump(id, from)));
  return (
    comparison.hasUnknownWrites ||
    comparison.writes.some((write) => hasWritten(write) && isAfter(write.at, since))
  );
}

function isAfter(time: string, other: string): boolean {
  return Date.parse(time) > Date.parse(other);
}
