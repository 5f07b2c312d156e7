/** Turns what was asked for into the jobs to run. */
import { ALWAYS, QUICK } from './always';
import { type Checkout, filesUsedBy } from './changes';
import { allJobs, isNamed, type Job, preparations, withoutVariants } from './jobs';
import { findReason, orderByNeed, type Reason } from './order';
import { jobsOfPart, type Part } from './parts';
import { currentVariant, readEstimates, readPass } from './records';
import type { Queues } from './schedule';

export interface Request {
  /** Jobs, their folders, `always` or `all`. Default: the quick tests. */
  names: readonly string[];
  /** Whether the other jobs follow as optional ones. */
  fillsTime: boolean;
  /** Whether to leave out jobs that have passed with exactly these files. */
  skipsPassed: boolean;
  /** Set if other machines run the other parts of the named jobs. */
  part?: Part | undefined;
}

export class UsageError extends Error {}

const NEED_PACKAGE = ['e2e', 'package'];

/** Returns the jobs with these names. Throws for a name without a job, so that a renamed test is not left out. */
export function findJobs(jobs: readonly Job[], names: readonly string[]): Job[] {
  const found = names.flatMap((name) => {
    if (name === 'all') return jobs;
    if (name === 'always') return findJobs(jobs, ALWAYS).map(withoutVariants);
    const named = jobs.filter((job) => isNamed(job, name));
    if (named.length === 0)
      throw new UsageError(
        `No test is called ${name}. To see the names, run: npm test -- all --list`,
      );
    return named;
  });
  return [...new Set(found)];
}

function orderOptional(jobs: readonly Job[], checkout: Checkout): Map<Job, Reason> {
  const candidates = jobs.map((job) => {
    const { files, suite } = job;
    const pass = readPass(job);
    const changed = checkout.changedSince(pass?.tree);
    return {
      job,
      files,
      uses: filesUsedBy(files),
      covers: suite.covers,
      changed,
      passedAt: pass?.at,
    };
  });
  const ordered = orderByNeed(candidates, checkout.countCommits());
  return new Map(ordered.map((candidate) => [candidate.job, findReason(candidate)]));
}

export function chooseJobs(
  checkout: Checkout,
  { names, fillsTime, skipsPassed, part }: Request,
): { queues: Queues; reasons: Map<Job, Reason> } {
  const isOpen = (job: Job): boolean => {
    const pass = skipsPassed && checkout.tree !== '' ? readPass(job) : undefined;
    return pass?.tree !== checkout.tree || pass.variant !== currentVariant();
  };
  const jobs = allJobs();
  const estimate = readEstimates();
  const named = findJobs(jobs, names.length > 0 ? names : QUICK);
  const own = part ? jobsOfPart(named, part, (job) => estimate(job).cpuSeconds) : named;
  const others = fillsTime ? jobs.filter((job) => !named.includes(job) && isOpen(job)) : [];
  const reasons = orderOptional(others, checkout);
  // The longest start first, so that none ends up running alone.
  const required = own.filter(isOpen).sort((a, b) => estimate(b).seconds - estimate(a).seconds);
  const suites = [...required, ...others].map(({ suite }) => suite);
  // The quick tests install their two servers themselves, instead of waiting for all.
  const isNeeded = ({ name }: Job): boolean =>
    name === 'build' ||
    ((names.length > 0 || fillsTime) &&
      suites.some(({ needs }) => needs.some((need) => need === name)));
  const first = preparations(suites.some(({ name }) => NEED_PACKAGE.includes(name))).filter(
    isNeeded,
  );
  return { queues: { required: [...first, ...required], optional: [...reasons.keys()] }, reasons };
}
