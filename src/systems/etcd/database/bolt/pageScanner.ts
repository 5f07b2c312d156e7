import { snapshotErrors } from '../../../../archives/snapshotErrors';
import { ByteWindow } from '../byteWindow';
import { type Meta, META_BYTES, PAGE_HEADER_BYTES, parseMeta, readUint64 } from './meta';

const BRANCH = 1;
const LEAF = 2;
const FREELIST = 16;
const ELEMENT_BYTES = 16;
const BUCKET_HEADER_BYTES = 16;
const MAX_KEY_BYTES = 32_768;
/** A leaf has up to four large values, and etcd advises against values over 10 MiB. */
const MAX_PAGE_BYTES = 128 << 20;
const MAX_ENTRIES = 4_000_000;
const MAX_KEPT_BYTES = 512 << 20;

/** Keys have one character for each byte. */
export interface Bucket<Entry> {
  key: string;
  /** A page's number, or the page of a small bucket, which is stored inline. */
  root: number | Page<Entry>;
}

export type Page<Entry> = { span: number } & (
  { children: { key: string; page: number }[] } | { entries: (Entry | Bucket<Entry>)[] }
);

/** A value that is only read as far as needed. */
export interface LeafValue {
  at: number;
  size: number;
  head(length: number): Buffer;
  /** For what stays in memory. It counts against a limit. */
  keep(from: number, length: number): string;
}

/**
 * Sums up each page as it passes. Only the end shows which pages are in the tree: free pages keep old data, and may
 * claim to extend over pages that are in use. So each page that looks valid is summed up, and no other one is an error.
 */
export class PageScanner<Entry> {
  readonly pages = new Map<number, Page<Entry>>();
  meta: Meta | undefined;
  /** Whether the page that the header names as the freelist is one. */
  hasFreelist = false;
  readonly #window = new ByteWindow();
  #next = 0;
  #entries = 0;
  #keptBytes = 0;

  constructor(private readonly sumUp: (key: string, value: LeafValue) => Entry) {}

  /** @throws `snapshot.badPage`, `tooLarge` */
  push(chunk: Buffer): void {
    this.#window.push(chunk);
    while (this.#scanNext()) this.#next++;
    const { pageSize = 0, pageCount = Infinity } = this.meta ?? {};
    this.#window.dropBefore(this.#next < pageCount ? this.#next * pageSize : this.#window.end);
  }

  /** Returns false if it needs more bytes. */
  #scanNext(): boolean {
    const id = this.#next;
    const window = this.#window;
    const { pageSize = 0, pageCount = Infinity, transaction = -1 } = this.meta ?? {};
    const at = id * pageSize;
    if (id >= pageCount || at + META_BYTES > window.end) return false;
    const header = window.read(at, META_BYTES);
    if (id < 2) {
      const meta = parseMeta(header, id);
      if (meta.transaction > transaction)
        this.meta = { ...meta, pageSize: pageSize || meta.pageSize };
      return true;
    }
    const span = header.readUInt32LE(12) + 1;
    const size = span * pageSize;
    if (readUint64(header, 0) !== id || id + span > pageCount || size > MAX_PAGE_BYTES) return true;
    if (id === this.meta?.freelist) this.hasFreelist = header.readUInt16LE(8) === FREELIST;
    if (at + size > window.end) return false;
    const page = this.#readPage(at, at + size, span);
    if (page !== undefined) this.pages.set(id, page);
    return true;
  }

  /** @param span 0 for an inline page */
  #readPage(start: number, end: number, span: number): Page<Entry> | undefined {
    const first = start + PAGE_HEADER_BYTES;
    if (first > end) return undefined;
    const header = this.#window.read(start, PAGE_HEADER_BYTES);
    const type = header.readUInt16LE(8);
    const count = header.readUInt16LE(10);
    let free = first + count * ELEMENT_BYTES;
    const isLeaf = type === LEAF;
    if (free > end || !(isLeaf || (type === BRANCH && count > 0 && span > 0))) return undefined;
    const children = [];
    const entries = [];
    for (let index = 0; index < count; index++) {
      const position = first + index * ELEMENT_BYTES;
      const element = this.#window.read(position, ELEMENT_BYTES);
      const keyAt = position + element.readUInt32LE(isLeaf ? 4 : 0);
      const keySize = element.readUInt32LE(isLeaf ? 8 : 4);
      const at = keyAt + keySize;
      const size = isLeaf ? element.readUInt32LE(12) : 0;
      if (keyAt < free || keySize === 0 || keySize > MAX_KEY_BYTES || at + size > end)
        return undefined;
      free = at + size;
      this.#entries++;
      const key = this.#keep(keyAt, keySize);
      if (!isLeaf) children.push({ key, page: readUint64(element, 8) });
      else if (element.readUInt32LE(0) === 0) entries.push(this.sumUp(key, this.#value(at, size)));
      else {
        const root = span > 0 ? this.#readBucket(at, size) : undefined;
        if (root === undefined) return undefined;
        entries.push({ key, root });
      }
    }
    return isLeaf ? { span, entries } : { span, children };
  }

  #readBucket(at: number, size: number): Bucket<Entry>['root'] | undefined {
    if (size < BUCKET_HEADER_BYTES) return undefined;
    return (
      readUint64(this.#window.read(at, 8), 0) ||
      this.#readPage(at + BUCKET_HEADER_BYTES, at + size, 0)
    );
  }

  #value(at: number, size: number): LeafValue {
    return {
      at,
      size,
      head: (length) => this.#window.read(at, Math.min(length, size)),
      keep: (from, length) => this.#keep(at + from, length),
    };
  }

  #keep(at: number, length: number): string {
    this.#keptBytes += length;
    if (this.#entries <= MAX_ENTRIES && this.#keptBytes <= MAX_KEPT_BYTES)
      return this.#window.text(at, length);
    throw snapshotErrors.tooLarge({
      message: `The snapshot has over ${MAX_ENTRIES / 1e6} million revisions, or over ${MAX_KEPT_BYTES >> 20} MiB of key names.`,
      next: 'Compact the history, run "etcdctl defrag", and make a new snapshot.',
    });
  }
}
