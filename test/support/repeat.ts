import type { TestCounts } from './reporter';

/**
 * The tag `@repeatable` in the title of a test or a suite allows a second run after a failure. It is for tests that
 * drive a browser or wait for a real server, which a busy machine can slow down beyond any time limit. In such a suite,
 * `@once` marks a test of locks, crashes or concurrency: its rare failure is what it looks for.
 */
function mayRepeat(fullTitle: string): boolean {
  return fullTitle.includes('@repeatable') && !fullTitle.includes('@once');
}

/** Whether all failures allow a second run. One outside of any test, such as an editor that did not start, does not. */
export function mayRunAgain({ failures }: TestCounts): boolean {
  return failures.every((failure) => mayRepeat(failure.split('\n', 1).join()));
}

/** Counts the tests that passed only in the second run. A failed hook keeps several tests from running. */
export function countRepeated(first: TestCounts, second: TestCounts): number {
  return Math.max(first.failed, second.passed - first.passed);
}
