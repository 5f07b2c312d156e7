import { throwIfCancelled } from '../errors';
import type { ContentsQuery, ContentsObject, CoverageRule, DatabaseChange } from '../ports';
import { type Fingerprints, isSameVersion, lacksValue } from './fingerprint';
import { comparePaths } from './pathIndex';
import { shownToText } from '../util/fileName';
import { findShare, sharesIn, type SharePaths } from './sharePaths';
import { gitignoreTest } from '../util/gitignore';
import type { Differences, DifferenceCounts } from '../model/model';

/** An object that is in only one of two trees, or differs between them. */
export interface Difference {
  change: 'added' | 'removed' | 'changed';
  path: string;
  kind: string;
}

export type ComparedObject = Pick<ContentsObject, 'path' | 'kind'> & Fingerprints;

export interface Comparison {
  differences: Difference[];
  /** How many objects are in only one tree, because the other does not cover them. */
  notCompared: number;
  /** Those of them that only the earlier tree has, without files, by their first two folders. */
  unread?: Record<string, number>;
  /** How many secrets have a value in only one tree, or were changed and have a value in neither. Absent if there are none. */
  valuesNotCompared?: number;
  databases?: DatabaseChange[];
  /** A difference in a share has only one of these paths. */
  shares?: SharePaths[];
  next?: string;
}

/** The contents of a backup or a cluster, or what the index has of them. */
export interface ComparedTree {
  /** Iterates over the objects in path order, starting at a path. */
  walk(from?: string): AsyncIterable<ComparedObject, undefined>;
  readonly coverage?: readonly CoverageRule[] | undefined;
  /** Returns the path that an object has in `coverage`, if that is another. */
  readonly coveredPath?: ((path: string) => string) | undefined;
}

/**
 * Returns the differences from `before` to `after`, in path order. Both trees are walked once, side by side, so only
 * the result takes memory. `next` continues after the limit.
 */
export async function compareContents(
  before: ComparedTree,
  after: ComparedTree,
  { from, limit }: ContentsQuery,
  signal: AbortSignal,
): Promise<Comparison> {
  const result: Comparison = { differences: [], notCompared: 0 };
  for await (const difference of differencesFrom(from, before, after, signal, result)) {
    if (result.differences.length === limit) return { ...result, next: difference.path };
    result.differences.push(difference);
  }
  return result;
}

/** @param counts gets what is not compared */
async function* differencesFrom(
  from: string | undefined,
  before: ComparedTree,
  after: ComparedTree,
  signal: AbortSignal,
  counts: Comparison,
): AsyncGenerator<Difference, undefined> {
  const repeated = await repeatedCopies(before, after);
  const old = before.walk(from)[Symbol.asyncIterator]();
  const now = after.walk(from)[Symbol.asyncIterator]();
  const step = async (walk: AsyncIterator<ComparedObject, undefined>) => (await walk.next()).value;
  let was = await step(old);
  let is = await step(now);
  while (was !== undefined || is !== undefined) {
    throwIfCancelled(signal);
    const order = was === undefined ? 1 : is === undefined ? -1 : comparePaths(was.path, is.path);
    const object = (order > 0 ? is : was) as ComparedObject;
    const left = order > 0 ? undefined : was;
    const right = order < 0 ? undefined : is;
    const change = changeOf(object, [left, right], [before, after]);
    if (change === 'notCovered') counts.notCompared += findShare(object.path, repeated) ? 0 : 1;
    else if (change !== 'same') yield { change, path: object.path, kind: object.kind };
    if (change === 'notCovered' && left) countUnread(counts, left);
    const lacking = left && right ? [left, right].filter(lacksValue).length : 0;
    if (lacking === 1 || (lacking === 2 && change === 'changed')) {
      counts.valuesNotCompared = (counts.valuesNotCompared ?? 0) + 1;
    }
    if (order <= 0) was = await step(old);
    if (order >= 0) is = await step(now);
  }
}

const FILE_KINDS = ['file', 'directory', 'symlink', 'hardlink', 'character', 'block', 'fifo'];

