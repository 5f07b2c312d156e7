import { snapshotErrors } from '../../../archives/snapshotErrors';
import type { FieldTable, RecordSink, ValueKind } from './recordSink';
import type { StateWalker } from './stateReader';

/** Deeper than any real record. Limits the stack for a malicious file. */
const MAX_DEPTH = 64;
/** Captured texts are names or keys, and Raft itself rejects larger entries. */
const MAX_CAPTURE_BYTES = 1024 * 1024;
/** See `FieldTable.head`. */
const HEAD_BYTES = 128;

/** The value of `type` while reading the header, which has no type byte. */
const HEADER = -1;

/**
 * Walks the records of a streamed state.bin: a msgpack header, then pairs of a type byte and a msgpack value
 * (hashicorp/consul agent/consul/fsm/snapshot.go). Values are skipped, not decoded, and may span chunks of any size.
 * Only requested texts that span chunks are copied. Supports the old dialect of go-msgpack (text and bytes are both
 * "raw") and the new one.
 */
export class RecordWalker implements StateWalker {
  /** Complete records so far. */
  records = 0;
  /** Bytes up to the end of the last complete record. */
  walked = 0;

  /** True if the next byte is a type byte. */
  private isBetweenRecords = false;
  private type = HEADER;
  /** The number of bytes before the current chunk. */
  private base = 0;
  private depth = 0;
  /** For each open container, the number of values remaining. Keys and values of a map both count. */
  private readonly remainingValues = new Float64Array(MAX_DEPTH);
  private readonly isMap = new Uint8Array(MAX_DEPTH);
  private readonly tables: (FieldTable | undefined)[] = [];
  private readonly fields = new Int32Array(MAX_DEPTH + 1);
  /** The requested fields of the innermost container. */
  private table: FieldTable | undefined;
  /** Bytes of the current value that are in later chunks. */
  private pendingBytes = 0;
  private captured: Buffer | undefined;
  /** The current value: its first byte, the unread bytes of its length, and its length. */
  private tag = 0;
  private missingLengthBytes = 0;
  private length = 0;

  /** @param size bytes of the whole state.bin, which no value may exceed */
  constructor(
    private readonly sink: RecordSink,
    private readonly size: number,
    private readonly typeName: (type: number) => string,
  ) {
    this.beginRecord(HEADER);
  }

  /** Reads the next chunk, `buffer[start, end)`. Throws `snapshot.badRecord`. */
  push(buffer: Buffer, start: number, end: number): void {
    this.sink.bytes?.(buffer, start, end);
    const offset = this.base - start;
    let at = start;
    while (at < end) {
      if (this.pendingBytes > 0) at = this.resumeValue(buffer, at, end, offset);
      else if (this.isBetweenRecords) this.beginRecord(buffer[at++] as number);
      else {
        if (this.table === undefined && this.missingLengthBytes === 0 && this.depth > 0) {
          at = this.skipSmallValues(buffer, at, end);
        }
        if (at < end) at = this.readValue(buffer, at, end, offset);
      }
    }
    this.base += end - start;
  }

  /** Ends the input. Throws `snapshot.badRecord` if a record is incomplete. */
  finish(): void {
    if (!this.isBetweenRecords) throw this.badRecordError('is cut off', this.base);
  }

  private beginRecord(type: number): void {
    this.type = type;
    this.isBetweenRecords = false;
    this.table = undefined;
    this.tables[0] = this.sink.fieldsOf(type);
    this.fields[0] = 0;
  }

  /** Continues a value from an earlier chunk. Like the next two methods, it returns the position where it stopped. */
  private resumeValue(buffer: Buffer, at: number, end: number, offset: number): number {
    const n = Math.min(this.pendingBytes, end - at);
    if (this.captured !== undefined) {
      buffer.copy(this.captured, this.length - this.pendingBytes, at, at + n);
    }
    this.pendingBytes -= n;
    if (this.pendingBytes > 0) return end;
    const text = this.captured;
    this.captured = undefined;
    if (text !== undefined) this.handleText(text, 0, text.length);
    this.valueDone(at + n + offset);
    return at + n;
  }

  /**
   * The fast path for most of a snapshot: skips the small values of a container without requested fields, except its
   * last value.
   */
  private skipSmallValues(buffer: Buffer, at: number, end: number): number {
    const top = this.depth - 1;
    let left = this.remainingValues[top] as number;
    while (left > 1 && at < end) {
      const size = SMALL_BYTES[buffer[at] as number] as number;
      if (size === 0 || at + size > end) break;
      at += size;
      left--;
    }
    this.remainingValues[top] = left;
    return at;
  }

