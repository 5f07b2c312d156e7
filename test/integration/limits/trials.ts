import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readdirSync } from 'node:fs';
import { mkdtemp } from 'node:fs/promises';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { toErrorInfo } from '../../../src/core/errors';
import { temporaryFolder } from '../../programs/folders';
import { SeededRandom } from '../../support/random/seededRandom';
import { firstSeed } from '../../support/seed';
import type { Fault, Reader } from './reader';

export const MAX_MEGABYTES = 512;
/** If a process runs longer, its reader lacks a limit. */
const TIMEOUT_MS = 170_000;

export interface Request {
  file: string;
  name: string;
  /** Valid input where this is empty. */
  faults: readonly Fault[];
  scale: number;
}

export interface Result {
  /** `CODE: MESSAGE` or `read: RESULT`, in the order of the faults. */
  outcomes: string[];
  /** Time of the longest reading. */
  ms: number;
  /** Peak resident memory of the process, mocks included. */
  megabytes: number;
}

const readersOf = (file: string): Reader[] =>
  (createRequire(__filename)(`./${file}`) as { readers: Reader[] }).readers;

export function allReaders(): (Reader & { file: string })[] {
  return readdirSync(__dirname)
    .filter((file) => file.endsWith('.readers.js'))
    .flatMap((file) => readersOf(file).map((reader) => ({ ...reader, file })));
}

/** Runs a reader in a process of its own, so that its memory can be limited and measured. */
export async function runTrials(request: Request): Promise<Result> {
  const folder = await temporaryFolder('limits');
  const options = [`--max-old-space-size=${MAX_MEGABYTES}`, '--expose-gc'];
  const child = spawn(
    process.execPath,
    [...options, __filename, JSON.stringify(request), folder.path],
    { stdio: ['ignore', 'inherit', 'inherit', 'ipc'], timeout: TIMEOUT_MS, killSignal: 'SIGKILL' },
  );
  let result: Result | undefined;
  child.once('message', (message) => {
    result = message as Result;
    // A thread that waits for a file keeps a process from exiting by itself.
    child.kill('SIGKILL');
  });
  await once(child, 'close');
  await folder.remove();
  if (result === undefined) throw new Error(`${request.name} crashed or did not finish.`);
  return result;
}

async function run({ file, name, faults, scale }: Request, parent: string): Promise<Result> {
  const reader = readersOf(file).find((one) => one.name === name);
  if (reader === undefined) throw new Error(`${file} has no reader "${name}".`);
  const outcomes: string[] = [];
  let ms = 0;
  for (const fault of faults.length === 0 ? [undefined] : faults) {
    const folder = await mkdtemp(join(parent, 'trial-'));
    const read = await reader.prepare({
      fault,
      scale,
      folder,
      draw: new SeededRandom(firstSeed()),
    });
    globalThis.gc?.();
    const started = performance.now();
    const restoreTime = speedUpTime(fault === 'slow' ? (reader.timeFactor ?? 1) : 1);
    try {
      outcomes.push(`read: ${await read()}`);
    } catch (error) {
      const { code, message } = toErrorInfo(error);
      outcomes.push(`${code}: ${message}`);
    }
    restoreTime();
    ms = Math.max(ms, performance.now() - started);
  }
  return { outcomes, ms, megabytes: process.resourceUsage().maxRSS / 1024 };
}

/**
 * Speeds up the timers and clocks of the trial's process, so that a time limit of minutes is tested quickly with its
 * real value. `faulty` keeps its pace.
 *
 * @returns a function that undoes this
 */
function speedUpTime(factor: number): () => void {
  const real = { setTimeout, setInterval };
  const now = performance.now.bind(performance);
  const date = Date.now;
  const timeout = AbortSignal.timeout.bind(AbortSignal);
  const started = now();
  const gained = () => (now() - started) * (factor - 1);
  const faster =
    (start: (work: () => void, ms: number) => NodeJS.Timeout) =>
    (work: (...args: unknown[]) => void, ms = 0, ...args: unknown[]) =>
      start(() => work(...args), ms / factor);
  Object.assign(globalThis, {
    setTimeout: faster(real.setTimeout),
    setInterval: faster(real.setInterval),
  });
  performance.now = () => now() + gained();
  Date.now = () => date() + Math.round(gained());
  AbortSignal.timeout = (ms) => timeout(Math.ceil(ms / factor));
  return () => {
    Object.assign(globalThis, real);
    performance.now = now;
    Date.now = date;
    AbortSignal.timeout = timeout;
  };
}

if (require.main === module) {
  const [, , request = '', folder = ''] = process.argv;
  void run(JSON.parse(request) as Request, folder).then((result) => process.send?.(result));
}
