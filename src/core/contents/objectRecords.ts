import { hash } from 'node:crypto';
import type {
  Content,
  Contents,
  ReadPlainRanges,
  EncryptedTempFile,
  StoredFile,
  StoredFiles,
  ReadRange,
  ContentsObject,
} from '../ports';
import { contentsErrors } from './errors';
import { indexedContents } from './indexedContents';
import { PathIndex } from './pathIndex';
import type { EntryLocation } from './pathIndex';

/** Larger files are neither shown nor searched. */
export const MAX_FILE_BYTES = 256 * 1024 ** 2;
/** The size of the blocks in which a file is streamed. */
const BLOCK_BYTES = 1024 ** 2;
/** The size of the length field before each record. */
const LENGTH_BYTES = 4;

/** The record of an object: either its content, or the position of the content in the backup. */
export interface ObjectRecord {
  kind: string;
  /** Bytes. */
  size: number;
  /** See `ContentsObject`. */
  fingerprint: string;
  facts: Content['facts'];
  text?: string;
  /** The text with its secrets masked, if it has any. */
  masked?: string;
  /** The position of the content in the backup. */
  at?: number;
  /** For a hard link: the path of the file that has the content. */
  sameAs?: string;
}

export type AddRecord = (path: string, record: ObjectRecord) => void;

/**
 * Creates the record of a text object.
 * @param masked the text with its secrets masked
 */
export function textRecord(kind: string, text: string, masked: string): ObjectRecord {
  return {
    kind,
    size: Buffer.byteLength(text),
    fingerprint: hash('sha256', text, 'base64'),
    facts: {},
    text,
    ...(masked !== text && { masked }),
  };
}

/**
 * Returns the ranges of the backup that fill a buffer with a file's bytes.
 * @param from counted like `ObjectRecord.at`
 */
type LocateRanges = (path: string, from: number, into: Buffer) => ReadRange[];

/**
 * Stores the records of objects in a temporary file. For backups whose objects are small, or can be read directly from
 * the backup.
 */
export class ObjectRecords {
  private readonly index = new PathIndex();
  private offset = 0;
  /** The total size of the objects without text. */
  private fileBytes = 0;
  /** The offsets of the records of hard links. */
  private readonly hardLinks: number[] = [];

  constructor(private readonly tempFile: EncryptedTempFile) {}

  add(path: string, record: ObjectRecord): void {
    const text = JSON.stringify({ path, ...record });
    const bytes = Buffer.allocUnsafe(LENGTH_BYTES + Buffer.byteLength(text));
    bytes.writeUInt32LE(bytes.length - LENGTH_BYTES);
    bytes.write(text, LENGTH_BYTES);
    this.tempFile.write(bytes);
    const name = Buffer.from(path);
    const location = { offset: this.offset, length: bytes.length, size: record.size };
    this.index.add(name, name.length, location);
    if (record.sameAs !== undefined) this.hardLinks.push(this.offset);
    this.offset += bytes.length;
    if (record.text === undefined) this.fileBytes += record.size;
  }

  /**
   * @param read reads the bytes of objects without text
   * @param locate not needed if `ObjectRecord.at` is the position in the backup
   */
  contents(
    read: ReadPlainRanges,
    locate: LocateRanges = (_, from, into) => [{ from, into }],
  ): Contents {
    const index = this.index.finish();
    const contents = indexedContents(index, (path, { offset, length }) =>
      objectOf(path, this.resolveHardLink(index, this.readRecord(offset, length)), read, locate),
    );
    if (this.fileBytes === 0) return contents;
    const isCurrent = (path: string, offset: number): boolean =>
      index.from(Buffer.from(path)).location.offset === offset;
    const files: StoredFiles = {
      size: this.fileBytes,
      list: () => this.files(index, isCurrent, locate),
      read,
    };
    return { ...contents, files };
  }

  private readRecord(offset: number, length: number): ObjectRecord & { path: string } {
    const text = this.tempFile.read(offset + LENGTH_BYTES, length - LENGTH_BYTES).toString();
    return JSON.parse(text) as ObjectRecord & { path: string };
  }

  private recordAt(offset: number): ObjectRecord & { path: string } {
    return this.readRecord(
      offset,
      LENGTH_BYTES + this.tempFile.read(offset, LENGTH_BYTES).readUInt32LE(),
    );
  }