  /** Reads the first byte and the length of a value, which may span chunks. */
  private readValue(buffer: Buffer, at: number, end: number, offset: number): number {
    if (this.missingLengthBytes === 0) {
      const tag = buffer[at++] as number;
      this.tag = tag;
      this.missingLengthBytes = LENGTH_BYTES[tag] as number;
      this.length = this.missingLengthBytes > 0 ? 0 : tag >= 0xa0 ? tag & 0x1f : tag & 0x0f;
    }
    for (; this.missingLengthBytes > 0; this.missingLengthBytes--) {
      if (at === end) return at;
      this.length = this.length * 256 + (buffer[at++] as number);
    }
    return this.readContent(buffer, at, end, offset);
  }

  private readContent(buffer: Buffer, at: number, end: number, offset: number): number {
    const { tag, length } = this;
    switch (FORMS[tag]) {
      case RAW: {
        const wanted = this.table === undefined ? this.headId() !== undefined : this.wantsText();
        return this.readPayload(length, wanted, buffer, at, end, offset);
      }
      case MAP:
        this.openContainer(length, true, at + offset);
        return at;
      case ARRAY:
        this.openContainer(length, false, at + offset);
        return at;
      case SCALAR:
        this.handleScalar(kindOf(tag));
        return this.readPayload(SCALAR_BYTES[tag] as number, false, buffer, at, end, offset);
      case EXT:
        this.handleScalar('number');
        return this.readPayload(length + 1, false, buffer, at, end, offset);
      default:
        throw this.badRecordError(
          `holds the byte 0x${tag.toString(16)}, which can't start a value`,
          at + offset,
        );
    }
  }

  /** Consumes the bytes of a value that are in this chunk. */
  private readPayload(
    length: number,
    wanted: boolean,
    buffer: Buffer,
    at: number,
    end: number,
    offset: number,
  ): number {
    if (at + offset + length > this.size) throw this.overrunError(length, at + offset);
    if (length <= end - at) {
      if (wanted) this.handleText(buffer, at, at + length);
      this.valueDone(at + length + offset);
      return at + length;
    }
    this.pendingBytes = length;
    if (wanted) {
      const bytes = this.depth === 0 ? Math.min(length, HEAD_BYTES) : length;
      if (bytes > MAX_CAPTURE_BYTES)
        throw this.badRecordError('has a name over 1 MB long', at + offset);
      this.captured = Buffer.allocUnsafe(bytes);
    }
    return at;
  }

  /** Completes a value, and any containers and the record that end with it. */
  private valueDone(position: number): void {
    let depth = this.depth;
    while (depth > 0) {
      const left = (this.remainingValues[depth - 1] as number) - 1;
      this.remainingValues[depth - 1] = left;
      if (left > 0) break;
      depth--;
    }
    if (depth !== this.depth) {
      this.depth = depth;
      this.table = depth > 0 ? this.tables[depth] : undefined;
    }
    if (depth > 0) return;
    this.isBetweenRecords = true;
    if (this.type === HEADER) return;
    const size = position - this.walked;
    this.walked = position;
    this.records++;
    this.sink.record(this.type, size);
  }

  private openContainer(count: number, isMap: boolean, position: number): void {
    const nested = this.enterContainer(isMap ? 'map' : 'array', count);
    const values = isMap ? count * 2 : count;
    // Every value has at least one byte.
    if (position + values > this.size) throw this.overrunError(values, position);
    if (values === 0) {
      this.valueDone(position);
      return;
    }
    const depth = this.depth;
    if (depth === MAX_DEPTH)
      throw this.badRecordError(`is nested over ${MAX_DEPTH} levels deep`, position);
    this.remainingValues[depth] = values;
    this.isMap[depth] = isMap ? 1 : 0;
    this.depth = depth + 1;
    this.table = isMap ? nested : undefined;
    this.tables[depth + 1] = this.table;
    this.fields[depth + 1] = 0;
  }

  /** Reports the start of a container, and returns the fields to extract from it. */
  private enterContainer(kind: ValueKind, count: number): FieldTable | undefined {
    if (this.depth === 0) return this.tables[0];
    if (this.table === undefined) return undefined;
    if (this.atKey()) {
      this.fields[this.depth] = 0;
      return undefined;
    }
    this.other(kind, count);
    return this.table.nested?.get(this.fields[this.depth] as number);
  }

