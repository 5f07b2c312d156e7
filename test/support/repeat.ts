import type { FileCounts, TestCounts } from './reporter';

/** More failed files than this are not caused by a busy machine. */
const MAX_REPEATED_FILES = 8;

/**
 * The tag `@repeatable` in the title of a test or a suite allows a second run after a failure. It is for tests that
 * drive a browser or wait for a real server, which a busy machine can slow down beyond any time limit. In such a suite,
 * `@once` marks a test of locks, crashes or concurrency: its rare failure is what it looks for.
 */
function mayRepeat(fullTitle: string): boolean {
  return fullTitle.includes('@repeatable') && !fullTitle.includes('@once');
}

/** Returns the files to run again. There are none if a failure is final anyway. */
export function filesToRepeat({ failed, files }: TestCounts): string[] {
  const failures = Object.entries(files).flatMap(([file, { failedTitles }]) =>
    failedTitles.map((title) => ({ file, title })),
  );
  const names = [...new Set(failures.map(({ file }) => file))];
  // A failure outside any file, such as an editor that did not start, can't be repeated.
  const isFinal = failures.length < failed || !failures.every(({ title }) => mayRepeat(title));
  return isFinal || names.length > MAX_REPEATED_FILES ? [] : names;
}

/** Counts the tests of a file that passed only in its second run. A failed hook keeps several tests from running. */
export function countRepeated(first: FileCounts, passedInSecondRun: number): number {
  return Math.max(first.failedTitles.length, passedInSecondRun - first.passed);
}
