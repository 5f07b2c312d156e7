import type { PolicyBackup } from '../policy/policyBackup';

/** The fields that order backups. */
export interface Aged {
  id: string;
  /** Milliseconds since 1970. */
  created: number;
}

/** Compares backups by age, and by ID if their times are equal. */
export function olderFirst(a: Aged, b: Aged): number {
  return a.created - b.created || (a.id < b.id ? -1 : a.id > b.id ? 1 : 0);
}

/** Backups in their given order, and oldest first. */
export interface SortedBackups<T extends Aged = PolicyBackup> {
  given: readonly T[];
  /** The position in `byAge` of each given backup. */
  positions: Uint32Array;
  byAge: readonly T[];
}

export function sortedByAge<T extends Aged>(given: readonly T[]): SortedBackups<T> {
  const places = new Uint32Array(given.length);
  indexesByAge(given).forEach((index, at) => (places[index] = at));
  const byAge = new Array<T>(given.length);
  for (let index = 0; index < given.length; index += 1) {
    byAge[places[index] as number] = given[index] as T;
  }
  return { given, positions: places, byAge };
}

/**
 * Returns the indexes of backups, oldest first. A vault lists them in order or in reverse, which needs no sorting.
 * Otherwise they are sorted as packed numbers, which is several times faster than comparing objects.
 */
function indexesByAge(backups: readonly Aged[]): Uint32Array {
  const count = backups.length;
  const indexes = new Uint32Array(count);
  if (isInOrder(backups, 1)) return indexes.map((_, index) => index);
  if (isInOrder(backups, -1)) return indexes.map((_, index) => count - 1 - index);
  let [earliest, latest] = [Infinity, -Infinity];
  for (const { created } of backups) {
    if (created < earliest) earliest = created;
    if (created > latest) latest = created;
  }
  // The time and the index share the 53 bits of an integer.
  const resolution = Math.max(
    1,
    Math.ceil((latest - earliest) / (Number.MAX_SAFE_INTEGER / count - 1)),
  );
  const packed = new Float64Array(count);
  for (let index = 0; index < count; index += 1) {
    const { created } = backups[index] as Aged;
    packed[index] = Math.floor((created - earliest) / resolution) * count + index;
  }
  packed.sort();
  let from = 0;
  let before = NaN;
  for (let at = 0; at < count; at += 1) {
    const value = packed[at] as number;
    const moment = Math.floor(value / count);
    indexes[at] = value - moment * count;
    if (moment === before) continue;
    sortTies(indexes.subarray(from, at), backups);
    [from, before] = [at, moment];
  }
  sortTies(indexes.subarray(from), backups);
  return indexes;
}

function isInOrder(backups: readonly Aged[], direction: 1 | -1): boolean {
  for (let at = 1; at < backups.length; at += 1) {
    if (olderFirst(backups[at - 1] as Aged, backups[at] as Aged) * direction > 0) return false;
  }
  return true;
}

/** Sorts the backups whose packed times are equal. */
function sortTies(indexes: Uint32Array, backups: readonly Aged[]): void {
  if (indexes.length < 2) return;
  indexes.sort((a, b) => olderFirst(backups[a] as Aged, backups[b] as Aged));
}
