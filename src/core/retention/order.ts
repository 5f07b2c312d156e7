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
export interface Sorted<T extends Aged = PolicyBackup> {
  given: readonly T[];
  /** The position in `byAge` of each given backup. */
  places: Uint32Array;
  byAge: readonly T[];
}

export function sortedByAge<T extends Aged>(given: readonly T[]): Sorted<T> {
  const places = new Uint32Array(given.length);
  indexesByAge(given).forEach((index, at) => (places[index] = at));
  const byAge = new Array<T>(given.length);
  for (let index = 0; index < given.length; index += 1) {
    byAge[places[index] as number] = given[index] as T;
  }
  return { given, places, byAge };
}

/**
 * Returns the indexes of backups, oldest first. A vault lists them in order or in reverse, which needs no sorting.
 * Otherwise they are sorted as packed numbers, which is several times faster than comparing objects.
 */
function indexesByAge(backups: readonly Aged[]): Uint32Array {
  const many = backups.length;
  const indexes = new Uint32Array(many);
  if (isInOrder(backups, 1)) return indexes.map((_, index) => index);
  if (isInOrder(backups, -1)) return indexes.map((_, index) => many - 1 - index);
  let [least, most] = [Infinity, -Infinity];
  for (const { created } of backups) {
    if (created < least) least = created;
    if (created > most) most = created;
  }
  // The time and the index share the 53 bits of an integer.
  const grain = Math.max(1, Math.ceil((most - least) / (Number.MAX_SAFE_INTEGER / many - 1)));
  const packed = new Float64Array(many);
  for (let index = 0; index < many; index += 1) {
    const { created } = backups[index] as Aged;
    packed[index] = Math.floor((created - least) / grain) * many + index;
  }
  packed.sort();
  let from = 0;
  let before = NaN;
  for (let at = 0; at < many; at += 1) {
    const value = packed[at] as number;
    const moment = Math.floor(value / many);
    indexes[at] = value - moment * many;
    if (moment === before) continue;
    sortAlike(indexes.subarray(from, at), backups);
    [from, before] = [at, moment];
  }
  sortAlike(indexes.subarray(from), backups);
  return indexes;
}

function isInOrder(backups: readonly Aged[], direction: 1 | -1): boolean {
  for (let at = 1; at < backups.length; at += 1) {
    if (olderFirst(backups[at - 1] as Aged, backups[at] as Aged) * direction > 0) return false;
  }
  return true;
}

/** Sorts the backups whose packed times are equal. */
function sortAlike(indexes: Uint32Array, backups: readonly Aged[]): void {
  if (indexes.length < 2) return;
  indexes.sort((a, b) => olderFirst(backups[a] as Aged, backups[b] as Aged));
}
