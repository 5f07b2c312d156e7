/** Decides in which order the optional jobs run. */

export interface Candidate {
  /** Its own test files. */
  files: readonly string[];
  /** The helpers and sources that they import. */
  uses: ReadonlySet<string>;
  /** The start of other paths that it tests. */
  covers: readonly string[];
  /** The paths that have changed since it last passed. */
  changed: readonly string[];
  /** When it last passed on this machine. */
  passedAt: number | undefined;
}

export const REASONS = [
  'its file changed',
  'an import changed',
  'its area changed',
  'in turn',
] as const;
export type Reason = (typeof REASONS)[number];

/** After this many commits, the start is back at the top. A run has time for more than one such share of the list. */
export const COMMITS_FOR_ALL = 8;

export function findReason({ files, uses, covers, changed }: Candidate): Reason {
  if (changed.some((path) => files.includes(path))) return 'its file changed';
  if (changed.some((path) => uses.has(path))) return 'an import changed';
  const isCovered = (path: string) => covers.some((start) => path.startsWith(start));
  return changed.some(isCovered) ? 'its area changed' : 'in turn';
}

/**
 * Orders by reason, and then the job that has not passed for the longest time first. A new machine has no such
 * records, so each commit starts further down the list.
 */
export function orderByNeed<T extends Candidate>(candidates: readonly T[], commits: number): T[] {
  const start = Math.floor(((commits % COMMITS_FOR_ALL) * candidates.length) / COMMITS_FOR_ALL);
  return [...candidates.slice(start), ...candidates.slice(0, start)]
    .map((candidate) => ({ candidate, rank: REASONS.indexOf(findReason(candidate)) }))
    .sort((a, b) => a.rank - b.rank || (a.candidate.passedAt ?? 0) - (b.candidate.passedAt ?? 0))
    .map(({ candidate }) => candidate);
}