  /** Resolves a hard link to the content of its file. */
  private resolveHardLink(index: PathIndex, record: ObjectRecord): ObjectRecord {
    const location = locationOf(index, record.sameAs);
    if (location === undefined) return record;
    const file = this.readRecord(location.offset, location.length);
    return file.kind === 'file' ? { ...file, kind: record.kind, facts: record.facts } : file;
  }

  private *files(
    index: PathIndex,
    isCurrent: (path: string, offset: number) => boolean,
    locate: LocateRanges,
  ): Generator<StoredFile> {
    const hardLinks = new Map<number, number[]>();
    for (const offset of this.hardLinks) {
      const file = locationOf(index, this.recordAt(offset).sameAs)?.offset ?? -1;
      hardLinks.set(file, [...(hardLinks.get(file) ?? []), offset]);
    }
    for (let next = 0; next < this.offset;) {
      const offset = next;
      next += LENGTH_BYTES + this.tempFile.read(offset, LENGTH_BYTES).readUInt32LE();
      const { path, size, text, at } = this.readRecord(offset, next - offset);
      if (text !== undefined || size === 0) continue;
      const file = {
        path,
        size,
        sparse: at === undefined,
        isHardLink: false,
        isCurrent: () => isCurrent(path, offset),
        ranges: (from: number, into: Buffer) => locate(path, (at ?? 0) + from, into),
      };
      yield file;
      for (const other of hardLinks.get(offset) ?? []) {
        const { path: name } = this.recordAt(other);
        yield {
          ...file,
          path: name,
          isHardLink: true,
          isCurrent: () => isCurrent(name, other),
        };
      }
    }
  }
}

function locationOf(
  index: PathIndex,
  path: string | undefined,
): Required<EntryLocation> | undefined {
  if (path === undefined) return undefined;
  const bytes = Buffer.from(path);
  const cursor = index.from(bytes);
  return cursor.isValid && cursor.compare(bytes) === 0 ? cursor.location : undefined;
}

function objectOf(
  path: string,
  record: ObjectRecord,
  read: ReadPlainRanges,
  locate: LocateRanges,
): ContentsObject {
  const { kind, size, fingerprint, facts, text, at, masked = text } = record;
  const assertNotSparse = (): void => {
    if (size === 0 || at !== undefined) return;
    throw contentsErrors.tooLarge({
      message: `${path} is a sparse file, stored without its empty parts.`,
    });
  };
  const stream: ContentsObject['stream'] = async (take) => {
    assertNotSparse();
    const block = Buffer.allocUnsafe(Math.min(size, BLOCK_BYTES));
    async function* blocks() {
      for (let from = 0; from < size; from += BLOCK_BYTES) {
        const into = block.subarray(0, Math.min(BLOCK_BYTES, size - from));
        yield* locate(path, (at ?? 0) + from, into);
        // The buffer is full when the generator resumes.
        await take(into);
      }
    }
    if (size > 0) await read(blocks());
  };
  return {
    ...(text === undefined && { stream }),
    path,
    kind,
    size,
    fingerprint,
    facts,
    changed: facts['modified'],
    secret: masked !== text,
    contains: (bytes, secrets) =>
      text !== undefined && Buffer.from((secrets ? text : masked) ?? '').includes(bytes),
    async content(secrets) {
      if (text !== undefined) {
        const shown = secrets ? text : (masked ?? text);
        return { bytes: Buffer.from(shown), masked: shown !== text, facts };
      }
      if (size > MAX_FILE_BYTES) {
        throw contentsErrors.tooLarge({
          message: `${path} has ${size} bytes, which is too large to show.`,
          next: 'To write it to a file, run "cluster-backup export --only".',
        });
      }
      assertNotSparse();
      const bytes = Buffer.alloc(size);
      const ranges = size === 0 ? [] : locate(path, at ?? 0, bytes);
      if (ranges.length > 0) await read(ranges);
      const shown = secrets ? bytes : maskPrivateKeys(bytes);
      return { bytes: shown, masked: shown !== bytes, facts };
    },
  };
}

/** Appears in the first and the last line of every private key. */
export const PRIVATE_KEY_MARK = 'PRIVATE KEY-----';

/** Masks private keys. Returns the same buffer if there are none. */
function maskPrivateKeys(bytes: Buffer): Buffer {
  if (!bytes.includes(PRIVATE_KEY_MARK)) return bytes;
  const key = /(-----BEGIN [A-Z ]*PRIVATE KEY-----)[\s\S]*?(-----END [A-Z ]*PRIVATE KEY-----|$)/g;
  return Buffer.from(bytes.toString('latin1').replace(key, '$1\n********\n$2'), 'latin1');
}
