import type { ChildProcess } from 'node:child_process';
import { closeSync, mkdirSync, openSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { spawn } from 'cross-spawn';
import { signalGroup } from '../programs/cleanup';
import { repositoryRoot } from '../programs/folders';
import { testsAllCrashes } from '../support/crash/points';
import { emptyCounts, type TestCounts } from '../support/reporter';
import { measureProcessTree } from './cpuTime';
import { builtFile, type Job } from './jobs';
import type { Outcome } from './outcome';
import type { Estimate } from './schedule';
import type { WorkerRequest } from './worker';

export const outputFolder = join(repositoryRoot, 'test-output', 'jobs');

/** A job is stopped after three times its usual time, but not before this. */
const LEAST_JOB_MINUTES = testsAllCrashes() ? 300 : 20;
const END_MINUTES = 2;
const KILL_AFTER_MS = 15_000;

/** A worker has loaded most of the program. By default, V8 would collect that whole heap for every 64 MB of buffers. */
const WORKER_FLAGS = [
  '--external-memory-accounted-in-global-limit',
  '--initial-old-space-size=512',
];

const running = new Set<JobProcess>();
let started = 0;

/** Stops all jobs. Each kills its own servers as it exits. */
export function stopAllProcesses(): void {
  for (const jobProcess of running) jobProcess.stop();
}

/** Runs the command of one job, or is a worker for the test files of one suite. */
export class JobProcess {
  private readonly child: ChildProcess;
  /** Resolves with the exit code, or with a text that says why there is none. */
  private readonly exit: Promise<number | string>;
  private readonly takeCpuSeconds: () => number;
  private readonly log = join(tmpdir(), `cluster-backup-job-${process.pid}-${++started}.txt`);
  private readonly countsFile = `${this.log}.json`;
  private loggedBytes = 0;

  constructor(
    { command, suite }: Job,
    private readonly estimate: (job: Job) => Estimate,
  ) {
    const worker = {
      program: process.execPath,
      args: [...WORKER_FLAGS, join(__dirname, 'worker.js'), suite.name],
    };
    const { program, args } = command ?? worker;
    const out = openSync(this.log, 'a');
    this.child = spawn(program, args, {
      cwd: repositoryRoot,
      env: {
        ...process.env,
        ...suite.env,
        ...command?.env,
        CLUSTER_BACKUP_TEST_COUNTS: command && this.countsFile,
      },
      stdio: command === undefined ? ['ignore', out, out, 'ipc'] : ['ignore', out, out],
      detached: process.platform !== 'win32',
    });
    closeSync(out);
    running.add(this);
    this.takeCpuSeconds = measureProcessTree(this.child.pid ?? -1);
    this.exit = new Promise<number | string>((resolve) => {
      this.child.on('error', (error) => resolve(error.message));
      this.child.once('exit', (code, signal) => resolve(code ?? String(signal)));
    }).finally(() => running.delete(this));
  }

  async run(job: Job): Promise<Outcome> {
    const began = performance.now();
    const work = job.command === undefined ? this.runFile(job) : this.waitForCommand();
    const minutes = Math.max(LEAST_JOB_MINUTES, Math.ceil((3 * this.estimate(job).seconds) / 60));
    const { counts, problem } = await this.within(minutes, work);
    const seconds = (performance.now() - began) / 1000;
    const output = this.takeOutput();
    const file = join(outputFolder, `${job.name}.txt`);
    mkdirSync(dirname(file), { recursive: true });
    writeFileSync(file, output, { flag: 'a' });
    return { job, counts, problem, output, seconds, cpuSeconds: this.takeCpuSeconds() };
  }

  /** Lets a worker stop its servers and exit. Returns what went wrong, if anything. */
  async end(): Promise<string | undefined> {
    const ask = async () => {
      this.send('end');
      const exit = await this.exit;
      return exit === 0 ? {} : { problem: `its worker ended with ${exit}:\n${this.takeOutput()}` };
    };
    const { problem } = this.child.connected ? await this.within(END_MINUTES, ask()) : {};
    for (const file of [this.log, this.countsFile]) rmSync(file, { force: true });
    return problem;
  }

  stop(): void {
    signalGroup(this.child, 'SIGTERM');
    const timer = setTimeout(() => signalGroup(this.child, 'SIGKILL'), KILL_AFTER_MS);
    void this.exit.then(() => clearTimeout(timer));
  }

  private send(request: WorkerRequest): void {
    this.child.send(request);
  }

  private runFile({ files: [source = ''], suite, exceptTag }: Job): Promise<Ending> {
    this.send({ file: builtFile(source), timeoutSeconds: suite.timeoutSeconds, exceptTag });
    return Promise.race([
      new Promise<Ending>((resolve) => {
        this.child.once('message', (counts: TestCounts) => resolve({ counts }));
      }),
      this.exit.then((exit) => ({ problem: `ended with ${exit}` })),
    ]);
  }

  private async waitForCommand(): Promise<Ending> {
    const exit = await this.exit;
    const counts = readCounts(this.countsFile);
    // Mocha's exit code is the number of failed tests, including those that lack a program.
    const isExplained = typeof exit === 'number' && counts.failed + counts.missing.length > 0;
    return exit === 0 || isExplained ? { counts } : { counts, problem: `ended with ${exit}` };
  }

  private async within(
    minutes: number,
    work: Promise<Ending>,
  ): Promise<Pick<Outcome, 'counts' | 'problem'>> {
    let late: string | undefined;
    const timer = setTimeout(() => {
      late = `not done after ${minutes} minutes`;
      this.stop();
    }, minutes * 60_000);
    const { counts = emptyCounts(), problem } = await work;
    clearTimeout(timer);
    return { counts, problem: late ?? problem };
  }

  private takeOutput(): string {
    const added = readFileSync(this.log).subarray(this.loggedBytes);
    this.loggedBytes += added.length;
    return added.toString();
  }
}

interface Ending {
  counts?: TestCounts;
  problem?: string;
}

function readCounts(file: string): TestCounts {
  try {
    return JSON.parse(readFileSync(file, 'utf8')) as TestCounts;
  } catch {
    // A check has no counts, and tests that end without them are reported as "ran no test".
    return emptyCounts();
  }
}
