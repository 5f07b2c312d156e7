import { compareBytes } from '../util/compareBytes';

/** Each block starts with a full path, so a search decodes at most this many paths. */
const PATHS_PER_BLOCK = 32;

/** Unsorted paths take much more memory, so they are merged in when there are this many, or an eighth of all. */
const MAX_UNSORTED = 20_000;

/** After this many unsorted paths that are in order among themselves, the following ones probably are too. */
const MIN_SERIES = 256;

export interface EntryLocation {
  /** The position of an object in the file that stores it. */
  offset: number;
  /** The size to show and to add up, in bytes. */
  size: number;
}

interface UnsortedEntry extends EntryLocation {
  /** One character per byte (latin1). */
  path: string;
}

/**
 * Paths in byte order, each with the location of its object. A path is stored as its difference from the previous one,
 * in a single buffer: about 20 bytes per path, however long it is.
 */
export class PathIndex {
  count = 0;
  private bytes = Buffer.allocUnsafe(1 << 16);
  private used = 0;
  /** The offset of each block. */
  private readonly blocks: number[] = [];
  /** The total size of all objects before each block. */
  private readonly sums: number[] = [];
  private sum = 0;
  private last = Buffer.alloc(0);
  private lastLength = 0;
  private unsorted: UnsortedEntry[] = [];
  private seriesLength = 0;
  /** Takes all further paths after a series has begun, such as Consul's keys, which follow its services. */
  private series: PathIndex | undefined;
  private isSeries = false;

  /** Of two equal paths the later one wins, as in a restore. */
  add(path: Buffer, location: EntryLocation): void {
    if (this.series !== undefined) {
      this.series.add(path, location);
      return;
    }
    const { length } = path;
    const { last, lastLength } = this;
    let shared = 0;
    const maxShared = Math.min(length, lastLength);
    while (shared < maxShared && path[shared] === last[shared]) shared++;
    const isNext =
      this.count === 0 ||
      (shared === lastLength ? length > shared : (path[shared] ?? -1) > (last[shared] as number));
    if (!isNext) {
      this.addUnsorted(path.toString('latin1'), location);
      return;
    }
    if (this.count % PATHS_PER_BLOCK === 0) {
      this.blocks.push(this.used);
      this.sums.push(this.sum);
      shared = 0;
    }
    this.ensureCapacity(length - shared);
    this.writeVarint(shared);
    this.writeVarint(length - shared);
    for (let at = shared; at < length; at++) this.bytes[this.used++] = path[at] as number;
    this.writeVarint(location.offset);
    this.writeVarint(location.size);
    this.sum += location.size;
    if (length > last.length) this.last = Buffer.concat([last], length * 2);
    path.copy(this.last, shared, shared, length);
    this.lastLength = length;
    this.count++;
  }

  /** Merges in the paths that were added out of order. Call it before reading. */
  sort(): void {
    const { unsorted, series } = this;
    if (unsorted.length > 0) {
      unsorted.sort((a, b) => (a.path < b.path ? -1 : a.path > b.path ? 1 : 0));
      const sorted = new PathIndex();
      for (const [at, entry] of unsorted.entries())
        if (unsorted[at + 1]?.path !== entry.path)
          sorted.add(Buffer.from(entry.path, 'latin1'), entry);
      this.merge(sorted);
    }
    if (series === undefined) return;
    series.sort();
    this.merge(series);
  }

  private addUnsorted(path: string, { offset, size }: EntryLocation): void {
    this.seriesLength = path > (this.unsorted.at(-1)?.path ?? '') ? this.seriesLength + 1 : 0;
    this.unsorted.push({ path, offset, size });
    if (this.seriesLength >= MIN_SERIES && !this.isSeries) {
      this.series = new PathIndex();
      this.series.isSeries = true;
    } else if (this.unsorted.length >= Math.max(MAX_UNSORTED, this.count / 8)) this.sort();
  }

  private merge(later: PathIndex): void {
    const merged = new PathIndex();
    merged.isSeries = this.isSeries;
    const early = this.cursor(0);
    const late = later.cursor(0);
    while (early.isValid || late.isValid) {
      const order = !late.isValid
        ? -1
        : !early.isValid
          ? 1
          : compareBytes(early.path, 0, early.length, late.path, 0, late.length);
      const first = order < 0 ? early : late;
      merged.add(first.path.subarray(0, first.length), first.location);
      if (order <= 0) early.next();
      if (order >= 0) late.next();
    }
    Object.assign(this, merged);
  }

