/** Runs jobs side by side, as far as the cores and the time allow. */
import type { Job } from './jobs';
import { hasFailed, type Outcome } from './outcome';
import type { Suite } from './suites';

export interface Estimate {
  seconds: number;
  cpuSeconds: number;
}

export interface Queues {
  /** These run, however long they take. */
  required: Job[];
  /** These run afterwards, in this order, if they are expected to end in time. */
  optional: Job[];
}

/** A process that runs jobs: see `JobProcess`. */
export interface Lane {
  run: (job: Job) => Promise<Outcome>;
  end: () => Promise<string | undefined>;
}

export interface Machine {
  cores: number;
  openLane: (job: Job) => Lane;
  estimate: (job: Job) => Estimate;
  secondsLeft: () => number;
  /** Resolves after a moment: with true, if CPU time was left unused meanwhile. */
  watchIdle: () => Promise<boolean>;
  onOutcome: (outcome: Outcome) => void;
}

/** Jobs wait for their servers, so more of them run than there are cores. Too many would run into time limits. */
const usualLanes = (cores: number): number => cores + 1;
const mostLanes = (cores: number): number => cores * 4;

/** Returns the outcomes. Jobs that did not run stay in the queues. */
export async function runJobs(queues: Queues, machine: Machine): Promise<Outcome[]> {
  const outcomes: Outcome[] = [];
  const preparing = new Set(queues.required.map(({ name }) => name));
  /** The suite of each running lane. */
  const lanes = new Map<Promise<void>, Suite>();
  let wantedLanes = usualLanes(machine.cores);
  let notify = (): void => undefined;

  const isReady = (job: Job): boolean => !job.suite.needs.some((name) => preparing.has(name));

  /** The optional jobs that the remaining time is expected to be enough for. */
  function fitting(): Job[] {
    const seconds = machine.secondsLeft();
    let cpuSeconds = seconds * machine.cores;
    return queues.optional.filter((job) => {
      const estimate = machine.estimate(job);
      if (estimate.seconds > seconds || estimate.cpuSeconds > cpuSeconds) return false;
      cpuSeconds -= estimate.cpuSeconds;
      return true;
    });
  }

  function take(isWanted: (job: Job) => boolean): Job | undefined {
    const isRequired = queues.required.length > 0;
    const job = (isRequired ? queues.required : fitting()).filter(isReady).find(isWanted);
    const queue = isRequired ? queues.required : queues.optional;
    if (job !== undefined) queue.splice(queue.indexOf(job), 1);
    return job;
  }

  /** A worker goes on with its suite, because its servers are running. A failed test may have left them in any state. */
  function takeAfter(last: Outcome): Job | undefined {
    const isCrowded = lanes.size > wantedLanes + 1;
    if (last.job.command !== undefined || hasFailed(last) || isCrowded) return;
    return take(({ suite }) => suite === last.job.suite);
  }

  async function runLane(first: Job): Promise<void> {
    const lane = machine.openLane(first);
    for (let job: Job | undefined = first; job !== undefined;) {
      const outcome: Outcome = await lane.run(job);
      job = takeAfter(outcome);
      const problem = job === undefined ? await lane.end() : undefined;
      outcome.problem ??= problem;
      if (!hasFailed(outcome)) preparing.delete(outcome.job.name);
      outcomes.push(outcome);
      machine.onOutcome(outcome);
    }
  }

  function fillLanes(): void {
    while (lanes.size < wantedLanes) {
      // A second worker for a suite would start its servers again.
      const open = new Set(lanes.values());
      const job = take(({ suite }) => !open.has(suite)) ?? take(() => true);
      if (job === undefined) return;
      const lane: Promise<void> = runLane(job).then(() => {
        lanes.delete(lane);
        fillLanes();
        notify();
      });
      lanes.set(lane, job.suite);
    }
  }

  fillLanes();
  while (lanes.size > 0) {
    const allDone = new Promise<undefined>((resolve) => {
      notify = () => void (lanes.size === 0 && resolve(undefined));
    });
    const isIdle = await Promise.race([machine.watchIdle(), allDone]);
    const wanted = isIdle === true ? lanes.size + 1 : wantedLanes - 1;
    wantedLanes = Math.max(usualLanes(machine.cores), Math.min(wanted, mostLanes(machine.cores)));
    fillLanes();
  }
  return outcomes;
}
