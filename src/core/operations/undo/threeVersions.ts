import { isUtf8 } from 'node:buffer';
import { compareContents, type Difference, isCovered } from '../../contents/compare';
import { throwIfCancelled } from '../../errors';
import type { UndoChange, UndoVersion } from '../../model/changeTypes';
import type { UndoChoices } from '../../model/plan';
import type { Contents, ContentsObject, Undoer, UndoRequest, UndoWrite } from '../../ports';
import { defined } from '../../util/defined';
import { areSame } from '../sameVersion';
import { chooser } from './selection';

/** These limits keep a plan small enough to send and to print. */
const MAX_TEXT_LENGTH = 4096;
const MAX_CONFLICTS_WITH_TEXT = 1000;

type Trees = Pick<UndoRequest, 'from' | 'to' | 'now'>;

export interface Comparison extends Omit<UndoRequest, 'writes' | 'choices'> {
  undoer: Undoer;
  /** The kinds of objects that can be undone. */
  kinds: readonly string[];
  anyKind: boolean;
  /** `to` is a backup of the cluster that `now` shows, so their indexes can be compared. */
  isSameCluster: boolean;
}

/** Decides for each object that differs between the backups what an undo does with it. */
export async function decideChanges(
  comparison: Comparison,
  choices: UndoChoices,
  signal: AbortSignal,
): Promise<UndoChange[]> {
  const { from, to, now, undoer, kinds, anyKind } = comparison;
  const isChosen = chooser(choices);
  const { overwrite = [] } = choices;
  const isOverwritten = chooser({
    only: overwrite === 'all' ? undefined : overwrite,
    except: choices.keep,
  });
  const changes: UndoChange[] = [];
  let conflicts = 0;
  for (const difference of await allDifferences(from, to, signal)) {
    throwIfCancelled(signal);
    const { path } = difference;
    const versions = versionsOf(difference, comparison);
    const group = defined({ partOf: undoer.partOf?.(versions) });
    const common = { ...difference, ...group, id: path, name: path, chosen: isChosen(path) };
    const gap = coverageGap(versions, comparison);
    const needless = undoer.leaveReason?.(versions);
    if (gap !== undefined) {
      changes.push({ ...common, action: 'cannot', code: 'notCovered', reason: gap });
    } else if (await areSame(undoer, versions.from, versions.to)) {
      const reason = 'It differs only in what the cluster sets itself, such as IDs and times.';
      changes.push({ ...common, action: 'leave', reason: needless ?? reason });
    } else if (anyKind ? undoer.otherKindReason?.(versions) : !kinds.includes(difference.kind)) {
      const reason =
        undoer.otherKindReason?.(versions) ?? 'Undo does not support this type of object.';
      changes.push({ ...common, action: 'cannot', code: 'otherKind', reason });
    } else if (needless !== undefined) {
      changes.push({ ...common, action: 'leave', reason: needless });
    } else if (versions.now === undefined && !isCovered(now.coverage, difference.path)) {
      const reason = 'It is excluded now, or could not be read from the cluster.';
      changes.push({ ...common, action: 'cannot', code: 'notCovered', reason });
    } else {
      const change = { ...common, ...defined({ version: versionOf(undoer, versions.now) }) };
      if (await areSame(undoer, versions.now, versions.from)) {
        changes.push({ ...change, action: 'leave' });
        continue;
      }
      const reason = undoer.isUnfinished?.(versions)
        ? undefined
        : await conflictReason(versions, comparison);
      const write = versions.from ? (versions.now ? 'update' : 'create') : 'delete';
      if (reason === undefined) changes.push({ ...change, action: write });
      else {
        const conflict = await showVersions(versions, ++conflicts <= MAX_CONFLICTS_WITH_TEXT);
        const destructive = isOverwritten(path);
        const action = destructive ? write : 'conflict';
        changes.push({ ...change, action, reason, conflict, destructive });
      }
    }
  }
  return changes;
}

/** Includes the objects that only one tree covers, so that they can be named. */
export async function allDifferences(
  before: Contents,
  after: Contents,
  signal: AbortSignal,
): Promise<Difference[]> {
  const whole = (contents: Contents) => ({ walk: () => contents.walk() });
  const all = { limit: Infinity };
  return (await compareContents(whole(before), whole(after), all, signal)).differences;
}

function versionsOf(
  { path, kind }: Pick<Difference, 'path' | 'kind'>,
  { from, to, now }: Trees,
): UndoWrite {
  return { path, kind, from: from.find(path), to: to.find(path), now: now.find(path) };
}

/** Loads a version each time that it is read. All versions of many objects would take kilobytes for each. */
export class LazyWrite implements UndoWrite {
  readonly path: string;
  readonly kind: string;
  readonly #trees: Trees;

  constructor({ path, kind }: Pick<Difference, 'path' | 'kind'>, trees: Trees) {
    this.path = path;
    this.kind = kind;
    this.#trees = trees;
  }

  get from() {
    return this.#trees.from.find(this.path);
  }

  get to() {
    return this.#trees.to.find(this.path);
  }

  get now() {
    return this.#trees.now.find(this.path);
  }
}

export function versionOf(undoer: Undoer, now: ContentsObject | undefined): string | undefined {
  return now && undoer.version(now);
}

/** An object that is missing from a partial backup may have existed. */
function coverageGap(versions: UndoWrite, trees: Trees): string | undefined {
  const side = (['from', 'to'] as const).find(
    (one) => versions[one] === undefined && !isCovered(trees[one].coverage, versions.path),
  );
  if (side === undefined) return undefined;
  return `The ${side === 'from' ? 'earlier' : 'later'} backup is partial, and does not cover it.`;
}

async function conflictReason(
  { to, now }: UndoWrite,
  { undoer, isSameCluster }: Comparison,
): Promise<string | undefined> {
  if (!(await areSame(undoer, now, to))) {
    const what = now === undefined ? 'deleted' : to === undefined ? 'created again' : 'changed';
    return `It was ${what} after the later backup.`;
  }
  return isSameCluster && to && now && undoer.wasRewritten?.(to, now) === true
    ? 'It was written again after the later backup, and has the same value as then.'
    : undefined;
}

async function showVersions({ from, to, now }: UndoWrite, withText: boolean) {
  const show = async (object: ContentsObject | undefined): Promise<UndoVersion | undefined> => {
    if (object === undefined) return undefined;
    const { size, facts } = object;
    if (!withText) return { size, facts };
    const { bytes, masked } = await object.content(false);
    if (!isUtf8(bytes) || bytes.includes(0)) return { size, facts };
    // Decoding only the beginning does not keep the whole value in memory.
    const text = bytes.toString('utf8', 0, MAX_TEXT_LENGTH);
    const truncated = bytes.length > MAX_TEXT_LENGTH;
    return { size, facts, text, ...(truncated && { truncated }), ...(masked && { masked }) };
  };
  return defined({ from: await show(from), to: await show(to), now: await show(now) });
}
