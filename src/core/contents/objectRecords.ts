import type {
  Contents,
  EncryptedTempFile,
  FileVisitor,
  GzipPiece,
  ObjectVisitor,
  RawRecord,
  ReadPlainRanges,
  StoredFile,
  WalkedData,
  WalkedFile,
  WalkedObject,
  WalkSummary,
} from '../ports';
import type { DataRecord } from './data/dataObject';
import { type OpenDataReader, RepositoryFiles } from './data/repositoryFiles';
import { noRepositoriesError } from './errors';
import { withGzipPieces } from './gzipRanges';
import { indexedContents } from './indexedContents';
import { PathIndex } from './pathIndex';
import { RAW_FOLDER, RAW_KIND, rawObject } from './rawRecords';
import { addExtent, type Extent, fileObject, type FileRecord, rangesOf } from './storedFile';
import { describeValue, valueObject, type ValueRecord } from './storedValue';

/*
 * The temporary file has one record after the other:
 *
 *   record   the length of the JSON (4 bytes), the JSON; unless it is a file: the value, the masked value, the original
 */

const LENGTH_BYTES = 4;
/** Most records are small, so they are written together. */
const BATCH_BYTES = 256 * 1024;

type AnyRecord = FileRecord | DataRecord | ValueRecord;

interface StoredRecord {
  record: AnyRecord;
  /** The offsets of the record, of its value, and of the next record. */
  offset: number;
  valueOffset: number;
  end: number;
}

/** What a search needs from a walk. */
export interface RecordOptions {
  /** Also gets the files, so that they need not be read again. */
  files?: FileVisitor | undefined;
  /** Keeps the raw records. */
  raw?: boolean | undefined;
  /** Leaves out all other objects, except files and the objects of raw records. */
  only?: Pick<ReadonlySet<string>, 'has'> | undefined;
}

/** Stores the objects of a walk in a temporary file. Only their paths stay in memory. */
export class ObjectRecords implements ObjectVisitor {
  readonly #index = new PathIndex();
  readonly raw: ObjectVisitor['raw'];
  readonly #rawIndex = new PathIndex();
  readonly #undecoded: string[] = [];
  readonly #readRanges: ReadPlainRanges;
  /** Has the bytes from `#writtenBytes` to `#bytes`. */
  readonly #batch = Buffer.allocUnsafe(BATCH_BYTES);
  #writtenBytes = 0;
  #bytes = 0;
  /** The total size of the files. */
  #fileBytes = 0;
  /** Of the current file. */
  #extents: Extent[] = [];
  /** The offsets of the records of hard links. */
  readonly #hardLinks: number[] = [];
  /** The last object, if it was left out. */
  #leftOut: WalkedObject | undefined;

  constructor(
    private readonly tempFile: EncryptedTempFile,
    plain: ReadPlainRanges,
    private readonly options: RecordOptions = {},
  ) {
    this.raw = options.raw ? (record) => this.#addRaw(record) : undefined;
    this.#readRanges = withGzipPieces(plain);
  }

  object(object: WalkedObject): void {
    this.#leftOut = this.options.only?.has(object.path) === false ? object : undefined;
    if (this.#leftOut === undefined) this.#addValue(object, this.#index);
  }

