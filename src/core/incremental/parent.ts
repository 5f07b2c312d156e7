import type { DataContent } from '../model/incrementalData';

/**
 * Chooses the snapshot whose unchanged files need not be read again. restic takes only one, so it is the recent
 * snapshot that has the most bytes of these contents.
 *
 * @param earlier newest first
 */
export function parentOf(
  ids: readonly string[],
  earlier: readonly DataContent[],
): string | undefined {
  const newest = ids.flatMap((id) => earlier.find((one) => one.id === id) ?? []);
  const bytesIn = (snapshot: string) =>
    earlier
      .filter((one) => one.snapshot === snapshot && ids.includes(one.id))
      .reduce((sum, { bytes }) => sum + bytes, 0);
  const candidates = new Set(newest.map(({ snapshot }) => snapshot));
  return [...candidates].sort((a, b) => bytesIn(b) - bytesIn(a))[0];
}

/**
 * Whether every write that a content lacks has changed the time of its file. restic skips a file that has its parent's time,
 * so some files of any other parent have to be read again.
 */
export function isExact({ flushed, quiet }: DataContent): boolean {
  return flushed === true || quiet === true;
}