  find(path: string): EntryLocation | undefined {
    const bytes = Buffer.from(path);
    const cursor = this.from(bytes);
    return cursor.isValid && cursor.compare(bytes) === 0 ? cursor.location : undefined;
  }

  /** Returns a cursor at the first path that is not before this one. */
  from(path: Buffer): PathCursor {
    const cursor = this.cursor(0);
    let low = 0;
    let high = this.blocks.length;
    while (high - low > 1) {
      const middle = (low + high) >>> 1;
      if (this.cursor(middle, cursor).compare(path) <= 0) low = middle;
      else high = middle;
    }
    this.cursor(low, cursor);
    while (cursor.isValid && cursor.compare(path) < 0) cursor.next();
    return cursor;
  }

  /** Returns a cursor at the path with this zero-based position. */
  at(rank: number): PathCursor {
    const cursor = this.cursor(Math.floor(rank / PATHS_PER_BLOCK));
    while (cursor.rank < rank) cursor.next();
    return cursor;
  }

  /** Moves a cursor to the first path of a block. */
  private cursor(block: number, cursor = new PathCursor(this.bytes, this.count)): PathCursor {
    cursor.moveTo(this.blocks[block] ?? 0, block * PATHS_PER_BLOCK, this.sums[block] ?? 0);
    return cursor;
  }

  private ensureCapacity(bytes: number): void {
    // Four numbers of at most eight bytes.
    const needed = this.used + bytes + 32;
    if (needed > this.bytes.length) {
      const larger = Buffer.allocUnsafe(Math.max(needed, Math.ceil(this.bytes.length * 1.5)));
      this.bytes.copy(larger, 0, 0, this.used);
      this.bytes = larger;
    }
  }

  /** Writes a varint: seven bits per byte, the lowest first. */
  private writeVarint(value: number): void {
    let rest = value;
    for (; rest >= 0x80; rest = Math.floor(rest / 0x80))
      this.bytes[this.used++] = (rest % 0x80) | 0x80;
    this.bytes[this.used++] = rest;
  }
}

/** Iterates over the paths of an index. */
class PathCursor {
  /** The first `length` bytes are the path. `next` overwrites them. */
  path = Buffer.allocUnsafe(256);
  length = 0;
  /** The number of paths before this one. */
  rank = 0;
  /** The total size of their objects. */
  sum = 0;
  private at = 0;
  private offset = 0;
  private size = 0;

  constructor(
    private readonly bytes: Buffer,
    private readonly count: number,
  ) {}

  moveTo(at: number, rank: number, sum: number): void {
    this.at = at;
    this.rank = rank;
    this.sum = sum;
    this.read();
  }

  get location(): EntryLocation {
    return { offset: this.offset, size: this.size };
  }

  /** False after the last path. */
  get isValid(): boolean {
    return this.rank < this.count;
  }

  next(): void {
    this.rank++;
    this.sum += this.size;
    this.read();
  }

  /** Returns a negative number if the cursor's path comes before the given one. */
  compare(path: Buffer): number {
    return compareBytes(this.path, 0, this.length, path, 0, path.length);
  }

  startsWith(prefix: Buffer): boolean {
    return (
      this.length >= prefix.length &&
      this.path.compare(prefix, 0, prefix.length, 0, prefix.length) === 0
    );
  }

  text(): string {
    return this.path.toString('utf8', 0, this.length);
  }

  private read(): void {
    if (!this.isValid) return;
    const shared = this.readVarint();
    const added = this.readVarint();
    this.length = shared + added;
    if (this.length > this.path.length) this.path = Buffer.concat([this.path], this.length * 2);
    for (let to = shared; to < this.length; to++) this.path[to] = this.bytes[this.at++] as number;
    this.offset = this.readVarint();
    this.size = this.readVarint();
  }

  private readVarint(): number {
    let value = 0;
    for (let scale = 1; ; scale *= 0x80) {
      const byte = this.bytes[this.at++] as number;
      value += (byte & 0x7f) * scale;
      if (byte < 0x80) return value;
    }
  }
}

/** Compares two paths in the order of the index. */
export function comparePaths(a: string, b: string): number {
  return a === b ? 0 : Buffer.compare(Buffer.from(a), Buffer.from(b));
}
