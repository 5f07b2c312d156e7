/** Prints the progress and the result of a run. */
import { countRepeated } from '../support/repeat';
import type { Job } from './jobs';
import { findProblem, hasFailed, hasPassed, type Outcome } from './outcome';

const SLOWEST_JOBS = 15;
/** Jobs that pass sooner are only counted. */
const PRINTED_FROM_SECONDS = 5;

const sum = (outcomes: readonly Outcome[], value: (outcome: Outcome) => number): number =>
  outcomes.reduce((total, outcome) => total + value(outcome), 0);

const repeatedTests = ({ firstRun, counts }: Outcome): number =>
  firstRun === undefined ? 0 : countRepeated(firstRun, counts);

function formatLine(name: string, outcomes: readonly Outcome[]): string {
  const state = outcomes.some(hasFailed) ? 'FAILED' : outcomes.every(hasPassed) ? 'ok' : 'part';
  const figure = (value: (outcome: Outcome) => number) =>
    String(Math.round(sum(outcomes, value))).padStart(5);
  const times = `${figure(({ seconds }) => seconds)} s ${figure(({ cpuSeconds }) => cpuSeconds)} s of CPU`;
  const tests = figure(({ counts }) => counts.passed + counts.failed);
  return `${state.padEnd(7)}${times} ${tests} tests  ${name}`;
}

export function printOutcome(outcome: Outcome): void {
  if (hasPassed(outcome) && outcome.seconds < PRINTED_FROM_SECONDS) return;
  if (hasFailed(outcome)) console.log(`\n${outcome.output}`);
  console.log(formatLine(outcome.job.name, [outcome]));
}

/** Prints the summary. Its last line has the counts, also of jobs that failed without a failed test. */
export function printSummary(
  outcomes: readonly Outcome[],
  notRun: readonly Job[],
  time: string,
): void {
  console.log('\nThe most CPU time');
  const slowest = outcomes.toSorted((a, b) => b.cpuSeconds - a.cpuSeconds).slice(0, SLOWEST_JOBS);
  for (const outcome of slowest) console.log(formatLine(outcome.job.name, [outcome]));
  console.log('\nAll suites');
  for (const name of new Set(outcomes.map(({ job }) => job.suite.name).sort())) {
    console.log(
      formatLine(
        name,
        outcomes.filter(({ job }) => job.suite.name === name),
      ),
    );
  }
  if (notRun.length > 0) {
    console.log(`\nNot run (${notRun.length}): ${notRun.map(({ name }) => name).join(', ')}`);
  }
  for (const part of new Set(outcomes.flatMap(({ counts }) => counts.missing))) {
    console.log(`\nNot tested: ${part}`);
  }
  for (const outcome of outcomes) {
    const { job, counts, firstRun } = outcome;
    const problem = findProblem(outcome);
    for (const failure of firstRun?.failures ?? [])
      console.log(`\nREPEATED in ${job.name}: ${failure}`);
    if (problem !== undefined) console.log(`\nFAILED: ${job.name}: ${problem}`);
    for (const failure of counts.failures) console.log(`\nFAILED in ${job.name}: ${failure}`);
  }
  const repeated = sum(outcomes, repeatedTests);
  const passed = sum(outcomes, ({ counts }) => counts.passed) - repeated;
  const failed = sum(outcomes.filter(hasFailed), ({ counts }) => Math.max(counts.failed, 1));
  console.log(`\n${time}`);
  console.log(`${repeated} repeated: failed at first, and succeeded when run again`);
  console.log(`${passed} passed, ${failed} failed`);
}
