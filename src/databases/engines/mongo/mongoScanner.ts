/*
 * An archive of mongodump follows common/archive/spec.md of mongodb/mongo-tools:
 *
 *     archive = MAGIC, header, definition…, TERMINATOR, block…
 *     block   = header, document…, TERMINATOR
 *
 * Each collection has one definition, and then blocks, between which those of other collections may stand. Headers,
 * definitions and documents are BSON, which begins with its own length.
 */
import { createHash, randomUUID } from 'node:crypto';
import type { DumpScanner } from '../../databaseType';
import type { DumpContents, Table } from '../../record';
import { ByteReader, type Reading } from '../byteReader';
import { type ArchiveHeader, parseHeader } from './archiveHeader';

const MAGIC = 0x8199e26d | 0;
/** Stands in the place of a length. */
const TERMINATOR = -1;
const LENGTH_BYTES = 4;
const EMPTY_DOCUMENT_BYTES = 5;
/** MongoDB's limit for a document is 16 MiB. A longer one is never read into memory. */
const MAX_DOCUMENT_BYTES = 17 << 20;
/** The collections that the server fills by itself, or that a load merges. */
const INTERNAL = /^system\.(?!buckets\.|js$)/;

interface ArchiveListener {
  /** @param metadata the options and indexes, as JSON */
  onDefinition?(collection: string, metadata: string): void;
  /** @param body without its length, and valid only during the call */
  onDocument?: ((body: Buffer) => void) | undefined;
}

export function mongoScanner(listener: ArchiveListener = {}): DumpScanner {
  return new MongoScanner(listener);
}

/** The methods that read return false or undefined if the archive is malformed. Scanning then ends. */
class MongoScanner implements DumpScanner {
  readonly checksums = new Map<Table, string | undefined>();
  readonly #reader = new ByteReader(() => this.#readArchive());
  /** Both by `keyOf`. */
  readonly #tables = new Map<string, Table>();
  readonly #views = new Set<string>();
  /** The definition and the checksum of each collection. Their order differs between dumps. */
  readonly #signatures: string[] = [];
  #pushedBytes = 0;
  /** Set when each collection has had its last block. */
  #archiveBytes: number | undefined;

  constructor(private readonly listener: ArchiveListener) {}

  push(chunk: Buffer): void {
    this.#pushedBytes += chunk.length;
    this.#reader.push(chunk);
  }

  finish(): DumpContents | undefined {
    if (this.#archiveBytes !== this.#pushedBytes) return undefined;
    const all = [...this.#tables].flatMap(([key, table]) => (this.#views.has(key) ? [] : table));
    const tables = all.filter(({ database, name }) => database !== '' && !INTERNAL.test(name));
    const databases = new Set(tables.map(({ database }) => database));
    databases.delete('admin');
    // The oplog has no database. Its changes are applied after the load.
    const isEstimate = all.some(({ database }) => database === '');
    return { databases: [...databases], tables, ...(isEstimate && { isEstimate }) };
  }

  digest(): string {
    return createHash('sha256').update(this.#signatures.sort().join('\n')).digest('base64');
  }

  *#readArchive(): Reading<void> {
    if ((yield* this.#readInt32()) !== MAGIC) return;
    const versions = yield* this.#readHeader(yield* this.#readInt32());
    if (versions === undefined) return;

    let unfinished = yield* this.#readDefinitions();
    if (unfinished === undefined) return;
    while (unfinished > 0) {
      const header = yield* this.#readHeader(yield* this.#readInt32());
      if (header === undefined) return;
      const table = this.#tableOf(header);
      if (!(yield* this.#readDocuments(table))) return;
      if (!header.isLast) continue;
      this.#addSignature(header, header.checksum);
      this.checksums.set(table, header.checksum);
      unfinished--;
    }
    this.#archiveBytes = this.#reader.position;
  }

  /** Returns their number. */
  *#readDefinitions(): Reading<number | undefined> {
    for (let count = 0; ; count++) {
      const length = yield* this.#readInt32();
      if (length === TERMINATOR) return count;
      const definition = yield* this.#readHeader(length);
      if (definition === undefined) return undefined;
      this.#addSignature(definition, definition.metadata);
      this.listener.onDefinition?.(definition.collection, definition.metadata ?? '');
      if (definition.isView) this.#views.add(keyOf(definition));
    }
  }

  /** Adds the documents of one block to the table's figures. */
  *#readDocuments(table: Table): Reading<boolean> {
    const { onDocument } = this.listener;
    for (;;) {
      const length = yield* this.#readInt32();
      if (length === TERMINATOR) return true;
      if (length < EMPTY_DOCUMENT_BYTES) return false;
      table.rows++;
      table.bytes += length;
      if (onDocument === undefined) yield* this.#reader.skip(length - LENGTH_BYTES);
      else if (length > MAX_DOCUMENT_BYTES) return false;
      else onDocument(yield* this.#reader.bytes(length - LENGTH_BYTES));
    }
  }

  *#readHeader(length: number): Reading<ArchiveHeader | undefined> {
    if (length < EMPTY_DOCUMENT_BYTES || length > MAX_DOCUMENT_BYTES) return undefined;
    return parseHeader(yield* this.#reader.bytes(length - LENGTH_BYTES));
  }

  *#readInt32(): Reading<number> {
    return (yield* this.#reader.bytes(4)).readInt32LE();
  }

  #tableOf(header: ArchiveHeader): Table {
    const key = keyOf(header);
    const table = this.#tables.get(key) ?? {
      database: header.database,
      name: header.collection.replace(/[\t\r\n]/g, ' '),
      rows: 0,
      bytes: 0,
    };
    this.#tables.set(key, table);
    return table;
  }

  /** Without the value, nothing shows that two dumps are equal, so a random one makes them differ. */
  #addSignature(header: ArchiveHeader, value: string | undefined): void {
    if (header.database !== '') this.#signatures.push(`${keyOf(header)}\t${value ?? randomUUID()}`);
  }
}

function keyOf({ database, collection }: ArchiveHeader): string {
  return `${database}\t${collection}`;
}
