import { hash } from 'node:crypto';
import type {
  Content,
  Contents,
  PlainBytes,
  Scratch,
  StoredFile,
  StoredFiles,
  Stretch,
  Thing,
} from '../ports';
import { contentsErrors } from './errors';
import { indexedContents } from './indexedContents';
import { PathIndex } from './pathIndex';
import type { Place } from './pathIndex';

/** Larger files are neither shown nor searched. */
export const MOST_BYTES = 256 * 1024 ** 2;
/** The size of the blocks in which a file is streamed. */
const BLOCK = 1024 ** 2;
/** The size of the length field before each record. */
const HEAD = 4;

/** The record of an object: either its content, or the position of the content in the backup. */
export interface Note {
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

/**
 * Creates the record of a text object.
 * @param masked the text with its secrets masked
 */
export function textNote(kind: string, text: string, masked: string): Note {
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
type Where = (path: string, from: number, into: Buffer) => Stretch[];

/**
 * Stores the records of objects in a temporary file. For backups whose objects are small, or can be read directly from
 * the backup.
 */
export class Notes {
  private readonly index = new PathIndex();
  private offset = 0;
  /** The total size of the objects without text. */
  private fileBytes = 0;
  /** The offsets of the records of hard links. */
  private readonly furtherNames: number[] = [];

  constructor(private readonly scratch: Scratch) {}

  add(path: string, note: Note): void {
    const text = JSON.stringify({ path, ...note });
    const bytes = Buffer.allocUnsafe(HEAD + Buffer.byteLength(text));
    bytes.writeUInt32LE(bytes.length - HEAD);
    bytes.write(text, HEAD);
    this.scratch.write(bytes);
    const name = Buffer.from(path);
    const place = { offset: this.offset, length: bytes.length, size: note.size };
    this.index.add(name, name.length, place);
    if (note.sameAs !== undefined) this.furtherNames.push(this.offset);
    this.offset += bytes.length;
    if (note.text === undefined) this.fileBytes += note.size;
  }

  /**
   * @param read reads the bytes of objects without text
   * @param locate not needed if `ObjectRecord.at` is the position in the backup
   */
  contents(read: PlainBytes, where: Where = (_, from, into) => [{ from, into }]): Contents {
    const index = this.index.finish();
    const contents = indexedContents(index, (path, { offset, length }) =>
      thingOf(path, this.withContent(index, this.note(offset, length)), read, where),
    );
    if (this.fileBytes === 0) return contents;
    const isCurrent = (path: string, offset: number): boolean =>
      index.from(Buffer.from(path)).place.offset === offset;
    const files: StoredFiles = {
      size: this.fileBytes,
      list: () => this.files(index, isCurrent, where),
      read,
    };
    return { ...contents, files };
  }

  private note(offset: number, length: number): Note & { path: string } {
    const text = this.scratch.read(offset + HEAD, length - HEAD).toString();
    return JSON.parse(text) as Note & { path: string };
  }

  private noteAt(offset: number): Note & { path: string } {
    return this.note(offset, HEAD + this.scratch.read(offset, HEAD).readUInt32LE());
  }

  /** Resolves a hard link to the content of its file. */
  private withContent(index: PathIndex, note: Note): Note {
    const place = placeOf(index, note.sameAs);
    if (place === undefined) return note;
    const file = this.note(place.offset, place.length);
    return file.kind === 'file' ? { ...file, kind: note.kind, facts: note.facts } : file;
  }

  private *files(
    index: PathIndex,
    isCurrent: (path: string, offset: number) => boolean,
    where: Where,
  ): Generator<StoredFile> {
    const furtherNames = new Map<number, number[]>();
    for (const offset of this.furtherNames) {
      const file = placeOf(index, this.noteAt(offset).sameAs)?.offset ?? -1;
      furtherNames.set(file, [...(furtherNames.get(file) ?? []), offset]);
    }
    for (let next = 0; next < this.offset;) {
      const offset = next;
      next += HEAD + this.scratch.read(offset, HEAD).readUInt32LE();
      const { path, size, text, at } = this.note(offset, next - offset);
      if (text !== undefined || size === 0) continue;
      const file = {
        path,
        size,
        sparse: at === undefined,
        isFurtherName: false,
        isCurrent: () => isCurrent(path, offset),
        stretches: (from: number, into: Buffer) => where(path, (at ?? 0) + from, into),
      };
      yield file;
      for (const other of furtherNames.get(offset) ?? []) {
        const { path: name } = this.noteAt(other);
        yield {
          ...file,
          path: name,
          isFurtherName: true,
          isCurrent: () => isCurrent(name, other),
        };
      }
    }
  }
}

function placeOf(index: PathIndex, path: string | undefined): Required<Place> | undefined {
  if (path === undefined) return undefined;
  const bytes = Buffer.from(path);
  const cursor = index.from(bytes);
  return cursor.isThere && cursor.compare(bytes) === 0 ? cursor.place : undefined;
}

function thingOf(path: string, note: Note, read: PlainBytes, where: Where): Thing {
  const { kind, size, fingerprint, facts, text, at, masked = text } = note;
  const refuseSparse = (): void => {
    if (size === 0 || at !== undefined) return;
    throw contentsErrors.tooLarge({
      message: `${path} is a sparse file, stored without its empty parts.`,
    });
  };
  const stream: Thing['stream'] = async (take) => {
    refuseSparse();
    const block = Buffer.allocUnsafe(Math.min(size, BLOCK));
    async function* blocks() {
      for (let from = 0; from < size; from += BLOCK) {
        const into = block.subarray(0, Math.min(BLOCK, size - from));
        yield* where(path, (at ?? 0) + from, into);
        // The buffer is full when the generator resumes.
        await take(into);
      }
    }
    if (size > 0) await read(blocks());
  };
  return {
    ...(text === undefined && { stream }),
    ...{ path, kind, size, fingerprint, facts },
    changed: facts['modified'],
    secret: masked !== text,
    holds: (bytes, secrets) =>
      text !== undefined && Buffer.from((secrets ? text : masked) ?? '').includes(bytes),
    async content(secrets) {
      if (text !== undefined) {
        const shown = secrets ? text : (masked ?? text);
        return { bytes: Buffer.from(shown), masked: shown !== text, facts };
      }
      if (size > MOST_BYTES) {
        throw contentsErrors.tooLarge({
          message: `${path} has ${size} bytes, which is too large to show.`,
          next: 'To write it to a file, run "cluster-backup export --only".',
        });
      }
      refuseSparse();
      const bytes = Buffer.alloc(size);
      const stretches = size === 0 ? [] : where(path, at ?? 0, bytes);
      if (stretches.length > 0) await read(stretches);
      const shown = secrets ? bytes : withoutKeys(bytes);
      return { bytes: shown, masked: shown !== bytes, facts };
    },
  };
}

/** Appears in the first and the last line of every private key. */
export const KEY_MARK = 'PRIVATE KEY-----';

/** Masks private keys. Returns the same buffer if there are none. */
function withoutKeys(bytes: Buffer): Buffer {
  if (!bytes.includes(KEY_MARK)) return bytes;
  const key = /(-----BEGIN [A-Z ]*PRIVATE KEY-----)[\s\S]*?(-----END [A-Z ]*PRIVATE KEY-----|$)/g;
  return Buffer.from(bytes.toString('latin1').replace(key, '$1\n********\n$2'), 'latin1');
}
