import { type Difference, countByKind } from '../../contents/compare';
import type { DifferingPaths, RestorePlan } from '../../model/plan';

/** Up to this many added, removed and changed objects are named, each. */
const MAX_PATHS = 200;

export type Replaced = Required<Pick<RestorePlan, 'differences' | 'differingPaths'>>;

export function summarize(differences: readonly Difference[]): Replaced {
  const differingPaths: DifferingPaths = { added: [], removed: [], changed: [] };
  for (const { change, path } of differences) {
    if (differingPaths[change].length < MAX_PATHS) differingPaths[change].push(path);
  }
  return { differences: countByKind(differences), differingPaths };
}

/**
 * Returns the paths that a restore would now delete or change, although its plan does not show that.
 *
 * @param volatileKinds these change all the time
 */
export function unplannedLosses(
  { differences: planned = {}, differingPaths }: Partial<Replaced>,
  now: readonly Difference[],
  volatileKinds: readonly string[] = [],
): string[] {
  const counts = countByKind(now);
  return now.flatMap(({ change, kind, path }) => {
    const named = differingPaths?.[change] ?? [];
    if (change === 'added' || volatileKinds.includes(kind) || named.includes(path)) return [];
    // Of a list that was cut, the user has seen only the number.
    const hasGrown = (counts[kind]?.[change] ?? 0) > (planned[kind]?.[change] ?? 0);
    return named.length < MAX_PATHS || hasGrown ? path : [];
  });
}
