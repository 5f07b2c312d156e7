import { createHash } from 'node:crypto';
import * as z from 'zod';
import { snapshotErrors } from '../../archives/snapshotErrors';
import {
  assertExpansion,
  gunzipPiece,
  inSmallSteps,
  MAX_GZIP_PIECE_BYTES,
} from '../../archives/tar/gzipPiece';
import type { TarEntry } from '../../archives/tar/tarHeaders';
import { TarReader } from '../../archives/tar/tarReader';
import type { GzipPiece } from '../../core/ports';
import { tryParse } from '../../core/util/catchErrors';
import { HEAD_MEMBER } from './formatInfo';
import {
  CHECKSUM_MEMBER,
  headSchema,
  MAX_HEAD_BYTES,
  type Member,
  membersOf,
  type TablesHead,
} from './layout';

type MemberListener = (bytes: Buffer, member: Member, position: GzipPiece) => void;

const newerSchema = z.object({ format: headSchema.shape.format, version: z.number().gt(1) });

/** Reads the format in one pass, and rejects any member that is not the expected one. It throws `snapshot.*`. */
export class TablesReader {
  head: TablesHead | undefined;
  unpackedBytes = 0;
  /** Known at the end. */
  checksum = '';
  onMember: MemberListener | undefined;
  readonly #tar = new TarReader(
    {
      entry: (entry) => this.#begin(entry),
      data: (buffer, start, end) =>
        void (this.#fill += buffer.copy(this.#buffer, this.#fill, start, end)),
      entryEnd: () => this.#end(this.#buffer),
    },
    { what: 'The backup' },
  );
  readonly #hash = createHash('sha256');
  #buffer = Buffer.alloc(0);
  #fill = 0;
  /** The name of the current or next member. Undefined after the last. */
  #expected: string | undefined = HEAD_MEMBER;
  #members: Iterator<Member, undefined> | undefined;
  #member: Member | undefined;

  push(chunk: Uint8Array): void {
    this.#tar.push(Buffer.from(chunk.buffer, chunk.byteOffset, chunk.length));
  }

  finish(): TablesHead {
    this.#tar.finish();
    if (this.head !== undefined && this.#expected === undefined) return this.head;
    throw snapshotErrors.missingMember({ message: `The backup lacks ${this.#expected ?? ''}.` });
  }

  #begin({ path, type, stored, size }: TarEntry): void {
    if (type !== 'file' || size !== stored || path !== this.#expected) {
      throw snapshotErrors.unexpectedMember({
        message: `The backup contains ${JSON.stringify(path.slice(0, 200))} where it should not.`,
      });
    }
    if (size > (this.head ? MAX_GZIP_PIECE_BYTES : MAX_HEAD_BYTES))
      throw snapshotErrors.tooLarge({ message: `${path} has ${size} bytes, which is too many.` });
    this.#buffer = Buffer.allocUnsafe(size);
    this.#fill = 0;
  }

  #end(bytes: Buffer): void {
    if (this.#expected === CHECKSUM_MEMBER) {
      this.checksum = this.#hash.digest('hex');
      if (bytes.toString() !== `${this.checksum}\n`)
        throw snapshotErrors.badChecksum({ message: 'The backup does not match its checksum.' });
      this.#expected = undefined;
      return;
    }
    this.#hash.update(bytes);
    if (this.#member) this.#unpack(this.#member, bytes);
    this.head ??= parseHead(bytes);
    this.#members ??= membersOf(this.head);
    this.#member = this.#members.next().value;
    this.#expected = this.#member?.name ?? CHECKSUM_MEMBER;
  }

  #unpack(member: Member, stored: Buffer): void {
    const bytes = gunzipPiece(member.name, stored);
    if (bytes.length !== member.bytes)
      throw snapshotErrors.sizeMismatch({ message: `${member.name} has the wrong size.` });
    this.unpackedBytes += bytes.length;
    assertExpansion(this.#tar.headEnd, this.unpackedBytes);
    this.onMember?.(bytes, member, { at: this.#tar.headEnd, length: stored.length });
  }
}

function parseHead(bytes: Buffer): TablesHead {
  const value = tryParse((): unknown => JSON.parse(bytes.toString()));
  if (newerSchema.safeParse(value).success)
    throw snapshotErrors.unknownFormat({ message: 'A newer version has made this backup.' });
  const head = headSchema.safeParse(value).data;
  if (head !== undefined) return head;
  throw snapshotErrors.badManifest({ message: `${HEAD_MEMBER} does not describe saved tables.` });
}

/** Reads a backup as far as its caller asks. Whoever has opened the stream destroys it. */
export class TablesCursor {
  readonly #steps: AsyncGenerator<Buffer, undefined>;
  readonly #queue: Buffer[] = [];
  readonly #reader = new TablesReader();

  constructor(stream: AsyncIterable<Buffer>) {
    this.#steps = inSmallSteps(stream);
    this.#reader.onMember = (bytes) => this.#queue.push(bytes);
  }

  async head(): Promise<TablesHead> {
    while (this.#reader.head === undefined && (await this.#step()));
    return this.#reader.head ?? this.#reader.finish();
  }

  /** Call it for each piece, in the order of the head. */
  async *nextPiece({ bytes }: { bytes: number }): AsyncGenerator<Buffer> {
    for (let left = bytes; left > 0;) {
      while (this.#queue.length === 0 && (await this.#step()));
      const chunk = this.#queue.shift();
      if (chunk === undefined) throw new Error('The backup has no further piece.');
      left -= chunk.length;
      yield chunk;
    }
  }

  /** Reads the rest, and returns the checksum. Only then are the pieces verified. */
  async finish(): Promise<string> {
    this.#reader.onMember = undefined;
    while (await this.#step());
    return this.#reader.checksum;
  }

  async #step(): Promise<boolean> {
    const { value } = await this.#steps.next();
    if (value === undefined) this.#reader.finish();
    else this.#reader.push(value);
    return value !== undefined;
  }
}
