import { hash } from 'node:crypto';
import { blockDigest, unpackBlocks } from '../../../core/index/blocks';
import type { Block } from '../../../core/index/blocks';
import { ListingBuilder } from '../../../core/index/listing';
import type { Lister, ListerOptions, Listing, SnapshotReport } from '../../../core/ports';
import { SnapshotReader } from '../snapshot/checker';
import { RecordFacts } from '../snapshot/recordFacts';
import { KVS } from '../snapshot/recordTypes';
import { buildSnapshotReport } from '../snapshot/report';
import { decodeMsgpack } from './msgpack';
import type { RecordFields } from './msgpack';
import { isSecretKey, KeyObject, RecordObject } from './objects';
import { assertRecordSize, isBrowsableType, keyPath, KV_FOLDER } from './records';

/** Verifies a Consul snapshot and lists its objects in the same pass. It stores no record. */
export class ConsulLister implements Lister {
  readonly #records: RecordLister;
  readonly #reader: SnapshotReader;

  constructor({ limit, notedBlocks }: ListerOptions = {}) {
    this.#records = new RecordLister(new ListingBuilder(limit), unpackBlocks(notedBlocks));
    this.#reader = new SnapshotReader(this.#records);
  }

  push(chunk: Uint8Array): Promise<void> {
    return this.#reader.push(chunk);
  }

  async finish(): Promise<SnapshotReport> {
    await this.#reader.finish();
    this.#records.endBlock();
    return this.partial();
  }

  partial(): SnapshotReport {
    const { walked, taken } = this.#reader.bytes;
    return buildSnapshotReport(this.#reader.meta, this.#records, walked, taken);
  }

  listing(): Listing {
    return this.#records.builder.finish();
  }

  destroy(): void {
    this.#reader.destroy();
  }
}

/** A block has at least this many keys, and twice as many on average. Longer blocks list more keys for each change. */
const MIN_BLOCK_KEYS = 24;
/** A block also ends once it has this many bytes. */
const MAX_BLOCK_BYTES = 256 * 1024;

/** Counts records like the checker, and lists them block by block. A block is a series of keys, or any other record. */
class RecordLister extends RecordFacts {
  /** The chunks since the start of the current block, and their bytes. */
  #chunks: Buffer[] = [];
  #pending = 0;
  /** The sizes of the block's complete records, and their sum. */
  #sizes: number[] = [];
  #blockBytes = 0;
  #isFirst = true;
  #lockedBefore = 0;
  /** By digest: the position of a noted block. */
  readonly #positions: ReadonlyMap<string, number>;
  /** The position of the noted block that is likely to come next. */
  #expected: number | undefined;

  /** @param noted the blocks to skip, in the order of their snapshot */
  constructor(
    readonly builder: ListingBuilder,
    private readonly noted: readonly Block[],
  ) {
    super((buffer, start, end, size) => this.#addKey(buffer, start, end, size));
    this.#positions = new Map(noted.map(({ digest }, position) => [digest, position]));
  }

  /** Keys with the same bytes as in the previous backup have been verified, and hashing is faster than parsing. */
  skip(buffer: Buffer, start: number, end: number): Block | undefined {
    const position = this.#expected;
    if (position === undefined) return undefined;
    this.#expected = undefined;
    const block = this.noted[position];
    if (block === undefined || block.length === 0 || block.length > end - start) return undefined;
    if (digestOf(buffer.subarray(start, start + block.length)) !== block.digest) return undefined;
    this.count(KVS, block.count, block.length);
    this.builder.attempt(() => {
      this.#take(block.length);
      this.#skipBlock(block.digest, position);
    });
    return block;
  }

  bytes(buffer: Buffer, start: number, end: number): void {
    this.builder.attempt(() => {
      assertRecordSize(this.#pending - this.#blockBytes);
      this.#chunks.push(buffer.subarray(start, end));
      this.#pending += end - start;
    });
  }

  override record(type: number, size: number): void {
    super.record(type, size);
    if (type === KVS) return;
    this.endBlock();
    this.#add(size);
    this.endBlock();
  }

  /** Lists the records since the previous block, unless the notes have them. */
  endBlock(): void {
    const sizes = this.#sizes;
    const blockBytes = this.#blockBytes;
    if (sizes.length === 0) return;
    this.#sizes = [];
    this.#blockBytes = 0;
    const hasLocks = this.lockedKeys > this.#lockedBefore;
    this.#lockedBefore = this.lockedKeys;
    const { builder } = this;
    builder.attempt(() => {
      const whole = this.#take(blockBytes);
      // The size of the first record includes the file's header, which differs in every snapshot.
      const block = this.#isFirst ? whole.subarray(decodeMsgpack(whole).end) : whole;
      this.#isFirst = false;
      if (!isBrowsableType(block[0] as number) && block[0] !== KVS) return;
      const digest = digestOf(block);
      const position = this.#positions.get(digest);
      if (position !== undefined) {
        this.#skipBlock(digest, position);
        return;
      }
      let end = block.length - whole.length;
      for (const size of sizes) {
        const record = block.subarray(Math.max(end, 0), (end += size));
        builder.add(
          record[0] === KVS ? (plainKey(record) ?? anyKey(record)) : new RecordObject(record),
        );
      }
      // The report needs facts from locked keys and from other records.
      builder.endBlock(digest, block[0] === KVS && !hasLocks ? block.length : 0);
    });
  }

  #skipBlock(digest: string, position: number): void {
    this.builder.skipBlock(digest);
    this.#expected = position + 1;
  }

  /** The name decides where a block ends, so that adding or deleting a key leaves most other blocks as they are. */
  #addKey(buffer: Buffer, start: number, end: number, size: number): void {
    this.#add(size);
    const mayEnd = this.#sizes.length >= MIN_BLOCK_KEYS;
    const isLast = mayEnd && nameHash(buffer, start, end) % MIN_BLOCK_KEYS === 0;
    if (isLast || this.#blockBytes >= MAX_BLOCK_BYTES) this.endBlock();
  }

  #add(size: number): void {
    this.#sizes.push(size);
    this.#blockBytes += size;
  }

