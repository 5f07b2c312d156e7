/** The fields that order backups. */
interface Aged {
  id: string;
  /** Milliseconds since 1970. */
  created: number;
}

/** Compares backups by age, and by ID if their times are equal. */
export function olderFirst(a: Aged, b: Aged): number {
  return a.created - b.created || (a.id < b.id ? -1 : a.id > b.id ? 1 : 0);
}

/** Compares to the second, so that a time from a listing selects its backup. */
export function secondsBefore({ created }: Pick<Aged, 'created'>, time: number): number {
  return Math.floor(time / 1000) - Math.floor(created / 1000);
}
