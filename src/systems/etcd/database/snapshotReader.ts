import { createHash } from 'node:crypto';
import { Gunzip } from '../../shared/gunzip';
import { snapshotErrors } from '../../../archives/snapshotErrors';
import { PageScanner } from './bolt/pageScanner';
import { type Database, readDatabase, sumUpEntry } from './database';
import { isGzip, isZip, Unzip, zipDataStart } from './zip';

const HASH_BYTES = 32;
/** etcd recognizes the hash by the remainder of the file's size. */
const BLOCK_BYTES = 512;
/** Bolt grows a member's file ahead of its pages: by 16 MiB, and on Windows by up to 1 GiB. */
const MAX_UNUSED_BYTES = 2 ** 30 + HASH_BYTES;

export interface Snapshot extends Database {
  hasHash: boolean;
  hasBadFreelist: boolean;
  /** With zip or gzip. */
  isZipped: boolean;
  /** Unpacked, without the hash. */
  size: number;
}

/** Verifies a snapshot of etcd in one forward pass. Don't reuse chunks. */
export class SnapshotReader {
  bytesIn = 0;
  readonly #scanner = new PageScanner(sumUpEntry);
  readonly #hash = createHash('sha256');
  /** Undefined once the packing is known. */
  #head: Buffer | undefined = Buffer.alloc(0);
  #unzip: Unzip | Gunzip | undefined;
  /** The last bytes, which may be the hash. */
  #tail: Buffer = Buffer.alloc(0);
  #size = 0;

  /** @param copy gets the unpacked bytes */
  constructor(private readonly copy?: (chunk: Buffer) => void) {}

  async push(bytes: Uint8Array): Promise<void> {
    let chunk = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length);
    this.bytesIn += chunk.length;
    if (this.#head !== undefined) {
      chunk = this.#head = Buffer.concat([this.#head, chunk]);
      const start = isZip(chunk) ? zipDataStart(chunk) : 0;
      if (chunk.length < start + HASH_BYTES) return;
      if (start > 0) this.#unzip = new Unzip((unpacked) => this.#take(unpacked));
      else if (isGzip(chunk)) this.#unzip = new Gunzip((unpacked) => this.#take(unpacked));
      chunk = chunk.subarray(start);
      this.#head = undefined;
    }
    if (this.#unzip === undefined) this.#take(chunk);
    else await this.#unzip.push(chunk);
  }

  /** Resolves only if the snapshot is intact. */
  async finish(): Promise<Snapshot> {
    await this.#unzip?.finish();
    const { meta, pages, hasFreelist } = this.#scanner;
    const rest = this.#size % BLOCK_BYTES;
    const hasHash = rest === HASH_BYTES;
    if (
      meta === undefined ||
      this.#size < meta.pageCount * meta.pageSize ||
      (rest > 0 && rest < HASH_BYTES)
    )
      throw snapshotErrors.truncated({
        message: `The snapshot ends early, after ${this.#size} bytes.`,
      });
    if (rest > HASH_BYTES) throw trailingDataError();
    if (hasHash && !this.#hash.digest().equals(this.#tail))
      throw snapshotErrors.badChecksum({
        message: 'The snapshot does not match its SHA-256 hash.',
      });
    const database = readDatabase(meta, pages);
    pages.clear();
    return {
      ...database,
      hasHash,
      hasBadFreelist: meta.freelist !== undefined && !hasFreelist,
      isZipped: this.#unzip !== undefined,
      size: this.#size - rest,
    };
  }

  destroy(): void {
    this.#unzip?.destroy(new Error('The reader is closed.'));
  }

  #take(chunk: Buffer): void {
    this.#size += chunk.length;
    this.#scanner.push(chunk);
    const { pageCount = 0, pageSize = 0 } = this.#scanner.meta ?? {};
    if (this.#size > pageCount * pageSize + MAX_UNUSED_BYTES) throw trailingDataError();
    const isShort = chunk.length < HASH_BYTES;
    if (!isShort) this.#hash.update(this.#tail);
    const last = isShort ? Buffer.concat([this.#tail, chunk]) : chunk;
    this.#hash.update(last.subarray(0, -HASH_BYTES));
    this.#tail = last.subarray(-HASH_BYTES);
    this.copy?.(chunk);
  }
}

function trailingDataError() {
  return snapshotErrors.trailingData({ message: 'The snapshot has extra data after its pages.' });
}
