import type { Amount, Loss } from '../model/inventory';
import type { Alarm } from '../model/lossCauses';

/** A place as its last good backup has it. It has a `cause` if it was lost before the previous backup. */
export type State = Omit<Loss, 'cause'> & { cause?: string | undefined };

/** A place that the new backup has read. */
interface Change {
  was: State;
  /** As the previous backup has it. */
  previous: Amount | undefined;
  now: Amount;
  /** As `Loss.hasConflicts` in the previous backup. */
  hadConflicts?: boolean | undefined;
  /** A restore has written it since its last good backup. */
  isRestored: boolean;
  /** A restore has written it since the previous backup. */
  isJustRestored: boolean;
}

/** With fewer files and bytes, large changes are ordinary. */
export const NOTABLE = { files: 10, bytes: 10_000 };
/** With this share of its size, a place can have its contents back. */
export const NEARLY_ALL = 0.9;

/** The strongest evidence comes first. */
const RULES: readonly (readonly [Alarm, (change: Change) => boolean])[] = [
  ['unmounted', hasLostMount],
  ['unmounted', hasLostShare],
  ['moved', isOnOtherNode],
  ['replaced', isMadeAgain],
  ['tablesLost', hasLostMostTables],
  ['emptied', hasLostMostContents],
  ['emptied', isStillMissing],
];

const DELETIONS: readonly unknown[] = ['replaced', 'dropped', 'tablesLost'] satisfies Alarm[];

/** Returns how a place has lost its contents, if it has. */
export function lossIn(change: Change): Alarm | undefined {
  const [cause] = RULES.find(([, applies]) => applies(change)) ?? [];
  // A program that creates its tables again must not turn their loss into one that may be normal.
  return cause === 'emptied' && DELETIONS.includes(change.was.cause) ? 'replaced' : cause;
}

/** Projects and namespaces have no bytes. */
export function sizeOf({ files, bytes }: Amount, was: Amount): number {
  return was.bytes > 0 ? bytes : files;
}

function hasLostMount({ was, now: { mount, inner } }: Change): boolean {
  if (was.mount !== undefined && mount !== undefined && mount.length < was.mount.length)
    return true;
  return inner !== undefined && was.inner?.some((point) => !inner.includes(point)) === true;
}

/** The node shows the folder below the mount point. The share's own files were not seen, so they may still exist. */
function hasLostShare(change: Change): boolean {
  const { was, now } = change;
  return was.sharedAs !== undefined && now.sharedAs === undefined && hasLostMostContents(change);
}

function isOnOtherNode({ was, now }: Change): boolean {
  return areKnownToDiffer(was.node, now.node);
}

function isMadeAgain(change: Change): boolean {
  const { was, now, isRestored } = change;
  if (!areKnownToDiffer(was.instance, now.instance)) return false;
  if (!isRestored) return now.files !== was.files || now.bytes !== was.bytes;
  if (!hasComparableBytes(change)) return false;
  return now.files < was.files * NEARLY_ALL || now.bytes < was.bytes * NEARLY_ALL;
}

function hasLostMostTables({ was: { tables = 0 }, now }: Change): boolean {
  return now.tables !== undefined && now.tables * 2 < tables;
}

/** A program that finds its folder empty often writes a few new files. */
function hasLostMostContents(change: Change): boolean {
  const { was, now } = change;
  if (now.files === 0) return true;
  if (!areCountedAlike(was, now)) return false;
  const hadMany = was.files >= NOTABLE.files;
  if (hadMany && now.files * 2 < was.files && now.bytes * 2 < was.bytes) return true;
  const isNotable =
    hadMany || was.bytes >= NOTABLE.bytes || now.files < was.files || now.bytes === 0;
  return isNotable && hasComparableBytes(change) && now.bytes * 10 < was.bytes;
}

/** What comes back does so at once. What grows slowly is new data. */
function isStillMissing(change: Change): boolean {
  const { was, previous, now, isJustRestored } = change;
  if (was.cause === undefined) return false;
  const isComparable = hasComparableBytes(change);
  // Tables that were loaded from a dump have no unused space, so they can be much smaller.
  if (isJustRestored && (!isComparable || now.tables !== undefined)) return false;
  const [size, sizeNow] = [sizeOf(was, was), sizeOf(now, was)];
  const wasOnlyAway = was.cause !== 'emptied' && !DELETIONS.includes(was.cause);
  if (wasOnlyAway) return isComparable && sizeNow < size / 2;
  if (!areCountedAlike(was, now)) return true;
  if (previous === undefined) return sizeNow < size / 2;
  // An earlier restore has brought back the rest.
  if (isJustRestored && change.hadConflicts) return sizeNow < size * NEARLY_ALL;
  const gained = sizeNow - sizeOf(previous, was);
  return sizeNow < size * NEARLY_ALL || gained < (size - (was.left ?? 0)) / 2;
}

/** A server's log swings in size, and a dump is not as large as the files. */
function hasComparableBytes({ was, now }: Change): boolean {
  return now.hasDatabase !== true && areCountedAlike(was, now);
}

function areKnownToDiffer(was: string | undefined, now: string | undefined): boolean {
  return Boolean(was) && Boolean(now) && was !== now;
}

function areCountedAlike(was: Amount, now: Amount): boolean {
  return was.isDumped === now.isDumped && was.isCopied === now.isCopied;
}