  fileBytes(bytes: Buffer, at: number | undefined, piece?: GzipPiece): void {
    addExtent(this.#extents, { length: bytes.length, at, piece });
    this.options.files?.fileBytes(bytes, at, piece);
  }

  file(file: WalkedFile): void {
    if (file.sameAs !== undefined) this.#hardLinks.push(this.#bytes);
    this.#add({ ...file, extents: this.#extents }, []);
    this.#extents = [];
    this.#fileBytes += file.size;
    this.options.files?.file(file);
  }

  /** Call it after the last object. */
  contents(
    summary: WalkSummary,
    openData: OpenDataReader = () => Promise.reject(noRepositoriesError()),
  ): Contents {
    this.#flush();
    this.#index.sort();
    this.#rawIndex.sort();
    const data = summary.data && this.#repositoryFiles(summary.data, openData);
    const load = (path: string, offset: number) => {
      const { record, valueOffset } = this.#read(offset);
      if ('source' in record) return (data as RepositoryFiles).objectOf(record);
      const read = (from: number, length: number) => this.tempFile.read(valueOffset + from, length);
      return 'extents' in record
        ? fileObject({ ...this.#resolveHardLink(record), path }, this.#readRanges)
        : valueObject(record, read, summary);
    };
    const tree = indexedContents(this.#index, (path, { offset }) => load(path, offset));
    const raw = indexedContents(this.#rawIndex, (path, { offset }) =>
      rawObject(load(path, offset), summary),
    );
    const files = { size: this.#fileBytes, list: () => this.#files(), read: this.#readRanges };
    const { coverage, model } = summary;
    return {
      ...tree,
      get coverage() {
        return data ? [...data.coverage, ...(coverage ?? [])] : coverage;
      },
      model,
      data,
      ...(this.raw && { raw, undecoded: this.#undecoded }),
      ...(files.size > 0 && { files }),
    };
  }

  #repositoryFiles(walked: WalkedData, openData: OpenDataReader): RepositoryFiles {
    const store = {
      add: (record: AnyRecord) => this.#add(record, []),
      commit: () => this.#index.sort(),
      find: (path: string) => {
        const offset = this.#offsetOf(path);
        const record = offset === undefined ? undefined : this.#read(offset).record;
        return record && 'source' in record ? record : undefined;
      },
    };
    return new RepositoryFiles(walked, store, openData);
  }

  #addRaw({ path, isUndecoded, ...record }: RawRecord): void {
    if (isUndecoded) this.#undecoded.push(path);
    if (record.value.length === 0) return;
    if (this.#leftOut?.path === path) this.#addValue(this.#leftOut, this.#index);
    this.#addValue({ ...record, path: RAW_FOLDER + path, kind: RAW_KIND }, this.#rawIndex);
  }

  #addValue(object: WalkedObject, index: PathIndex): void {
    const { value, masked, original } = object;
    const values = [value, masked, original].filter((one) => one !== undefined);
    this.#add(describeValue(object), values, index);
  }

  #add(record: AnyRecord, values: Buffer[], index = this.#index): void {
    const json = Buffer.from(JSON.stringify(record));
    const length = Buffer.allocUnsafe(LENGTH_BYTES);
    length.writeUInt32LE(json.length);
    const parts = [length, json, ...values];
    const bytes = parts.reduce((sum, part) => sum + part.length, 0);
    if (this.#bytes - this.#writtenBytes + bytes > BATCH_BYTES) this.#flush();
    const offset = this.#bytes;
    if (bytes > BATCH_BYTES) {
      this.tempFile.write(Buffer.concat(parts));
      this.#writtenBytes = this.#bytes += bytes;
    } else {
      for (const part of parts)
        this.#bytes += part.copy(this.#batch, this.#bytes - this.#writtenBytes);
    }
    index.add(Buffer.from(record.path), { offset, size: record.size });
  }

  #flush(): void {
    this.tempFile.write(this.#batch.subarray(0, this.#bytes - this.#writtenBytes));
    this.#writtenBytes = this.#bytes;
  }

  #read(offset: number): StoredRecord {
    if (offset >= this.#writtenBytes) this.#flush();
    const length = this.tempFile.read(offset, LENGTH_BYTES).readUInt32LE();
    const json = this.tempFile.read(offset + LENGTH_BYTES, length).toString();
    const record = JSON.parse(json) as AnyRecord;
    const valueOffset = offset + LENGTH_BYTES + length;
    const valueBytes =
      'valueBytes' in record
        ? record.valueBytes + (record.maskedBytes ?? 0) + (record.originalBytes ?? 0)
        : 0;
    return { record, offset, valueOffset, end: valueOffset + valueBytes };
  }

  /** Returns the offset of the last record with this path. */
  #offsetOf(path: string | undefined): number | undefined {
    return path === undefined ? undefined : this.#index.find(path)?.offset;
  }

  /** Gives a hard link the content of its file. */
  #resolveHardLink(link: FileRecord): FileRecord {
    const offset = this.#offsetOf(link.sameAs);
    const file = offset === undefined ? undefined : this.#read(offset).record;
    if (file === undefined || !('extents' in file)) return link;
    const { kind, size, checksum, attributes, extents, isSparse = false } = file;
    // Another name for a symbolic link or a device is of that kind too.
    return kind === 'file' ? { ...link, size, checksum, attributes, extents, isSparse } : file;
  }

  *#files(): Generator<StoredFile> {
    const linksByFile = new Map<number | undefined, { path: string; offset: number }[]>();
    for (const offset of this.#hardLinks) {
      const { path, sameAs } = this.#read(offset).record as FileRecord;
      const file = this.#offsetOf(sameAs);
      const links = linksByFile.get(file) ?? [];
      links.push({ path, offset });
      linksByFile.set(file, links);
    }
    for (let next = 0; next < this.#bytes;) {
      const { record, offset, end } = this.#read(next);
      next = end;
      if (!('extents' in record) || record.size === 0) continue;
      for (const name of [{ path: record.path, offset }, ...(linksByFile.get(offset) ?? [])]) {
        yield {
          path: name.path,
          size: record.size,
          isSparse: record.isSparse === true,
          isHardLink: name.offset !== offset,
          isCurrent: () => this.#offsetOf(name.path) === name.offset,
          ranges: (from, into) => rangesOf(record.extents, from, into),
        };
      }
    }
  }
}
