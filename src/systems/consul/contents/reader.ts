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
/** Marks the bytes that need no escaping in a path. Most keys contain no others. */
const PLAIN = new Uint8Array(256).fill(1, 0x20, 0x7f);
PLAIN[0x25] = 0;
/** More than the usual size of a state.bin header. */
const HEADER_BYTES = 64;
/** A record is read into memory. By default, Consul accepts values of 512 KiB. */
const MOST_RECORD_BYTES = 64 << 20;

/** Indexes a Consul snapshot for browsing. While it is verified, its records are written to the temporary file. */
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

/** Indexes the location of each record. Keys arrive sorted; the few other records are decoded at the end. */
class Records implements RecordSink {
  private readonly index = new PathIndex();
  private readonly others: Place[] = [];
  private readonly keyFields: FieldTable;
  /** The location of the current record, and the end of the previous one. */
  private place: Place = { offset: 0, length: 0 };
  private end = 0;
  private path = Buffer.from(FOLDER.padEnd(1024));
  private scope: RecordFields | undefined;
  /** The size of the current key's value, in bytes. */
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
    // The size reported for the first record includes the file header.
    const offset = this.end === 0 ? this.header(size) : this.end;
    this.end += size;
    const length = this.end - offset;
    this.place = { offset, length, size: type === KVS ? this.value : length };
    this.value = 0;
    this.facts.record(type, size);
    if (isShown(type)) this.others.push(this.place);
  }

  /** Indexes the key of the current record. */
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
      // A later Consul version may write a longer header.
      if (size <= HEADER_BYTES) throw error;
      return recordValue(this.scratch.read(0, size)).end;
    }
  }

  private add(path: string, place: Place): void {
    const bytes = Buffer.from(path);
    this.index.add(bytes, bytes.length, place);
  }
}
