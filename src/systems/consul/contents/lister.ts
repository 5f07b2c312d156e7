import { hash } from 'node:crypto';
import { ListingBuilder } from '../../../core/notes/listing';
import type { Lister, Listing, SnapshotReport } from '../../../core/ports';
import { asError } from '../../../core/util/catchErrors';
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

  /** @param limit the maximum number of objects */
  constructor(limit?: number) {
    this.#records = new RecordLister(new ListingBuilder(limit));
    this.#reader = new SnapshotReader(this.#records);
  }

  push(chunk: Uint8Array): Promise<void> {
    return this.#reader.push(chunk);
  }

  async finish(): Promise<SnapshotReport> {
    await this.#reader.finish();
    return this.partial();
  }

  partial(): SnapshotReport {
    const { walked, taken } = this.#reader.bytes;
    return buildSnapshotReport(this.#reader.meta, this.#records, walked, taken);
  }

  listing(): Listing {
    const { builder } = this.#records;
    if (builder instanceof Error) throw builder;
    return builder.finish();
  }

  destroy(): void {
    this.#reader.destroy();
  }
}

/** Counts records like the checker, and lists each when it is complete. A failure to list is not damage. */
class RecordLister extends RecordFacts {
  /** The chunks since the start of the current record, and how many bytes of them are not taken yet. */
  #chunks: Buffer[] = [];
  #pending = 0;
  #isFirst = true;

  constructor(public builder: ListingBuilder | Error) {
    super();
  }

  bytes(buffer: Buffer, start: number, end: number): void {
    if (this.builder instanceof Error) return;
    this.#chunks.push(buffer.subarray(start, end));
    this.#try(() => assertRecordSize(this.#pending));
    this.#pending += end - start;
  }

  override record(type: number, size: number): void {
    super.record(type, size);
    const { builder } = this;
    if (builder instanceof Error) return;
    this.#try(() => {
      const record = this.#take(size);
      if (type === KVS) builder.add(plainKey(record) ?? anyKey(record));
      else if (isBrowsableType(type)) builder.add(new RecordObject(record));
    });
  }

  /** Returns the next record. The size of the first includes the file's header, which is skipped. */
  #take(size: number): Buffer {
    const last = this.#chunks.at(-1) as Buffer;
    const end = last.length - (this.#pending -= size);
    const earlier = this.#chunks.length > 1 ? this.#chunks.splice(0, this.#chunks.length - 1) : [];
    const bytes =
      size <= end
        ? last.subarray(end - size, end)
        : joinEnd([...earlier, last.subarray(0, end)], size);
    if (!this.#isFirst) return bytes;
    this.#isFirst = false;
    return bytes.subarray(decodeMsgpack(bytes).end);
  }

  #try(work: () => void): void {
    try {
      work();
    } catch (error) {
      this.builder = asError(error);
      this.#chunks = [];
    }
  }
}

/** Returns the last bytes of these chunks. */
function joinEnd(chunks: readonly Buffer[], size: number): Buffer {
  const surplus = chunks.reduce((sum, { length }) => sum + length, -size);
  return Buffer.concat(chunks.map((chunk, at) => (at === 0 ? chunk.subarray(surplus) : chunk)));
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
