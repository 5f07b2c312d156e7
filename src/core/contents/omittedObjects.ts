// A cluster can leave objects out of its own snapshots. Comparing two snapshots never shows them, although a restore
// deletes them.
import { truncatedListText } from '../../text/figures';
import type { Difference } from './compare';
import type { Manifest } from '../model/manifest';
import type { PlanLine } from '../model/plan';
import { warning } from '../model/planLines';

/** The cause of a gap whose `ids` are the paths of such objects. Without `ids`, it is not known whether there are any. */
export const OMITTED_CAUSE = 'omittedObjects';
const CODE = 'core.safetyOmits';

export const isOmittedLine = ({ code }: PlanLine): boolean => code === CODE;

const omittedGaps = (gaps: Manifest['gaps'] = []) =>
  gaps.filter(({ cause }) => cause === OMITTED_CAUSE);

/** @param gaps of a snapshot of the cluster as it is now */
export function omittedLines(gaps: Manifest['gaps']): PlanLine[] {
  return omittedGaps(gaps).map(({ ids, text, next }) => {
    const title =
      ids === undefined
        ? 'A safety backup may not bring all objects back'
        : `A safety backup can't bring back ${truncatedListText(ids)}`;
    return warning(CODE, title, `${text} ${next}`, { prominent: true });
  });
}

/**
 * Adds what a restore does to omitted objects. One that the restored backup has only seems to be added: it is overwritten.
 *
 * @param gaps of the snapshot of the state that is replaced
 */
export function withOmitted(differences: Difference[], gaps: Manifest['gaps']): Difference[] {
  const paths = omittedGaps(gaps).flatMap(({ ids = [] }) => ids);
  if (paths.length === 0) return differences;
  const omitted = paths.map((path): Difference => {
    const added = differences.find((difference) => difference.path === path);
    if (added !== undefined) return { ...added, change: 'changed' };
    return { change: 'removed', path, kind: path.split('/').at(-2) ?? '' };
  });
  return [...omitted, ...differences.filter(({ path }) => !paths.includes(path))];
}

/** Leaves out the objects that the plan keeps, which only seem to be deleted. */
export function withoutKept(
  differences: Difference[] | undefined,
  lines: readonly PlanLine[],
): Difference[] | undefined {
  const kept = new Set(lines.flatMap(({ keeps = [] }) => keeps));
  return differences?.filter(({ path }) => !kept.has(path));
}
