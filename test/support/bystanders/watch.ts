/** Finds what an operation has changed although its plan did not show it. */
import assert from 'node:assert/strict';

/** What exists, by paths as `ls` prints them. A value is any text that changes with the object. */
export type Recording = Record<string, string>;

/** Reads with the vendor's programs or API, never with the product's code. */
export type Recorder = () => Promise<Recording>;

/** What a plan has shown. Each path includes the paths below it. */
export interface Shown {
  /** These may be created, changed or deleted. */
  changes?: readonly string[];
  /** These may only be created. */
  additions?: readonly string[];
}

export interface Difference {
  path: string;
  before: string | undefined;
  after: string | undefined;
}

export function combineRecorders(...recorders: Recorder[]): Recorder {
  return async () => {
    const recordings = await Promise.all(recorders.map((record) => record()));
    return Object.fromEntries(recordings.flatMap((recording) => Object.entries(recording)));
  };
}

export function isAtOrBelow(path: string, parents: readonly string[]): boolean {
  return parents.some((parent) => `${path}/`.startsWith(parent.replace(/\/?$/, '/')));
}

export function findDifferences(before: Recording, after: Recording): Difference[] {
  const paths = [...new Set([...Object.keys(before), ...Object.keys(after)])].sort();
  return paths
    .map((path) => ({ path, before: before[path], after: after[path] }))
    .filter((difference) => difference.before !== difference.after);
}

/**
 * Runs an operation, and fails if it has changed anything that was not shown.
 *
 * @returns the paths that it has changed
 */
export async function changesOnly(
  { changes = [], additions = [] }: Shown,
  record: Recorder,
  operation: () => Promise<unknown>,
): Promise<string[]> {
  const recorded = await record();
  assert.notDeepEqual(recorded, {}, 'There are no bystanders.');
  await operation();
  const differences = findDifferences(recorded, await record());
  const isShown = ({ path, before }: Difference) =>
    isAtOrBelow(path, changes) || (before === undefined && isAtOrBelow(path, additions));
  const notShown = differences.filter((difference) => !isShown(difference));
  const lines = notShown.map(
    ({ path, before = 'absent', after = 'absent' }) => `${path}\n  was ${before}\n  is  ${after}`,
  );
  assert.ok(lines.length === 0, `The plan did not show these changes:\n${lines.join('\n')}`);
  return differences.map(({ path }) => path);
}

/** Returns an object as a recorded value, without the members that change by themselves. */
export function textWithout(value: unknown, ...members: string[]): string {
  return JSON.stringify(value, (name, member: unknown) =>
    members.includes(name) ? undefined : member,
  );
}
