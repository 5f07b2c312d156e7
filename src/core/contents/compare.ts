import { throwIfCancelled } from '../errors';
import type { ContentsQuery, ContentsObject, CoverageRule } from '../ports';
import { comparePaths } from './pathIndex';
import type { Differences, DifferenceCounts } from '../model';

/** An object that is in only one of two trees, or differs between them. */
export interface Difference {
  change: 'added' | 'removed' | 'changed';
  path: string;
  kind: string;
}

export type ComparedObject = Pick<ContentsObject, 'path' | 'kind' | 'fingerprint'>;

/** The contents of a backup or a cluster, or what the index has of them. */
export interface ComparedTree {
  /** Iterates over the objects in path order, starting at a path. */
  walk(from?: string): AsyncIterable<ComparedObject, undefined>;
  readonly coverage?: readonly CoverageRule[] | undefined;
}

/**
 * Returns the differences from `before` to `after`, in path order. Both trees are walked once, side by side, so only
 * the result takes memory. `next` continues after the limit.
 *
 * @returns `notCompared`: how many objects are in only one tree because the other is a partial backup
 */
export async function compareContents(
  before: ComparedTree,
  after: ComparedTree,
  { from, limit }: ContentsQuery,
  signal: AbortSignal,
): Promise<{ differences: Difference[]; notCompared: number; next?: string }> {
  const differences: Difference[] = [];
  let notCompared = 0;
  const onNotCompared = () => {
    notCompared++;
  };
  for await (const difference of differencesFrom(from, before, after, signal, onNotCompared)) {
    if (differences.length === limit) return { differences, notCompared, next: difference.path };
    differences.push(difference);
  }
  return { differences, notCompared };
}

async function* differencesFrom(
  from: string | undefined,
  before: ComparedTree,
  after: ComparedTree,
  signal: AbortSignal,
  onNotCompared: () => void,
): AsyncGenerator<Difference, undefined> {
  const old = before.walk(from)[Symbol.asyncIterator]();
  const now = after.walk(from)[Symbol.asyncIterator]();
  const step = async (walk: AsyncIterator<ComparedObject, undefined>) => (await walk.next()).value;
  let was = await step(old);
  let is = await step(now);
  while (was !== undefined || is !== undefined) {
    throwIfCancelled(signal);
    const order = was === undefined ? 1 : is === undefined ? -1 : comparePaths(was.path, is.path);
    const change = order < 0 ? 'removed' : order > 0 ? 'added' : 'changed';
    const { path, kind } = (order > 0 ? is : was) as ComparedObject;
    const other = order < 0 ? after : before;
    if (order !== 0 && !isCovered(other.coverage, path)) onNotCompared();
    else if (order !== 0 || was?.fingerprint !== is?.fingerprint) yield { change, path, kind };
    if (order <= 0) was = await step(old);
    if (order >= 0) is = await step(now);
  }
}

/** Whether a backup would contain the object at this path, if the cluster had it. */
export function isCovered(coverage: readonly CoverageRule[] | undefined, path: string): boolean {
  const applies = ({ prefix, depth }: CoverageRule) =>
    path.startsWith(prefix) && path.split('/').length >= depth;
  return coverage?.find(applies)?.isCovered ?? true;
}

export function countByKind(differences: readonly Difference[]): DifferenceCounts {
  const counts = new Map<string, Differences>();
  for (const one of differences) addDifference(counts, one);
  return sortedByKind(counts);
}

function addDifference(kinds: Map<string, Differences>, { kind, change }: Difference): void {
  const counts = kinds.get(kind) ?? { added: 0, removed: 0, changed: 0 };
  counts[change]++;
  kinds.set(kind, counts);
}

function sortedByKind(kinds: ReadonlyMap<string, Differences>): DifferenceCounts {
  return Object.fromEntries([...kinds].sort(([a], [b]) => (a < b ? -1 : 1)));
}

/** Adds up the counts of all kinds. */
export function totalDifferences(kinds: DifferenceCounts): Differences {
  const all = { added: 0, removed: 0, changed: 0 };
  for (const { added, removed, changed } of Object.values(kinds)) {
    all.added += added;
    all.removed += removed;
    all.changed += changed;
  }
  return all;
}
