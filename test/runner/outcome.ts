import { isCi, type TestCounts } from '../support/reporter';
import type { Job } from './jobs';

/** What one run of a job has shown. */
export interface Outcome {
  job: Job;
  counts: TestCounts;
  /** Why the job's process failed, apart from its tests. */
  problem: string | undefined;
  output: string;
  seconds: number;
  cpuSeconds: number;
  /** If this is a second run, the counts of the first. */
  firstRun?: TestCounts;
}

/** Returns why the job failed, apart from failed tests. */
export function findProblem({ job, counts, problem }: Outcome): string | undefined {
  if (problem !== undefined) return problem;
  const tests = counts.passed + counts.failed + counts.missing.length;
  if (job.files.length > 0 && tests === 0) return 'ran no test';
  if (isCi() && counts.skipped > 0) return `skipped ${counts.skipped}, which CI does not allow`;
  return undefined;
}

export function hasFailed(outcome: Outcome): boolean {
  return findProblem(outcome) !== undefined || outcome.counts.failed > 0;
}

/** A job that lacked a program has neither failed nor passed. */
export function hasPassed(outcome: Outcome): boolean {
  return !hasFailed(outcome) && outcome.counts.missing.length === 0;
}
