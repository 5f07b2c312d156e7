/** The command line of the test runner. test/README.md explains its options. */
import { rmSync } from 'node:fs';
import { availableParallelism } from 'node:os';
import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { mayRunAgain } from '../support/repeat';
import { Checkout } from './changes';
import { chooseJobs, findJobs, UsageError } from './choose';
import { measureMachine } from './cpuTime';
import { JobProcess, outputFolder, stopAllProcesses } from './jobProcess';
import { allJobs } from './jobs';
import { findProblem, hasFailed, hasPassed, type Outcome } from './outcome';
import { parsePart } from './parts';
import { readEstimates, recordOutcome, saveTimes } from './records';
import { printOutcome, printSummary } from './report';
import { type Machine, runJobs } from './schedule';

/** More failed jobs than this are not caused by a busy machine. */
const MAX_REPEATED_JOBS = 4;
const IDLE_BELOW = 0.85;
const WATCH_IDLE_MS = 5000;

const { values: options, positionals: names } = parseArgs({
  allowPositionals: true,
  options: {
    minutes: { type: 'string' },
    part: { type: 'string' },
    continue: { type: 'boolean', default: false },
    list: { type: 'boolean', default: false },
    'save-times': { type: 'boolean', default: false },
  },
});

const minutes = Number(options.minutes ?? 0);
let isInterrupted = false;

/** The time includes installing and building, which this process did first. */
const elapsedSeconds = (): number => process.uptime();

function describeMachine(checkout: Checkout): Machine {
  const usedShare = measureMachine();
  const estimate = readEstimates();
  return {
    cores: availableParallelism(),
    openLane: (job) => new JobProcess(job, estimate),
    estimate,
    secondsLeft: () => minutes * 60 - elapsedSeconds(),
    watchIdle: () =>
      sleep(WATCH_IDLE_MS, undefined, { ref: false }).then(() => usedShare() < IDLE_BELOW),
    onOutcome: (outcome) => {
      printOutcome(outcome);
      recordOutcome(outcome, checkout.tree);
    },
  };
}

/** Runs failed jobs again, each alone, if all their failures allow that. Returns the outcomes that count. */
async function repeatFailed(outcomes: Outcome[], machine: Machine): Promise<Outcome[]> {
  const failed = outcomes.filter(hasFailed);
  const isRepeatable = (first: Outcome) =>
    findProblem(first) === undefined && mayRunAgain(first.counts);
  if (failed.length > MAX_REPEATED_JOBS || !failed.every(isRepeatable)) return outcomes;
  const counted = outcomes.filter((outcome) => !failed.includes(outcome));
  for (const first of failed) {
    if (isInterrupted) break;
    console.log(`\nRunning ${first.job.name} again, alone`);
    const [second] = await runJobs({ required: [first.job], optional: [] }, machine);
    counted.push(
      second !== undefined && hasPassed(second) ? { ...second, firstRun: first.counts } : first,
    );
  }
  return counted;
}

async function main(): Promise<number> {
  if (options['save-times']) {
    saveTimes(findJobs(allJobs(), ['all', 'always']));
    return 0;
  }
  if (Number.isNaN(minutes)) throw new UsageError('--minutes takes a number, such as 20.');
  const part = options.part === undefined ? undefined : parsePart(options.part);
  if (options.part !== undefined && part === undefined)
    throw new UsageError('--part takes the part and the number of parts, such as 2/4.');
  const checkout = new Checkout();
  if (checkout.tree === '') {
    console.log(
      "Git can't read this checkout, so no file counts as changed, and no job as passed.",
    );
  }
  const { queues, reasons } = chooseJobs(checkout, {
    names,
    fillsTime: options.minutes !== undefined,
    skipsPassed: options.continue,
    part,
  });
  if (options.list) {
    for (const job of [...queues.required, ...queues.optional]) {
      console.log(`${job.name}\t${reasons.get(job) ?? 'required'}`);
    }
    return 0;
  }
  // Jobs lead their own process groups, so they would outlive a crash of this process.
  process.once('exit', stopAllProcesses);
  for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP']) {
    process.on(signal, () => {
      isInterrupted = true;
      queues.required.length = queues.optional.length = 0;
      stopAllProcesses();
    });
  }
  rmSync(outputFolder, { recursive: true, force: true });
  const usedShare = measureMachine();
  const machine = describeMachine(checkout);
  const required = new Set(queues.required);
  let requiredSeconds = 0;
  const onOutcome = (outcome: Outcome): void => {
    if (required.has(outcome.job)) requiredSeconds = elapsedSeconds();
    if (!isInterrupted) machine.onOutcome(outcome);
  };
  const firstRuns = await runJobs(queues, { ...machine, onOutcome });
  const outcomes = isInterrupted
    ? []
    : await repeatFailed(firstRuns, { ...machine, onOutcome: printOutcome });
  if (isInterrupted) {
    console.log('\nInterrupted. To go on, run the same command with --continue.');
    return 1;
  }
  const busy = `with the cores ${Math.round(100 * usedShare())}% busy`;
  const ofRequired =
    options.minutes === undefined
      ? ''
      : `; the required jobs ended after ${Math.round(requiredSeconds)} s`;
  const time = `${Math.round(elapsedSeconds())} s in all, ${busy}${ofRequired}`;
  printSummary(outcomes, [...queues.required, ...queues.optional], time);
  return outcomes.some(hasFailed) ? 1 : 0;
}

void main().then(
  (code) => (process.exitCode = code),
  (error: unknown) => {
    console.error(error instanceof UsageError ? error.message : error);
    process.exit(2);
  },
);
