/** Each block starts with a full path, so a search decodes at most this many paths. */
const PATHS_PER_BLOCK = 32;

/** Unsorted paths take much more memory, so they are merged in when there are this many, or an eighth of all. */
const MAX_UNSORTED = 20_000;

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

  /** Of two equal paths the later one wins, as in a restore. */
  add(path: Buffer, location: EntryLocation): void {
    const { length } = path;
    const { last, lastLength } = this;
    let shared = 0;
    const maxShared = Math.min(length, lastLength);
    while (shared < maxShared && path[shared] === last[shared]) shared++;
    const isNext =
      this.count === 0 ||
      (shared === lastLength ? length > shared : (path[shared] ?? -1) > (last[shared] as number));
    if (!isNext) {
      this.unsorted.push({ path: path.toString('latin1'), ...location });
      if (this.unsorted.length >= Math.max(MAX_UNSORTED, this.count / 8)) this.sort();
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
    if (this.unsorted.length === 0) return;
    const sorted = this.unsorted.sort((a, b) => (a.path < b.path ? -1 : a.path > b.path ? 1 : 0));
    const merged = new PathIndex();
    const early = this.from(Buffer.alloc(0));
    const takeUntil = (path: Buffer | undefined) => {
      while (early.isValid) {
        const order = path === undefined ? -1 : early.compare(path);
        if (order > 0) return;
        if (order < 0) merged.add(early.path.subarray(0, early.length), early.location);
        early.next();
      }
    };
    sorted.forEach(({ path, ...location }, i) => {
      if (sorted[i + 1]?.path === path) return;
      const bytes = Buffer.from(path, 'latin1');
      takeUntil(bytes);
      merged.add(bytes, location);
    });
    takeUntil(undefined);
    Object.assign(this, merged);
  }

  find(path: string): EntryLocation | undefined {
    const bytes = Buffer.from(path);
    const cursor = this.from(bytes);
    return cursor.isValid && cursor.compare(bytes) === 0 ? cursor.location : undefined;
  }

  /** Returns a cursor at the first path that is not before this one. */
  from(path: Buffer): PathCursor {
    let low = 0;
    let high = this.blocks.length;
    while (high - low > 1) {
      const middle = (low + high) >>> 1;
      if (this.cursor(middle).compare(path) <= 0) low = middle;
      else high = middle;
    }
    const cursor = this.cursor(low);
    while (cursor.isValid && cursor.compare(path) < 0) cursor.next();
    return cursor;
  }

  /** Returns a cursor at the path with this zero-based position. */
  at(rank: number): PathCursor {
    const cursor = this.cursor(Math.floor(rank / PATHS_PER_BLOCK));
    while (cursor.rank < rank) cursor.next();
    return cursor;
  }

  private cursor(block: number): PathCursor {
    const sum = this.sums[block] ?? 0;
    return new PathCursor(
      this.bytes,
      this.blocks[block] ?? 0,
      block * PATHS_PER_BLOCK,
      sum,
      this.count,
    );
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
  location: EntryLocation = { offset: 0, size: 0 };

  /**
   * @param rank the number of paths before this one
   * @param sum the total size of their objects
   */
  constructor(
    private readonly bytes: Buffer,
    private at: number,
    public rank: number,
    public sum: number,
    private readonly count: number,
  ) {
    this.read();
  }

  /** False after the last path. */
  get isValid(): boolean {
    return this.rank < this.count;
  }

  next(): void {
    this.rank++;
    this.sum += this.location.size;
    this.read();
  }

  /** Returns a negative number if the cursor's path comes before the given one. */
  compare(path: Buffer): number {
    return this.path.compare(path, 0, path.length, 0, this.length);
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
    this.location = { offset: this.readVarint(), size: this.readVarint() };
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