function countUnread(counts: Comparison, { path, kind }: ComparedObject): void {
  if (FILE_KINDS.includes(kind)) return;
  const parents = path.split('/').slice(0, -1);
  const folder = `${parents.slice(0, 2).join('/')}/`;
  counts.unread ??= {};
  counts.unread[folder] = (counts.unread[folder] ?? 0) + 1;
}

/** Earlier releases have saved a share once for each node. Returns the paths of the copies besides the compared one. */
async function repeatedCopies(before: ComparedTree, after: ComparedTree): Promise<SharePaths[]> {
  if (sharesIn(before).length > 0) return [];
  const copies: SharePaths[] = [];
  for (const [saved, second, ...others] of sharesIn(after)) {
    if (second === undefined) continue;
    for await (const { path } of before.walk(saved)) {
      if (path.startsWith(saved)) copies.push([second, ...others]);
      break;
    }
  }
  return copies;
}

const GENERATED = 'generated ';

/** The kind of an object that the cluster makes and keeps changing. It is browsed and searched, but is no difference. */
export function generatedKind(kind: string): string {
  return GENERATED + kind;
}

type Both<T> = readonly [before: T, after: T];

/** Returns what happened to one object between two trees. A version is undefined if its tree lacks the object. */
export function changeOf(
  { path, kind }: Pick<ComparedObject, 'path' | 'kind'>,
  [was, is]: Both<Fingerprints | undefined>,
  [before, after]: Both<Pick<ComparedTree, 'coverage' | 'coveredPath'>>,
): Difference['change'] | 'same' | 'notCovered' {
  if (kind.startsWith(GENERATED)) return 'same';
  if (was && is ? isSameVersion(was, is) : !was && !is) return 'same';
  const [earlier, later] = [before, after].map(
    ({ coverage, coveredPath }) =>
      coverage?.find((rule) => rule.server && applies(rule, coveredPath?.(path) ?? path))?.server,
  );
  const server = earlier ?? later;
  // A server rewrites its files without any change of its data, and no two dumps have the same bytes.
  if (server?.part === 'files' || (earlier?.digest && earlier.digest === later?.digest))
    return 'same';
  if (was && is) return 'changed';
  const { coverage, coveredPath } = was ? after : before;
  if (!isCovered(coverage, coveredPath?.(path) ?? path)) return server ? 'same' : 'notCovered';
  return was ? 'removed' : 'added';
}

/** Whether a backup would contain the object at this path, if the cluster had it. */
export function isCovered(coverage: readonly CoverageRule[] | undefined, path: string): boolean {
  return ruleThatLeavesOut(coverage, path) === undefined;
}

/** Returns the rule because of which a backup would not contain the object at this path, if there is one. */
export function ruleThatLeavesOut(
  coverage: readonly CoverageRule[] | undefined,
  path: string,
): CoverageRule | undefined {
  const deciding = coverage?.find((rule) => !rule.server && !rule.sharedAs && applies(rule, path));
  return deciding?.isCovered === false ? deciding : undefined;
}

function applies({ prefix, depth, patterns, except, server }: CoverageRule, path: string): boolean {
  if (except && setOf(except).has(path)) return false;
  // A data folder whose files are left to a dump is stored as an empty one.
  if (server && (path === prefix || server.part === 'dump')) return path === prefix;
  return (
    path.startsWith(prefix) &&
    path.split('/').length >= depth &&
    (patterns === undefined || testOf(patterns)(shownToText(path.slice(prefix.length))))
  );
}

const pathSets = new WeakMap<readonly string[], ReadonlySet<string>>();

function setOf(paths: readonly string[]): ReadonlySet<string> {
  const set = pathSets.get(paths) ?? new Set(paths);
  pathSets.set(paths, set);
  return set;
}

const compiledPatterns = new WeakMap<readonly string[], (path: string) => boolean>();

function testOf(patterns: readonly string[]): (path: string) => boolean {
  const test = compiledPatterns.get(patterns) ?? gitignoreTest(patterns);
  compiledPatterns.set(patterns, test);
  return test;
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
