import { createHash, hash, type Hash } from 'node:crypto';
import type { Readable } from 'node:stream';
import * as z from 'zod';
import { coreErrors } from '../../../core/errors';
import type { GzipPiece } from '../../../core/ports';
import { tryParse } from '../../../core/util/catchErrors';
import { snapshotErrors } from '../../../archives/snapshotErrors';
import {
  assertExpansion,
  gunzipPiece,
  inSmallSteps,
  MAX_GZIP_PIECE_BYTES,
} from '../../../archives/tar/gzipPiece';
import type { TarEntry } from '../../../archives/tar/tarHeaders';
import { TarReader } from '../../../archives/tar/tarReader';
import { HEAD_MEMBER } from './formatInfo';
import {
  type Content,
  contentAt,
  type ExportHead,
  type ExportSummary,
  failureMember,
  headSchema,
  MAX_JSON_BYTES,
  pieceMember,
  SUMMARY_MEMBER,
  summarySchema,
  SUMS_MEMBER,
} from './layout';

export interface ContentSink {
  push(bytes: Buffer, piece: GzipPiece): void;
  finish(): void;
  /** Is called instead of `finish` if the export has only the beginning of the content. */
  abandon(): void;
}

const newerSchema = z.object({ format: headSchema.shape.format, version: z.number().gt(1) });

/** Reads an export in one pass, and rejects any member that is not the expected one. It throws `snapshot.*`. */
export class ExportReader {
  head: ExportHead | undefined;
  summary: ExportSummary | undefined;
  /** The IDs of the contents that were not read to their end. */
  readonly failed: string[] = [];
  readonly #tar = new TarReader(
    {
      entry: (entry) => this.#begin(entry),
      data: (buffer, start, end) =>
        void (this.#fill += buffer.copy(this.#buffer, this.#fill, start, end)),
      entryEnd: () => this.#end(this.#buffer.subarray(0, this.#fill)),
    },
    { what: 'The export' },
  );
  #buffer = Buffer.alloc(0);
  #fill = 0;
  #name = '';
  #open:
    { content: Content; pieces: number; hash: Hash; sink: ContentSink | undefined } | undefined;
  readonly #checksums: string[] = [];
  #sums = '';
  #unpackedBytes = 0;

  /** @param sinkOf a content without a sink is not unpacked */
  constructor(private readonly sinkOf: (content: Content) => ContentSink | undefined) {}

  push(chunk: Uint8Array): void {
    this.#tar.push(Buffer.from(chunk.buffer, chunk.byteOffset, chunk.length));
  }

