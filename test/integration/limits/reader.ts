import { setTimeout as sleep } from 'node:timers/promises';
import type { SeededRandom } from '../../support/random/seededRandom';

export const FAULTS = ['truncated', 'endless', 'slow', 'duplicated', 'oversized'] as const;
export type Fault = (typeof FAULTS)[number];

/** What a reader is given in one trial. */
export interface Trial {
  /** Undefined for valid input, which the benchmark reads. */
  fault: Fault | undefined;
  /** 1 for input of the usual size, 10 for ten times as much. */
  scale: number;
  draw: SeededRandom;
  /** An empty temporary folder. */
  folder: string;
}

/** Code that reads outside data. Each `*.readers.ts` in this folder exports a list of them as `readers`. */
export interface Reader {
  name: string;
  /** The usual size, for the benchmark: "100 clusters". */
  usual: string;
  /** Matches `CODE: MESSAGE` of the error, or `read: RESULT`. */
  expected: Record<Fault, RegExp>;
  /** How many times faster time passes while slow input is read. */
  timeFactor?: number;
  /**
   * Sets up the file, server or program. The trial's process exits afterwards, so servers need not be closed.
   *
   * @returns the reading, which describes its result in a few words
   */
  prepare(trial: Trial): Promise<() => Promise<string>>;
}

/**
 * Valid input with the trial's fault, as a stream.
 *
 * @param limit bytes that oversized input exceeds
 * @param filler what endless, slow and oversized input continues with before its last byte
 */
export async function* faulty(
  valid: Buffer,
  { fault, draw }: Trial,
  limit: number,
  filler = ' ',
): AsyncGenerator<Buffer> {
  if (fault === undefined) yield valid;
  else if (fault === 'duplicated') yield* [valid, valid];
  else if (fault === 'truncated') yield valid.subarray(0, draw.between(1, valid.length - 2));
  else {
    yield valid.subarray(0, -1);
    const times = fault === 'slow' ? 1 : Math.ceil(draw.between(2 ** 16, 2 ** 20) / filler.length);
    const block = Buffer.from(filler.repeat(times));
    for (let sent = 0; fault !== 'oversized' || sent <= limit; sent += block.length) {
      if (fault === 'slow') await sleep(draw.between(50, 400));
      yield block;
    }
    yield valid.subarray(-1);
  }
}
