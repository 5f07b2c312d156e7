import { writeFileSync } from 'node:fs';
import Mocha from 'mocha';
import type { MissingPart } from '../programs/missingPart';

/** The result of a test run, in the same format for every kind of run. */
export interface TestCounts {
  passed: number;
  failed: number;
  skipped: number;
  /** The failed tests with their errors, printed again at the end of the run. */
  failures: string[];
  /** Programs that this machine lacks, so their tests did not run. With CI set, that is a failure. */
  missing: string[];
}

const MAX_STACK_LINES = 25;

export const isCi = (): boolean => ['1', 'true'].includes(process.env['CI'] ?? '');

/** Writes the counts to the file in CLUSTER_BACKUP_TEST_COUNTS. */
export function writeCounts(counts: TestCounts): void {
  const file = process.env['CLUSTER_BACKUP_TEST_COUNTS'];
  if (file !== undefined) writeFileSync(file, JSON.stringify(counts));
}

export function emptyCounts(): TestCounts {
  return { passed: 0, failed: 0, skipped: 0, failures: [], missing: [] };
}

/** Returns counts that are updated while the tests run. */
export function collectCounts(runner: Mocha.Runner): TestCounts {
  const events = Mocha.Runner.constants;
  const counts = emptyCounts();
  const fail = (test: Mocha.Runnable, error: unknown): void =>
    recordFailure(counts, test.fullTitle(), error);
  runner.on(events.EVENT_TEST_PASS, () => (counts.passed += 1));
  // Mocha's `this.retries()` would hide a failure.
  runner.on(events.EVENT_TEST_RETRY, fail);
  runner.on(events.EVENT_TEST_PENDING, () => (counts.skipped += 1));
  const lacking = new Map<Mocha.Suite | undefined, MissingPart>();
  runner.on(events.EVENT_TEST_FAIL, (test: Mocha.Runnable, error: unknown) => {
    // If a suite lacks a program, its cleanup hooks fail for the same reason.
    const isCleanup = test instanceof Mocha.Hook && test.title.startsWith('"after');
    const known = isCleanup ? lacking.get(test.parent) : undefined;
    const missing = isMissingPart(error) ? error : known;
    if (missing !== undefined) lacking.set(test.parent, missing);
    fail(test, missing ?? error);
  });
  return counts;
}

/** An error from a parallel worker arrives as a plain object. */
function isError(error: unknown): error is Error {
  return typeof error === 'object' && error !== null && 'message' in error;
}

function isMissingPart(error: unknown): error is MissingPart {
  return isError(error) && error.name === 'MissingPart';
}

/** Counts a failure, or records the missing program that caused it. */
export function recordFailure(counts: TestCounts, title: string, error: unknown): void {
  if (isMissingPart(error) && !isCi()) {
    counts.missing.push(error.message);
    return;
  }
  counts.failed += 1;
  counts.failures.push(`${title}\n${formatFailure(error)}`);
}

/** Returns the indented first lines of the error's stack. */
function formatFailure(error: unknown): string {
  const stack = isError(error) ? (error.stack ?? error.message) : String(error);
  const lines = stack.split('\n').slice(0, MAX_STACK_LINES);
  return lines.map((line) => `    ${line}`).join('\n');
}

/** Prints like the spec reporter, and also writes the counts to a file so that no output has to be parsed. */
export default class CountingReporter extends Mocha.reporters.Spec {
  constructor(runner: Mocha.Runner, options?: Mocha.MochaOptions) {
    super(runner, options);
    const counts = collectCounts(runner);
    runner.once(Mocha.Runner.constants.EVENT_RUN_END, () => {
      writeCounts(counts);
      // A failed test may have left a server open, which would keep the process from ending.
      if (counts.failed > 0) setTimeout(() => process.exit(), 30_000).unref();
    });
  }
}
