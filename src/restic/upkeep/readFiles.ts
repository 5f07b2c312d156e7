import { setTimeout as sleep } from 'node:timers/promises';
import type { RunContext } from '../../core/ports';
import type { StampedFile } from '../storedFiles';

/** A killed run reads at most this much again. */
const SAVE_EVERY_BYTES = 1024 ** 3;

export interface Portion {
  /** Files that were found intact after this time are not read again. In milliseconds since 1970. */
  since: number;
  /** Reading ends after this many bytes. */
  maxBytes?: number | undefined;
  /** Bytes per second. */
  rate?: number | undefined;
}

/** Chooses the files to read: those that were never read, then those that were read longest ago. */
export function chooseFiles(
  listed: readonly StampedFile[],
  times: ReadonlyMap<string, number>,
  { since, maxBytes = Infinity }: Portion,
): { chosen: StampedFile[]; isAll: boolean } {
  const timeOf = ({ stamp }: StampedFile) => times.get(stamp) ?? Number.MIN_SAFE_INTEGER;
  const due = listed.filter((file) => timeOf(file) <= since).sort((a, b) => timeOf(a) - timeOf(b));
  let total = 0;
  const chosen = due.filter(({ bytes }) => (total += bytes) - bytes < maxBytes);
  return { chosen, isAll: chosen.length === due.length };
}

interface Reading extends Pick<Portion, 'rate'> {
  read: (file: StampedFile) => Promise<void>;
  /** Records what was read so far. */
  save: () => Promise<void>;
}

/** Reads files one by one, with progress, and within the rate. */
export async function readFiles(
  chosen: readonly StampedFile[],
  { read, save, rate = Infinity }: Reading,
  { progress, signal }: RunContext,
): Promise<void> {
  if (chosen.length === 0) return;
  const total = chosen.reduce((sum, { bytes }) => sum + bytes, 0);
  let done = 0;
  let saved = 0;
  try {
    for (const file of chosen) {
      const earliestEnd = performance.now() + (file.bytes / rate) * 1000;
      await read(file);
      // A throttled stream does not wait after its last chunk.
      const rest = earliestEnd - performance.now();
      if (rest > 0) await sleep(rest, undefined, { signal });
      done += file.bytes;
      progress({ phase: 'Verifying the data', done, total, unit: 'bytes' });
      if (done - saved < SAVE_EVERY_BYTES) continue;
      saved = done;
      await save();
    }
  } finally {
    await save();
  }
}
