import { indexedContents } from '../../../core/contents/indexedContents';
import { PathIndex } from '../../../core/contents/pathIndex';
import type { EntryLocation } from '../../../core/contents/pathIndex';
import type {
  Contents,
  ContentsReader,
  EncryptedTempFile,
  SnapshotReport,
} from '../../../core/ports';
import { SnapshotReader } from '../snapshot/checker';
import { RecordFacts } from '../snapshot/recordFacts';
import type { FieldTable, RecordSink, ValueKind } from '../snapshot/recordTypes';
import { KVS } from '../snapshot/recordTypes';
import { buildSnapshotReport } from '../snapshot/report';
import { assertRecordSize, isBrowsableType, keyPath, KV_FOLDER } from './records';
import type { RecordFields } from './msgpack';
import { decodeMsgpack } from './msgpack';
import { KeyObject, RecordObject } from './objects';

/** Marks the bytes that need no escaping in a path. Most keys contain no others. */
const IS_PLAIN_BYTE = new Uint8Array(256).fill(1, 0x20, 0x7f);
IS_PLAIN_BYTE[0x25] = 0;
/** More than the usual size of a state.bin header. */
const HEADER_BYTES = 64;

/** Indexes a Consul snapshot for browsing. While it is verified, its records are written to the temporary file. */
export class ConsulContentsReader implements ContentsReader {
  private readonly facts = new RecordFacts((buffer, start, end) =>
    this.records.key(buffer, start, end),
  );
  private readonly records: RecordIndexer;
  private readonly reader: SnapshotReader;
  private index: PathIndex | undefined;

  constructor(private readonly tempFile: EncryptedTempFile) {
    this.records = new RecordIndexer(this.facts, tempFile);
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
    return buildSnapshotReport(this.reader.meta, this.facts, walked, taken);
  }

  contents(): Contents {
    const { tempFile } = this;
    const index = (this.index ??= this.records.finish());
    return indexedContents(index, (path, { offset, length }) => {
      const record = tempFile.read(offset, length);
      return record[0] === KVS ? new KeyObject(path, record) : new RecordObject(record);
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
class RecordIndexer implements RecordSink {
  private readonly index = new PathIndex();
  private readonly otherRecords: EntryLocation[] = [];
  private readonly keyFields: FieldTable;
  /** The location of the current record, and the end of the previous one. */
  private location: EntryLocation = { offset: 0, length: 0 };
  private end = 0;
  private path = Buffer.from(KV_FOLDER.padEnd(1024));
  private scope: RecordFields | undefined;
  /** The size of the current key's value, in bytes. */
  private valueBytes = 0;

  constructor(
    private readonly facts: RecordFacts,
    private readonly tempFile: EncryptedTempFile,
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
    if (field === VALUE) this.valueBytes = count;
    else if (field !== NAMESPACE && field !== PARTITION) this.facts.other(field, kind, count);
  }

  bytes(buffer: Buffer, start: number, end: number): void {
    this.tempFile.write(buffer.subarray(start, end));
  }

  record(type: number, size: number): void {
    assertRecordSize(size);
    // The size reported for the first record includes the file header.
    const offset = this.end === 0 ? this.headerLength(size) : this.end;
    this.end += size;
    const length = this.end - offset;
    this.location = { offset, length, size: this.valueBytes };
    this.valueBytes = 0;
    this.facts.record(type, size);
    if (isBrowsableType(type)) this.otherRecords.push(this.location);
  }

  /** Indexes the key of the current record. */
  key(buffer: Buffer, start: number, end: number): void {
    if (this.path.length < KV_FOLDER.length + end - start) {
      this.path = Buffer.concat([this.path], 2 * (KV_FOLDER.length + end - start));
    }
    const { path, location, scope } = this;
    let length = KV_FOLDER.length;
    let at = scope === undefined ? start : end + 1;
    for (; at < end; at++) {
      const byte = buffer[at] as number;
      if (IS_PLAIN_BYTE[byte] === 0) break;
      path[length++] = byte;
    }
    if (at === end) this.index.add(path, length, location);
    else this.add(keyPath(buffer.subarray(start, end), scope ?? {}), location);
    this.scope = undefined;
  }

  finish(): PathIndex {
    for (const location of this.otherRecords) {
      const { path, size } = new RecordObject(this.tempFile.read(location.offset, location.length));
      this.add(path, { ...location, size });
    }
    return this.index.finish();
  }

  private headerLength(size: number): number {
    const begin = this.tempFile.read(0, Math.min(HEADER_BYTES, size));
    try {
      return decodeMsgpack(begin).end;
    } catch (error) {
      // A later Consul version may write a longer header.
      if (size <= HEADER_BYTES) throw error;
      return decodeMsgpack(this.tempFile.read(0, size)).end;
    }
  }

  private add(path: string, location: EntryLocation): void {
    const bytes = Buffer.from(path);
    this.index.add(bytes, bytes.length, location);
  }
}