  private atKey(): boolean {
    const top = this.depth - 1;
    return this.isMap[top] === 1 && ((this.remainingValues[top] as number) & 1) === 0;
  }

  private headId(): number | undefined {
    return this.depth === 0 ? this.tables[0]?.head : undefined;
  }

  private wantsText(): boolean {
    return this.atKey() || this.fields[this.depth] !== 0;
  }

  private handleText(buffer: Buffer, start: number, end: number): void {
    const head = this.headId();
    if (head !== undefined) this.sink.raw(head, buffer, start, Math.min(end, start + HEAD_BYTES));
    const table = this.table;
    if (table === undefined) return;
    if (this.atKey()) {
      this.fields[this.depth] = findFieldId(table, buffer, start, end);
    } else {
      const field = this.fields[this.depth] as number;
      if (field === 0) return;
      this.sink.raw(field, buffer, start, end);
      // The only requested field was found, so the rest of the map takes the fast path.
      if (table.names.length === 1) this.table = this.tables[this.depth] = undefined;
    }
  }

  private handleScalar(kind: ValueKind): void {
    if (this.table === undefined) return;
    if (this.atKey()) this.fields[this.depth] = 0;
    else this.other(kind, 0);
  }

  private other(kind: ValueKind, count: number): void {
    const field = this.fields[this.depth] as number;
    if (field !== 0) this.sink.other(field, kind, count);
  }

  private overrunError(length: number, position: number) {
    return this.badRecordError(
      `states ${length} bytes where only ${Math.max(0, this.size - position)} are left`,
      position,
    );
  }

  private badRecordError(what: string, position: number) {
    const name = this.type === HEADER ? '' : `Record ${this.records + 1}`;
    const kind = this.isBetweenRecords ? '' : ` (${this.typeName(this.type)})`;
    return snapshotErrors.badRecord({
      message: `${name === '' ? "The snapshot's header" : name + kind} ${what}, at byte ${position} of state.bin.`,
    });
  }
}

function kindOf(tag: number): ValueKind {
  return tag === 0xc0 ? 'nil' : tag === 0xc2 ? 'false' : tag === 0xc3 ? 'true' : 'number';
}

function findFieldId(table: FieldTable, buffer: Buffer, start: number, end: number): number {
  const length = end - start;
  next: for (const { name, id } of table.names) {
    if (name.length !== length) continue;
    for (let i = 0; i < length; i++) if (name[i] !== buffer[start + i]) continue next;
    return id;
  }
  return 0;
}

/** The kind of value that each first byte starts (msgpack specification, "Formats"). */
const [INVALID, SCALAR, RAW, MAP, ARRAY, EXT] = [0, 1, 2, 3, 4, 5] as const;
const FORMS = new Uint8Array(256).fill(SCALAR);
FORMS.fill(MAP, 0x80, 0x90).fill(ARRAY, 0x90, 0xa0).fill(RAW, 0xa0, 0xc0);
FORMS.fill(RAW, 0xc4, 0xc7).fill(EXT, 0xc7, 0xca).fill(RAW, 0xd9, 0xdc);
FORMS.fill(ARRAY, 0xdc, 0xde).fill(MAP, 0xde, 0xe0);
FORMS[0xc1] = INVALID;

/** Bytes of the length that follows the first byte. */
const LENGTH_BYTES = new Uint8Array(256);
LENGTH_BYTES.set([1, 2, 4, 1, 2, 4], 0xc4);
LENGTH_BYTES.set([1, 2, 4, 2, 4, 2, 4], 0xd9);

/** Bytes of content after the first byte: floats, integers, fixed extensions with their type. */
const SCALAR_BYTES = new Uint8Array(256);
SCALAR_BYTES.set([4, 8, 1, 2, 4, 8, 1, 2, 4, 8, 2, 3, 5, 9, 17], 0xca);

/**
 * The total size of a value if its first byte determines it. 0 for containers, values with a length field and invalid
 * bytes.
 */
const SMALL_BYTES = new Uint8Array(256);
for (let tag = 0; tag < 256; tag++) {
  if (FORMS[tag] === SCALAR) SMALL_BYTES[tag] = 1 + (SCALAR_BYTES[tag] as number);
  if (tag >= 0xa0 && tag < 0xc0) SMALL_BYTES[tag] = 1 + (tag & 0x1f);
}
