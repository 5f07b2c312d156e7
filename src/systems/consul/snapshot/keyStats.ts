import type { KeysQuery } from '../../../core/ports';

/** A row of keys that share a prefix. */
interface KeyRow {
  /** The prefix as text. Invalid UTF-8 appears as U+FFFD. */
  name: string;
  /** The prefix's bytes, one character each. */
  bytes: string;
  count: number;
  /** Bytes of the whole records, not only of the values. */
  sum: number;
}

export interface KeyRows {
  /** Sorted by size, descending, then by name. */
  rows: KeyRow[];
  totalRows: number;
  totalCount: number;
  totalSum: number;
}

const SLASH = 0x2f;

/**
 * Sums up records by key prefix, like `consul snapshot inspect -kvdetails` (hashicorp/consul
 * command/snapshot/inspect/snapshot_inspect.go, kvEnhance).
 */
export class KeyStats {
  private readonly buckets = new Map<string, { count: number; sum: number }>();
  private readonly depth: number;
  private readonly filter: Buffer;
  private totalCount = 0;
  private totalSum = 0;
  /** Keys are sorted, so the next key usually has the same bucket. */
  private lastBucket: { count: number; sum: number } | undefined;
  private lastPrefix = Buffer.alloc(256);
  private lastLength = 0;

  constructor({ depth, filter }: KeysQuery) {
    this.depth = depth;
    this.filter = Buffer.from(filter);
  }

  /** Counts the key `buffer[start, end)`. @param size bytes of its record */
  add(buffer: Buffer, start: number, end: number, size: number): void {
    const { filter } = this;
    if (filter.length > 0 && !startsWith(buffer, start, end, filter, filter.length)) return;
    const prefixEnd = this.prefixEnd(buffer, start, end);
    const length = prefixEnd - start;
    let bucket = this.lastBucket;
    const same =
      bucket !== undefined &&
      length === this.lastLength &&
      startsWith(buffer, start, prefixEnd, this.lastPrefix, length);
    if (bucket === undefined || !same) bucket = this.bucket(buffer, start, prefixEnd);
    bucket.count++;
    bucket.sum += size;
    this.totalCount++;
    this.totalSum += size;
  }

  result(): KeyRows {
    const all = [...this.buckets].map(([bytes, { count, sum }]) => ({ bytes, count, sum }));
    all.sort((a, b) => b.sum - a.sum || (a.bytes < b.bytes ? -1 : 1));
    return {
      rows: all.map((row) => ({
        name: Buffer.from(row.bytes, 'latin1').toString('utf8'),
        ...row,
      })),
      totalRows: all.length,
      totalCount: this.totalCount,
      totalSum: this.totalSum,
    };
  }

  private prefixEnd(buffer: Buffer, start: number, end: number): number {
    let parts = this.depth;
    if (parts <= 0) return start;
    for (let at = start; at < end; at++) {
      if (buffer[at] === SLASH && --parts === 0) return at;
    }
    return end;
  }

  private bucket(buffer: Buffer, start: number, end: number): { count: number; sum: number } {
    const name = buffer.toString('latin1', start, end);
    let bucket = this.buckets.get(name);
    if (bucket === undefined) {
      bucket = { count: 0, sum: 0 };
      this.buckets.set(name, bucket);
    }
    const length = end - start;
    if (length > this.lastPrefix.length) this.lastPrefix = Buffer.alloc(length * 2);
    buffer.copy(this.lastPrefix, 0, start, end);
    this.lastLength = length;
    this.lastBucket = bucket;
    return bucket;
  }
}

function startsWith(
  buffer: Buffer,
  start: number,
  end: number,
  prefix: Buffer,
  length: number,
): boolean {
  if (end - start < length) return false;
  // Compare from the end, where neighboring sorted keys usually differ.
  for (let i = length - 1; i >= 0; i--) if (buffer[start + i] !== prefix[i]) return false;
  return true;
}
