import { contentsErrors } from '../contents/errors';
import { withRoom } from './listing';

/*
 * The rows of the index, one for each path, in path order. Numbers are varints.
 *
 *   row   bytes shared with the previous path, number of other bytes, these bytes, number of runs, the runs
 *   run   first backup, type; unless the type is ABSENT: size, fingerprint (8 bytes), 0, or 1 and the base fingerprint
 *
 * A run lasts until the next begins, so an object that never changes has one run however many backups there are.
 */

/** The type of a run in which the object does not exist. Other types are 1 + 2 * kind + secret. */
export const ABSENT = 0;

/** What the index knows about one version of an object. */
export interface State {
  type: number;
  size: number;
  /** The halves of the keyed fingerprint. */
  high: number;
  low: number;
  /** The keyed base fingerprint, as `high` and `low`. Most objects have none. */
  base: readonly [number, number] | undefined;
}

export interface Run extends State {
  /** The position of its first backup. */
  from: number;
}

export const NO_OBJECT: State = { type: ABSENT, size: 0, high: 0, low: 0, base: undefined };

/** The most bytes that a number or a run takes. */
const NUMBER_BYTES = 8;
const RUN_BYTES = 4 * NUMBER_BYTES + 16;

export function runOf(from: number, { type, size, high, low, base }: State): Run {
  return { from, type, size, high, low, base };
}

function isSameState(a: State, b: State): boolean {
  return a.high === b.high && a.low === b.low && a.type === b.type && a.size === b.size;
}

export class RowWriter {
  #bytes: Buffer<ArrayBuffer>;
  #used = 0;
  #last = Buffer.allocUnsafeSlow(256);
  #lastLength = 0;

  /** @param backups the number of backups; later runs are left out */
  constructor(
    private readonly backups: number,
    expectedBytes: number,
  ) {
    this.#bytes = Buffer.allocUnsafeSlow(expectedBytes);
  }

  /**
   * Adds the row of `path[start, end)`, unless no backup has the object.
   *
   * @param runs in order; of two with the same first backup, the later one counts
   */
  add(path: Uint8Array, start: number, end: number, runs: readonly Run[]): void {
    const kept = this.#distinct(runs);
    if (kept.length === 0) return;
    const length = end - start;
    const needed = length + 3 * NUMBER_BYTES + kept.length * RUN_BYTES;
    const bytes = (this.#bytes = withRoom(this.#bytes, this.#used + needed));
    const last = (this.#last = withRoom(this.#last, length));
    let shared = 0;
    const most = Math.min(length, this.#lastLength);
    while (shared < most && last[shared] === path[start + shared]) shared++;
    this.#number(shared);
    this.#number(length - shared);
    for (let i = shared; i < length; i++) bytes[this.#used++] = last[i] = path[start + i] as number;
    this.#lastLength = length;
    this.#number(kept.length);
    for (const { from, type, size, high, low, base } of kept) {
      this.#number(from);
      this.#number(type);
      if (type === ABSENT) continue;
      this.#number(size);
      this.#used = bytes.writeInt32BE(low, bytes.writeInt32BE(high, this.#used));
      this.#number(base === undefined ? 0 : 1);
      for (const half of base ?? []) this.#used = bytes.writeInt32BE(half, this.#used);
    }
  }

  finish(): Buffer {
    return this.#bytes.subarray(0, this.#used);
  }

  #distinct(runs: readonly Run[]): readonly Run[] {
    const kept: Run[] = [];
    let before = NO_OBJECT;
    for (let i = 0; i < runs.length; i++) {
      const run = runs[i] as Run;
      if (run.from >= this.backups || runs[i + 1]?.from === run.from) continue;
      if (isSameState(run, before)) continue;
      kept.push(run);
      before = run;
    }
    return kept;
  }

  #number(value: number): void {
    let rest = value;
    for (; rest >= 0x80; rest = Math.floor(rest / 0x80))
      this.#bytes[this.#used++] = (rest % 0x80) | 0x80;
    this.#bytes[this.#used++] = rest;
  }
}

/** Iterates over rows. Call `next` before the first. */
export class RowReader {
  /** The first `length` bytes are the path. `next` overwrites them. */
  path = Buffer.allocUnsafeSlow(256);
  length = 0;
  runs: Run[] = [];
  #at = 0;

  constructor(private readonly source: Buffer) {}

  /** @returns false after the last row */
  next(): boolean {
    const { source } = this;
    if (this.#at >= source.length) return false;
    const shared = this.#number();
    const added = this.#number();
    if (shared > this.length || this.#at + added > source.length) throw badRowError();
    const length = (this.length = shared + added);
    const path = (this.path = withRoom(this.path, length));
    for (let i = shared; i < length; i++) path[i] = source[this.#at++] as number;
    const count = this.#number();
    if (count === 0) throw badRowError();
    this.runs = [];
    while (this.runs.length < count) this.runs.push(this.#readRun());
    return true;
  }

  text(): string {
    return this.path.toString('utf8', 0, this.length);
  }

  /** Returns the state in the backup at this position. */
  stateAt(position: number): State {
    // A binary search, because an object that changes all the time has a run for each backup.
    let low = 0;
    let high = this.runs.length;
    while (low < high) {
      const middle = (low + high) >> 1;
      if ((this.runs[middle] as Run).from <= position) low = middle + 1;
      else high = middle;
    }
    return this.runs[low - 1] ?? NO_OBJECT;
  }

  #readRun(): Run {
    const from = this.#number();
    const type = this.#number();
    if (type === ABSENT) return runOf(from, NO_OBJECT);
    const size = this.#number();
    const high = this.#half();
    const low = this.#half();
    const base = this.#number() === 0 ? undefined : ([this.#half(), this.#half()] as const);
    return { from, type, size, high, low, base };
  }

  #half(): number {
    if ((this.#at += 4) > this.source.length) throw badRowError();
    return this.source.readInt32BE(this.#at - 4);
  }

  #number(): number {
    let value = 0;
    for (let scale = 1; scale < Number.MAX_SAFE_INTEGER; scale *= 0x80) {
      const byte = this.source[this.#at++];
      if (byte === undefined) break;
      value += (byte & 0x7f) * scale;
      if (byte < 0x80) return value;
    }
    throw badRowError();
  }
}

/** Damage is detected by the encryption, so only someone who can open the backups can have written such a row. */
function badRowError() {
  return contentsErrors.badNotes({ message: 'The index of the cluster contains an invalid row.' });
}
