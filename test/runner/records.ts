/** What is known from earlier runs. */
import { mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { homedir } from 'node:os';
import { dirname, join } from 'node:path';
import { repositoryRoot } from '../programs/folders';
import type { Job } from './jobs';
import { hasFailed, hasPassed, type Outcome } from './outcome';
import type { Estimate } from './schedule';

/** A job's last success on this machine. */
export interface Pass extends Estimate {
  /** Git's ID for the files as they were. */
  tree: string;
  /** The variables that change what tests do, such as the seed. */
  variant: string;
  at: number;
}

/** Outside of the checkout, so that a clean clone goes on where the previous one ended. */
const passFile = ({ name }: Job): string =>
  join(
    process.env['XDG_CACHE_HOME'] || join(homedir(), '.cache'),
    'cluster-backup-tests',
    `${name}.json`,
  );

export function readPass(job: Job): Pass | undefined {
  try {
    return JSON.parse(readFileSync(passFile(job), 'utf8')) as Pass;
  } catch {
    // Without a record, the job runs sooner.
    return undefined;
  }
}

/** Records a pass, also if some tests lacked a program. A failure deletes the previous pass, so that the job runs again. */
export function recordOutcome(outcome: Outcome, tree: string): void {
  const { job, counts, seconds, cpuSeconds } = outcome;
  const file = passFile(job);
  if (hasFailed(outcome) || (counts.passed === 0 && !hasPassed(outcome))) {
    rmSync(file, { force: true });
    return;
  }
  const pass: Pass = { tree, variant: currentVariant(), at: Date.now(), seconds, cpuSeconds };
  mkdirSync(dirname(file), { recursive: true });
  writeFileSync(file, JSON.stringify(pass));
}

export function currentVariant(): string {
  return ['SEED', 'ROUNDS', 'CRASHES', 'VERSION', 'ENGINE', 'GREP']
    .map((name) => process.env[`CLUSTER_BACKUP_TEST_${name}`] ?? '')
    .join();
}

const TIMES_FILE = join(repositoryRoot, 'test', 'runner', 'times.tsv');
const HEADING = 'job\tCPU seconds\tseconds';
/** For a job that was never measured. */
const GUESS: Estimate = { seconds: 120, cpuSeconds: 60 };
const QUICK: Estimate = { seconds: 1, cpuSeconds: 0.5 };
const isQuick = ({ suite }: Job): boolean => suite.name === 'unit' || suite.name === 'contract';

function readTimes(): Map<string, Estimate> {
  const rows = readFileSync(TIMES_FILE, 'utf8').trim().split(/\r?\n/).slice(1);
  return new Map(
    rows
      .map((row) => row.split('\t'))
      .map(([name = '', cpu, seconds]) => [
        name,
        { cpuSeconds: Number(cpu), seconds: Number(seconds) },
      ]),
  );
}

/** Returns a function that tells how long a job is expected to take, by times.tsv. */
export function readEstimates(): (job: Job) => Estimate {
  const times = readTimes();
  return (job) => times.get(job.name) ?? (isQuick(job) ? QUICK : GUESS);
}

/** Writes the times of this machine's last passes to times.tsv: only those on Linux, and without test variables. */
export function saveTimes(jobs: readonly Job[]): void {
  const times = readTimes();
  const rows = jobs.flatMap((job) => {
    const pass = readPass(job);
    const isUsual = process.platform === 'linux' && /^,*$/.test(pass?.variant ?? '');
    const time = (isUsual ? pass : undefined) ?? times.get(job.name);
    if (time === undefined || (isQuick(job) && time.cpuSeconds < 1)) return [];
    return `${job.name}\t${Math.ceil(time.cpuSeconds)}\t${Math.ceil(time.seconds)}`;
  });
  writeFileSync(TIMES_FILE, [HEADING, ...rows.sort(), ''].join('\n'));
}