  /** Returns the next bytes. */
  #take(size: number): Buffer {
    const parts: Buffer[] = [];
    this.#pending -= size;
    for (let left = size; left > 0;) {
      const chunk = this.#chunks.shift() as Buffer;
      parts.push(chunk.subarray(0, left));
      if (chunk.length > left) this.#chunks.unshift(chunk.subarray(left));
      left -= chunk.length;
    }
    return parts.length === 1 ? (parts[0] as Buffer) : Buffer.concat(parts);
  }
}

function digestOf(block: Buffer): string {
  return blockDigest(hash('sha256', block, 'binary'));
}

/** FNV-1a, without its weakest bits. */
function nameHash(buffer: Buffer, start: number, end: number): number {
  let value = 0x811c9dc5 | 0;
  for (let at = start; at < end; at++) value = Math.imul(value ^ (buffer[at] as number), 0x1000193);
  return value >>> 8;
}

function anyKey(record: Buffer): KeyObject {
  const fields = decodeMsgpack(record, 1).value as RecordFields;
  return new KeyObject(keyPath(fields['Key'] as Buffer, fields), record);
}

const NO_VALUE = new Uint8Array(0);
/** Paths with other characters need escaping. */
const PLAIN_PATH = /^[\x20-\x24\x26-\x7e]*$/;

/**
 * Reads an ordinary key without decoding its record, which would take three times as long. Returns undefined for a key
 * with flags, a namespace or an unusual name.
 */
function plainKey(record: Buffer): Parameters<ListingBuilder['add']>[0] | undefined {
  const first = record[1] ?? 0;
  if (first < 0x80 || first > 0x8f) return undefined;
  let path: string | undefined;
  let value: Uint8Array = NO_VALUE;
  for (let left = first - 0x80, at = 2; left > 0; left--) {
    const nameLength = (record[at] ?? 0) - 0xa0;
    if (nameLength < 0 || nameLength > 0x1f) return undefined;
    const name = at + 1;
    at = name + nameLength;
    const tag = record[at] ?? 0;
    const lengthBytes = LENGTH_BYTES[tag] as number;
    const fixedBytes = FIXED_BYTES[tag] as number;
    if (lengthBytes === 0 && fixedBytes < 0) return undefined;
    const start = at + 1 + lengthBytes;
    at = start + (lengthBytes > 0 ? record.readUIntBE(at + 1, lengthBytes) : fixedBytes);
    const isText = lengthBytes > 0 || (tag >= 0xa0 && tag < 0xc0);
    if (isName(record, name, nameLength, 'Key')) {
      if (isText) path = KV_FOLDER + record.toString('latin1', start, at);
    } else if (isName(record, name, nameLength, 'Value')) {
      if (isText) value = new Uint8Array(record.buffer, record.byteOffset + start, at - start);
    } else if (isName(record, name, nameLength, 'Flags')) {
      if (tag !== 0) return undefined;
    } else if (
      isName(record, name, nameLength, 'Namespace') ||
      isName(record, name, nameLength, 'Partition')
    ) {
      return undefined;
    }
  }
  if (path === undefined || !PLAIN_PATH.test(path)) return undefined;
  const size = value.length;
  const fingerprint = hash('sha256', value, 'base64');
  return { path, kind: 'key', size, secret: isSecretKey(path, size), fingerprint };
}

function isName(record: Buffer, start: number, length: number, name: string): boolean {
  if (length !== name.length) return false;
  for (let i = 0; i < length; i++) if (record[start + i] !== name.charCodeAt(i)) return false;
  return true;
}

/** By the first byte of a text (msgpack specification, "Formats"): the bytes of the length that follows. */
const LENGTH_BYTES = new Uint8Array(256);
LENGTH_BYTES.set([1, 2, 4], 0xc4);
LENGTH_BYTES.set([1, 2, 4], 0xd9);
/** By the first byte of nil, an unsigned or signed number or a short text: the bytes that follow. Otherwise -1. */
const FIXED_BYTES = new Int8Array(256).fill(-1).fill(0, 0, 0x80).fill(0, 0xc0, 0xc1);
FIXED_BYTES.set([1, 2, 4, 8, 1, 2, 4, 8], 0xcc);
for (let tag = 0xa0; tag < 0xc0; tag++) FIXED_BYTES[tag] = tag - 0xa0;
