import type { Amount, Inventory, Loss, LossCause } from '../inventory';

/** A place as its last good backup has it. It has a `cause` if it was lost before the previous backup. */
export type State = Omit<Loss, 'cause'> & { cause?: string };

interface Comparison {
  /** What the previous backup has stored, and what the new one has. */
  before: Inventory['stored'];
  now: Inventory['stored'];
  /** Whether the new backup did not try to read a place, or failed to. */
  isUnread(id: string): boolean;
  /** Whether a place has lost the labels that selected it. */
  isUnlabelled?(id: string): boolean;
  /** The ID under which a restore has written a place since. */
  movedTo?(was: State): string | undefined;
  /** Whether a restore may have run after this time. */
  isRestoredSince(time: string): boolean;
}

/** With fewer files and bytes, large changes are ordinary. */
const NOTABLE = { files: 10, bytes: 10_000 };

/** Returns the places that a new backup does not have as they were. */
export function findLosses(states: readonly State[], comparison: Comparison): Loss[] {
  const { now } = comparison;
  const data = states.filter(({ cause, bytes }) => cause === undefined && bytes > 0);
  const idNow = (was: State) => (now[was.id] ? was.id : (comparison.movedTo?.(was) ?? was.id));
  const isAllGone =
    data.length > 0 && data.map(idNow).every((id) => !now[id] && !comparison.isUnread(id));
  const moved = states.filter(({ cause }) => cause === 'moved');
  const usedDisks = new Set(Object.values(now).map(({ mount }) => mount));
  const absenceOf = ({ id, cause, mount = '/' }: State): string => {
    if (comparison.isUnread(id)) return cause ?? 'gone';
    if (comparison.isUnlabelled?.(id) === true) return 'unlabelled';
    if (cause === 'allGone' || (cause === undefined && isAllGone)) return 'allGone';
    return mount === '/' || usedDisks.has(mount) ? 'gone' : 'unmounted';
  };
  return states.flatMap((was): Loss[] => {
    const currentId = idNow(was);
    const amount = now[currentId];
    if (amount === undefined) return [{ ...was, cause: absenceOf({ ...was, id: currentId }) }];
    // A place that is back on its first node does not miss the other node's files.
    const isBack = moved.some(({ id, node }) => id === was.id && node === amount.node);
    if (isBack && was.node !== amount.node) return [];
    // A moved place has other disks, so only its contents are compared.
    const { mount: _mount, inner: _inner, node: _node, instance: _instance, ...contents } = was;
    const cause = causeOf(
      currentId === was.id ? was : { ...contents, id: currentId },
      amount,
      comparison,
    );
    if (cause === undefined) return [];
    return [{ ...was, cause, left: Math.min(was.left ?? Infinity, sizeOf(amount, was)) }];
  });
}

function causeOf(was: State, now: Amount, comparison: Comparison): LossCause | undefined {
  const between = comparison.before[was.id];
  if (hasLostMount(was, now)) return 'unmounted';
  if (was.node && now.node && was.node !== now.node) return 'moved';
  if (was.isDumped !== now.isDumped) {
    // Tables and files can't be compared.
    const isOther = !!was.instance && !!now.instance && was.instance !== now.instance;
    const isLost = (isOther || was.cause !== undefined) && !comparison.isRestoredSince(was.at);
    return now.files === 0 || isLost ? 'emptied' : undefined;
  }
  if (isEmptied(was, now) || isReplaced(was, now, comparison)) return 'emptied';
  if (was.cause === undefined) return undefined;
  const [size, sizeNow] = [sizeOf(was, was), sizeOf(now, was)];
  if (was.cause !== 'emptied' || between === undefined)
    return sizeNow < size / 2 ? 'emptied' : undefined;
  // What comes back does so at once. What grows slowly is new data.
  const gained = sizeNow - sizeOf(between, was);
  return sizeNow >= size * 0.9 && gained >= (size - (was.left ?? 0)) / 2 ? undefined : 'emptied';
}

function hasLostMount(was: Amount, { mount, inner }: Amount): boolean {
  if (was.mount !== undefined && mount !== undefined && mount.length < was.mount.length)
    return true;
  return inner !== undefined && was.inner?.some((point) => !inner.includes(point)) === true;
}

/** Projects and namespaces have no bytes. */
function sizeOf({ files, bytes }: Amount, was: Amount): number {
  return was.bytes > 0 ? bytes : files;
}

/** A program that finds its folder empty often writes a few new files. */
function isEmptied(was: Amount, now: Amount): boolean {
  if (now.files === 0 || (was.bytes > 0 && now.bytes === 0)) return true;
  const hadMany = was.files >= NOTABLE.files;
  if (hadMany && now.files * 2 < was.files && now.bytes * 2 < was.bytes) return true;
  const isNotable = hadMany || was.bytes >= NOTABLE.bytes || now.files < was.files;
  return isNotable && now.bytes * 10 < was.bytes;
}

/** Whether a place was created again, and did not get its contents back. */
function isReplaced(was: State, now: Amount, comparison: Comparison): boolean {
  if (!was.instance || !now.instance || was.instance === now.instance) return false;
  if (now.files < was.files * 0.9 || now.bytes < was.bytes * 0.9) return true;
  const isEqual = now.files === was.files && now.bytes === was.bytes;
  return !isEqual && !comparison.isRestoredSince(was.at);
}