  finish(): ExportHead {
    this.#tar.finish();
    if (this.head !== undefined && this.#name === SUMS_MEMBER) return this.head;
    throw snapshotErrors.missingMember({ message: `The export lacks its ${SUMS_MEMBER}.` });
  }

  #begin({ path, type, stored, size }: TarEntry): void {
    if (type !== 'file' || size !== stored || !this.#accepts(path)) {
      throw snapshotErrors.unexpectedMember({
        message: `The export contains ${JSON.stringify(path.slice(0, 200))} where it should not.`,
      });
    }
    if (stored > (this.#open ? MAX_GZIP_PIECE_BYTES : MAX_JSON_BYTES))
      throw snapshotErrors.tooLarge({
        message: `${path} has ${stored} bytes, more than it may have.`,
      });
    if (stored > this.#buffer.length) this.#buffer = Buffer.alloc(stored);
    [this.#name, this.#fill] = [path, 0];
  }

  #accepts(path: string): boolean {
    const open = this.#open;
    const isFailure = () => this.#open !== undefined && path === failureMember(this.#open.content);
    const isContinued =
      open !== undefined &&
      this.#name !== failureMember(open.content) &&
      (isFailure() || path === pieceMember(open.content, ++open.pieces));
    return isContinued || path === this.#advance() || isFailure();
  }

  /** Ends the open content, and returns the name of the member that must follow. */
  #advance(): string | undefined {
    if (this.head === undefined) return HEAD_MEMBER;
    if (this.summary !== undefined) return this.#name === SUMMARY_MEMBER ? SUMS_MEMBER : undefined;
    this.#open?.sink?.finish();
    if (this.#open) this.#checksums.push(this.#open.hash.digest('hex'));
    const content = this.head.contents[this.#checksums.length];
    this.#open = content && {
      content,
      pieces: 1,
      hash: createHash('sha256'),
      sink: this.sinkOf(content),
    };
    return content ? pieceMember(content, 1) : SUMMARY_MEMBER;
  }

  #end(bytes: Buffer): void {
    if (this.#open) {
      this.#open.hash.update(bytes);
      if (this.#name === failureMember(this.#open.content)) {
        this.#open.hash.update(this.#name);
        this.failed.push(this.#open.content.id);
        this.#open.sink?.abandon();
        this.#open.sink = undefined;
      }
      if (this.#open.sink === undefined) return;
      const unpacked = gunzipPiece(this.#name, bytes);
      assertExpansion(this.#tar.headEnd, (this.#unpackedBytes += unpacked.length));
      this.#open.sink.push(unpacked, { at: this.#tar.headEnd, length: bytes.length });
    } else if (this.#name === SUMS_MEMBER) {
      const stated = this.summary?.contents.map(({ sha256 }) => sha256);
      if (bytes.toString() !== this.#sums || stated?.join() !== this.#checksums.join())
        throw snapshotErrors.badChecksum({ message: 'The export does not match its checksums.' });
    } else this.#readJson(bytes);
  }

  #readJson(bytes: Buffer): void {
    this.#sums += `${hash('sha256', bytes)}  ${this.#name}\n`;
    const value = tryParse((): unknown => JSON.parse(bytes.toString()));
    if (newerSchema.safeParse(value).success)
      throw snapshotErrors.unknownFormat({ message: 'A newer version has made this export.' });
    const message = `${this.#name} is not that of an Upsun export.`;
    if (this.#name === HEAD_MEMBER) {
      this.head = headSchema.safeParse(value).data;
      if (this.head === undefined) throw snapshotErrors.badManifest({ message });
    } else {
      this.summary = summarySchema.safeParse(value).data;
      if (this.summary === undefined) throw snapshotErrors.badSummary({ message });
    }
  }
}

/** Reads an export as far as its caller asks. Whoever has opened the stream destroys it. */
export class ExportCursor {
  readonly #steps: AsyncGenerator<Buffer, undefined>;
  /** Undefined ends the wanted content. */
  readonly #queue: (Buffer | undefined)[] = [];

  readonly #reader: ExportReader = new ExportReader((content) =>
    this.wanted.some((path) => this.#reader.head && contentAt(this.#reader.head, path) === content)
      ? {
          push: (bytes) => this.#queue.push(bytes),
          finish: () => this.#queue.push(undefined),
          abandon() {
            throw coreErrors.unsupported({
              message: `The export lacks ${content.id}, which could not be read.`,
              next: 'Use another export.',
            });
          },
        }
      : undefined,
  );

  /** @param wanted paths; `nextContent` returns the contents that have them, in the order of the export */
  constructor(
    stream: AsyncIterable<Buffer>,
    private readonly wanted: readonly string[] = [],
  ) {
    this.#steps = inSmallSteps(stream);
  }

  async head(): Promise<ExportHead> {
    while (this.#reader.head === undefined && (await this.#step()));
    return this.#reader.head ?? this.#reader.finish();
  }

  async *nextContent(): AsyncGenerator<Buffer> {
    for (;;) {
      while (this.#queue.length === 0 && (await this.#step()));
      const bytes = this.#queue.shift();
      if (bytes === undefined) return;
      yield bytes;
    }
  }

  /** Reads and verifies the rest. */
  async finish(): Promise<void> {
    while (await this.#step());
  }

  async #step(): Promise<boolean> {
    const { value } = await this.#steps.next();
    if (value === undefined) this.#reader.finish();
    else this.#reader.push(value);
    return value !== undefined;
  }
}

export async function readHead(open: () => Promise<Readable>): Promise<ExportHead> {
  const stream = await open();
  return new ExportCursor(stream).head().finally(() => stream.destroy());
}
