import { createHash } from 'node:crypto';
import { type RawName, rawToText, type TextName } from '../../../core/util/fileName';
import type { DataContent } from '../../../core/model/incrementalData';
import { isSettled } from '../../../core/incremental/settled';
import { mostGrowth } from './helperFiles';
import type { LiveEntry } from './liveEntries';
import type { SavedEntry } from './packedEntries';
import type { Pair } from './pairs';

type Stamped = Pick<LiveEntry, 'name' | 'inode' | 'ctime'>;

const MAX_DIFFERENT = 100_000;
/** Reading less takes the stop less time than restic needs for a start. */
export const LARGE_BYTES = 64 << 20;

export const isWorthComparingAhead = (content: DataContent): boolean =>
  mostGrowth(content) >= LARGE_BYTES;

/**
 * The files of a place whose bytes were compared with a snapshot while programs ran. If none of them has changed since,
 * the stop need not read them again. It takes eight bytes for each file.
 */
export class ComparedFiles {
  /** False if the comparison can't be made, or would save nothing. */
  isUsable = true;
  /** The names of the snapshot's files whose data is known to be intact. */
  readonly verified = new Set<RawName>();
  /** Of the files that look unchanged and can hide no write. V8 would reserve several times the size of a plain array. */
  private stamps = new Float64Array(1);
  private count = 0;
  private isSorted = true;
  /** The snapshot's files that may be written whatever the comparison finds, by name: whether each looks unchanged. */
  private readonly unproved = new Map<RawName, boolean>();
  /** As `SavedEntry.path`. */
  private readonly different = new Set<TextName>();
  /** Whether one of those has a name that is not UTF-8. */
  private hasOddDifference = false;
  /** Whether a file that looks unchanged may have other bytes. */
  private mayHideWrites = false;

  /**
   * @param flushedAt as for `isSettled`
   * @param top the path of the place in the snapshot
   */
  constructor(
    private readonly flushedAt: number,
    private readonly top: string,
  ) {}

  /** Gets each pair after the flush, and before the comparison. */
  add(pair: Pair): void {
    const { name, live, saved } = pair;
    if (saved === undefined) return;
    // restic would wait forever at a pipe that has a file's name. Another mount may not record each write.
    if (live && (live.type !== saved.type || live.mount !== undefined)) this.isUsable = false;
    const isCandidate = live !== undefined && looksUnchanged(pair);
    const isComparable = isCandidate && isSettled(live.ctime * 1000, this.flushedAt);
    if (isComparable) this.push(stampOf(live));
    else this.mayHideWrites ||= isCandidate;
    const isProved = isComparable && live.links <= 1 && saved.links <= 1;
    if (saved.type !== 'file' || isProved) return;
    if (this.unproved.size < MAX_DIFFERENT) this.unproved.set(name, isCandidate);
    else this.isUsable = false;
  }

  /** Gets the files whose bytes differ. */
  addDifferent(path: TextName): void {
    this.hasOddDifference ||= path.includes('\uFFFD');
    if (this.different.size < MAX_DIFFERENT) this.different.add(path);
    else this.isUsable = false;
  }

  /** Gets each entry of the snapshot after the comparison. @returns whether a restore would have read its data then */
  noteSaved({ name, path }: SavedEntry): boolean {
    const isDifferent = this.different.has(path);
    const lookedUnchanged = this.unproved.get(name) ?? true;
    this.mayHideWrites ||= isDifferent && lookedUnchanged;
    return isDifferent || this.unproved.has(name);
  }

  get hidesNoWrite(): boolean {
    return !this.mayHideWrites;
  }

  /** As `ComparedPlace.stays`. A file with several names may be deleted for one of them. */
  stays(file: Stamped & Pick<LiveEntry, 'links'>): boolean {
    return file.links <= 1 && !this.unproved.has(file.name) && this.isEqual(file);
  }

  /** Whether a restore may read the data of a file of a later listing, which nothing has verified yet. */
  needsUnverifiedData({ name, live, saved }: Pair): boolean {
    if (saved?.type !== 'file' || this.verified.has(name)) return false;
    return live === undefined || !this.stays(live);
  }

  /** False for a pair of a later listing whose size and time may hide other bytes. */
  canTrustTimes(pair: Pair): boolean {
    return pair.live === undefined || !looksUnchanged(pair) || this.isEqual(pair.live);
  }

  private isEqual(file: Stamped): boolean {
    const path = `${this.top}/${rawToText(file.name)}`;
    // restic and Node.js replace bytes that are not UTF-8 in different ways.
    const isDifferent =
      this.different.has(path) || (path.includes('\uFFFD') && this.hasOddDifference);
    return !isDifferent && this.hasStamp(stampOf(file));
  }

  private push(stamp: number): void {
    const { stamps, count } = this;
    if (count === stamps.length) {
      this.stamps = new Float64Array(2 * count);
      this.stamps.set(stamps);
    }
    this.stamps[this.count++] = stamp;
    this.isSorted = false;
  }

  private hasStamp(stamp: number): boolean {
    if (!this.isSorted) this.stamps.subarray(0, this.count).sort();
    this.isSorted = true;
    let [low, high] = [0, this.count];
    while (low < high) {
      const middle = (low + high) >>> 1;
      if ((this.stamps[middle] ?? Infinity) < stamp) low = middle + 1;
      else high = middle;
    }
    return low < this.count && this.stamps[low] === stamp;
  }
}

/** True for each file that `--overwrite=if-changed` does not read. */
function looksUnchanged({ live, saved }: Pair): boolean {
  if (live?.type !== 'file' || saved?.type !== 'file') return false;
  return live.size === saved.size && live.mtime === saved.mtime;
}

/** No program can set ctime. The inode shows a file that was moved here with its folder. */
function stampOf({ inode, ctime, name }: Stamped): number {
  // restic does not always report the device.
  const number = inode.slice(inode.indexOf(':') + 1);
  return createHash('sha256').update(`${number} ${ctime} ${name}`).digest().readUIntBE(0, 6);
}
