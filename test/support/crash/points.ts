import { firstSeed } from '../seed';

/** Where a process is killed: before or after its nth external change, counted from 1. */
export interface CrashPoint {
  step: number;
  moment: 'before' | 'after';
  change: string;
}

/** Whether to test all cases instead of a random sample. */
export const testsAllCrashes = (): boolean => process.env['CLUSTER_BACKUP_TEST_CRASHES'] === 'all';

function announceSeed(what: string): number {
  const seed = firstSeed();
  console.log(`      ${what} as CLUSTER_BACKUP_TEST_SEED=${seed} says`);
  return seed;
}

/** Picks one of the crash scenarios by the seed, or all if CLUSTER_BACKUP_TEST_CRASHES is `all`. */
export function pickScenarios<T>(scenarios: readonly T[]): readonly T[] {
  if (testsAllCrashes()) return scenarios;
  const at = announceSeed('drawn') % scenarios.length;
  return scenarios.slice(at, at + 1);
}

/**
 * Picks every nth step of a run of unknown length: the seed decides the first one. If CLUSTER_BACKUP_TEST_CRASHES is
 * `all`, picks each step.
 */
export function everyNthStep(n: number): { first: number; stride: number } {
  if (testsAllCrashes()) return { first: 1, stride: 1 };
  return { first: 1 + (announceSeed('killed') % n), stride: n };
}

/**
 * Picks the points at which a process is killed: one for each kind of change, by the seed. If
 * CLUSTER_BACKUP_TEST_CRASHES is `all`, returns the points before and after every change.
 *
 * @param changes all changes of a complete run in order, such as `POST /images/create`
 */
export function crashPoints(changes: readonly string[]): CrashPoint[] {
  const steps = changes.map((change, index) => ({ step: index + 1, change }));
  if (testsAllCrashes()) {
    return steps.flatMap((one) => [
      { ...one, moment: 'before' },
      { ...one, moment: 'after' },
    ]);
  }
  const seed = announceSeed('killed');
  // The same change twice in a row, such as the stop of two services, is one kind.
  const kinds: (typeof steps)[] = [];
  for (const one of steps) {
    const last = kinds.at(-1);
    if (last !== undefined && last[0]?.change === one.change) last.push(one);
    else kinds.push([one]);
  }
  return kinds.flatMap((same, index) => {
    const one = same[seed % same.length];
    return one === undefined
      ? []
      : [{ ...one, moment: (seed + index) % 2 === 0 ? 'before' : 'after' }];
  });
}
