import { indexedContents } from '../../../core/contents/indexedContents';
import { PathIndex } from '../../../core/contents/pathIndex';
import type { Place } from '../../../core/contents/pathIndex';
import { pathName } from '../../../core/contents/pathName';
import type { Contents, ContentsReader, Scratch, SnapshotReport } from '../../../core/ports';
import { SnapshotReader } from '../snapshot/checker';
import { RecordFacts } from '../snapshot/recordFacts';
import type { FieldTable, RecordSink, ValueKind } from '../snapshot/recordTypes';
import { KVS } from '../snapshot/recordTypes';
import { reportOf } from '../snapshot/report';
import { consulRecord, isShown, scopeOf } from './records';
import type { RecordFields } from './recordValue';
import { recordValue } from './recordValue';
import { KeyThing, RecordThing } from './things';
import { contentsErrors } from '../../../core/contents/errors';

const FOLDER = 'kv/';
/** Bytes that stand in a path as they are, nearly all there are in keys. */
const PLAIN = new Uint8Array(256).fill(1, 0x20, 0x7f);
PLAIN[0x25] = 0;
/** What the header of a state.bin has, and more. */
const HEADER_BYTES = 64;
/** A record is read into memory. By default, Consul accepts values of 512 KiB. */
const MOST_RECORD_BYTES = 64 << 20;

/** Reads a Consul snapshot so that one can look inside. While it is checked, its records go to the scratch. */
export class ConsulContentsReader implements ContentsReader {
  private readonly facts = new RecordFacts((buffer, start, end) =>
    this.records.key(buffer, start, end),
  );
  private readonly records: Records;
  private readonly reader: SnapshotReader;
  private index: PathIndex | undefined;

  constructor(private readonly scratch: Scratch) {
    this.records = new Records(this.facts, scratch);
    this.reader = new SnapshotReader(this.records);
  }

  push(chunk: Uint8Array): Promise<void> {
    return this.reader.push(chunk);
  }

  async finish(): Promise<SnapshotReport> {
    await this.reader.finish();
    return this.partial();
  }

  partial(): SnapshotReport {
    const { walked, taken } = this.reader.bytes;
    return reportOf(this.reader.meta, this.facts, walked, taken);
  }

  contents(): Contents {
    const { scratch } = this;
    const index = (this.index ??= this.records.finish());
    return indexedContents(index, (path, { offset, length }) => {
      const record = scratch.read(offset, length);
      return record[0] === KVS ? new KeyThing(path, record) : new RecordThing(path, record);
    });
  }

  destroy(): void {
    this.reader.destroy();
  }
}

const NAMESPACE = 1001;
const PARTITION = 1002;
const VALUE = 1003;

/** Notes where each record lies. Keys come in order; the few others are read once all are there. */
class Records implements RecordSink {
  private readonly index = new PathIndex();
  private readonly others: Place[] = [];
  private readonly keyFields: FieldTable;
  /** The record that ends now, and where the one before it ended. */
  private place: Place = { offset: 0, length: 0 };
  private end = 0;
  private path = Buffer.from(FOLDER.padEnd(1024));
  private scope: RecordFields | undefined;
  /** Bytes of the value of the key in hand. */
  private value = 0;

  constructor(
    private readonly facts: RecordFacts,
    private readonly scratch: Scratch,
  ) {
    const { names = [] } = facts.fieldsOf(KVS) ?? {};
    const wanted = { Namespace: NAMESPACE, Partition: PARTITION, Value: VALUE };
    const more = Object.entries(wanted).map(([name, id]) => ({ name: Buffer.from(name), id }));
    this.keyFields = { names: [...names, ...more], measured: VALUE };
  }

  fieldsOf(type: number): FieldTable | undefined {
    return type === KVS ? this.keyFields : this.facts.fieldsOf(type);
  }

  raw(field: number, buffer: Buffer, start: number, end: number): void {
    if (field === NAMESPACE || field === PARTITION) {
      const name = field === NAMESPACE ? 'Namespace' : 'Partition';
      this.scope = { ...this.scope, [name]: Buffer.from(buffer.subarray(start, end)) };
    } else this.facts.raw(field, buffer, start, end);
  }

  other(field: number, kind: ValueKind, count: number): void {
    if (field === VALUE) this.value = count;
    else if (field !== NAMESPACE && field !== PARTITION) this.facts.other(field, kind, count);
  }

  bytes(buffer: Buffer, start: number, end: number): void {
    this.scratch.write(buffer.subarray(start, end));
  }

  record(type: number, size: number): void {
    if (size > MOST_RECORD_BYTES) {
      throw contentsErrors.tooLarge({
        message: "A record of this snapshot has more than 64 MiB, so its contents can't be shown.",
        next: 'You can still verify and restore the whole snapshot.',
      });
    }
    // What the first one is told to have is the header as well.
    const offset = this.end === 0 ? this.header(size) : this.end;
    this.end += size;
    const length = this.end - offset;
    this.place = { offset, length, size: type === KVS ? this.value : length };
    this.value = 0;
    this.facts.record(type, size);
    if (isShown(type)) this.others.push(this.place);
  }

  /** A key of the record that ends now. */
  key(buffer: Buffer, start: number, end: number): void {
    if (this.path.length < FOLDER.length + end - start) {
      this.path = Buffer.concat([this.path], 2 * (FOLDER.length + end - start));
    }
    const { path, place, scope } = this;
    let length = FOLDER.length;
    let at = scope === undefined ? start : end + 1;
    for (; at < end; at++) {
      const byte = buffer[at] as number;
      if (PLAIN[byte] === 0) break;
      path[length++] = byte;
    }
    if (at === end) this.index.add(path, length, place);
    else {
      const name = pathName(buffer.subarray(start, end));
      this.add(`${scopeOf(scope ?? {})}${FOLDER}${name}`, place);
    }
    this.scope = undefined;
  }

  finish(): PathIndex {
    for (const place of this.others) {
      this.add(consulRecord(this.scratch.read(place.offset, place.length)).path, place);
    }
    return this.index.finish();
  }

  private header(size: number): number {
    const begin = this.scratch.read(0, Math.min(HEADER_BYTES, size));
    try {
      return recordValue(begin).end;
    } catch (error) {
      // A later version may have more to say there.
      if (size <= HEADER_BYTES) throw error;
      return recordValue(this.scratch.read(0, size)).end;
    }
  }

  private add(path: string, place: Place): void {
    const bytes = Buffer.from(path);
    this.index.add(bytes, bytes.length, place);
  }
}
