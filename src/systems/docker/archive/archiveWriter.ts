import { createHash } from 'node:crypto';
import { Readable } from 'node:stream';
import { pack as createPack, type Pack } from 'tar-stream';
import { coreErrors } from '../../../core/errors';
import type { IncrementalData } from '../../../core/model/incrementalData';
import { defined } from '../../../core/util/defined';
import { asError } from '../../../core/util/catchErrors';
import type { RunContext, SnapshotChecker } from '../../../core/ports';
import { snapshotErrors } from '../../../archives/snapshotErrors';
import { TarReader } from '../../../archives/tar/tarReader';
import { SwarmChecker } from './checker';

import { gzipPiece, MAX_PIECES_IN_FLIGHT, PIECE_BYTES } from '../../../archives/tar/gzipPiece';
import { toJson } from '../../shared/jsonValues';
import {
  contentFolders,
  definitionMember,
  isPlainContent,
  MANIFEST_MEMBER,
  MAX_HEAD_BYTES,
  chunkMember,
  secretMember,
  stackMember,
  SUMMARY_MEMBER,
  SUMS_MEMBER,
  swarmManifestSchema,
  type ContentSummary,
  type Definition,
  type SwarmManifest,
  type SwarmSummary,
} from './layout';

export type DatabaseSummary = Pick<SwarmSummary, 'databases' | 'loads' | 'unneeded'>;

/** Writes one content, such as a volume's tar, to an archive. */
export interface ContentWriter {
  /**
   * Appends bytes, and resolves when they are consumed (back-pressure). They are not copied, so do not change them.
   *
   * @throws `snapshot.badTar`, `snapshot.trailingData` if they are not a valid tar
   */
  write(chunk: Uint8Array): Promise<void>;
  /**
   * @param problem why the content is incomplete, if it is
   * @throws `snapshot.truncated` if the tar has not reached its end
   */
  end(problem?: string): Promise<ContentSummary>;
}

/** Writes a `.swarm.tar` in the order given in layout.ts. Each call resolves when its bytes are consumed. */
export interface SwarmArchiveWriter {
  /** The archive, verified as it is read, but not unpacked again. It fails if the writer fails. Destroying it makes all further calls fail. */
  readonly stream: Readable;
  /** The bytes of the members so far, before compression. */
  readonly uncompressedBytes: number;
  /** The writer gives it the bytes, so it ignores those that are pushed. */
  readonly checker: SnapshotChecker;
  manifest(manifest: SwarmManifest): Promise<void>;
  definition(definition: Pick<Definition, 'kind' | 'name' | 'node' | 'value'>): Promise<void>;
  /** Writes the value of a secret that the manifest lists. */
  secret(id: string, value: Buffer): Promise<void>;
  /** @param yaml the stack as a Compose file */
  stack(name: string, yaml: string): Promise<void>;
  /** The folder of the content that has to follow. Undefined before the manifest, and after the last content. */
  readonly nextContent: string | undefined;
  /** Begins that content. */
  content(folder: string): ContentWriter;
  /** Stores pieces at level 0 while `isPaused` returns true, so that no container waits for compression. */
  skipCompressionWhile(isPaused: () => boolean): void;
  /** Records that a content of a consistent backup may have been written to while it was read. */
  readLive(folder: string, message: string): void;
  /** Names the snapshots of an incremental backup, and the contents that they lack. */
  incremental(data: IncrementalData, incomplete: { folder: string; message: string }[]): void;
  finish(finished: Date, databases?: DatabaseSummary): Promise<void>;
  /** Aborts the archive, and fails its stream with the error. */
  fail(error: Error): void;
}

/** Creates a writer, which keeps only a few pieces in memory. */
export function createSwarmArchive(reader = new SwarmChecker()): SwarmArchiveWriter {
  return new ArchiveWriter(reader);
}

/**
 * Streams an archive while `write` produces it. The stream fails if `write` throws or the run is cancelled. The signal
 * given to `write` aborts when the consumer stops reading.
 *
 * @returns the archive, and a promise that resolves when writing has ended
 */
export function streamArchive(
  context: RunContext,
  write: (archive: SwarmArchiveWriter, run: RunContext) => Promise<void>,
  reader?: SwarmChecker,
): Pick<SwarmArchiveWriter, 'stream' | 'checker'> & {
  done: Promise<void>;
  uncompressedBytes: () => number;
} {
  const archive = createSwarmArchive(reader);
  const consumerClosed = new AbortController();
  archive.stream.once('close', () => consumerClosed.abort());
  const cancelled = () => archive.fail(coreErrors.cancelled({ message: 'Cancelled.' }));
  context.signal.addEventListener('abort', cancelled, { once: true });
  const signal = AbortSignal.any([context.signal, consumerClosed.signal]);
  const over = write(archive, { ...context, signal })
    .catch((error: unknown) => {
      archive.fail(asError(error));
    })
    .finally(() => context.signal.removeEventListener('abort', cancelled));
  if (context.signal.aborted) cancelled();
  return {
    stream: archive.stream,
    checker: archive.checker,
    done: over,
    uncompressedBytes: () => archive.uncompressedBytes,
  };
}

const STAGES = ['manifest', 'definitions', 'secrets', 'stacks', 'contents', 'done'] as const;
type Stage = (typeof STAGES)[number];

class ArchiveWriter implements SwarmArchiveWriter {
  readonly stream: Readable;
  uncompressedBytes = 0;
  private readonly pack: Pack = createPack();
  private stage: Stage = 'manifest';
  private created = new Date(0);
  private headBytes = 0;
  private readonly sums: string[] = [];
  private readonly names = new Set<string>();
  private expected: string[] = [];
  private readonly contents: ContentSummary[] = [];
  private readonly incomplete: { folder: string; message: string }[] = [];
  private readonly live: { folder: string; message: string }[] = [];
  private data: IncrementalData | undefined;
  private isPaused = (): boolean => false;
  private open = false;
  private failure: Error | undefined;
  readonly checker: SnapshotChecker;
  /** Called when more of the archive has been read, or reading has stopped. */
  private onRead = (): void => undefined;

  constructor(private readonly reader: SwarmChecker & SnapshotChecker) {
    reader.stayInStep();
    this.checker = {
      push: () => Promise.resolve(),
      finish: () => reader.finish(),
      partial: () => reader.partial(),
      destroy: () => undefined,
      ...defined({ walkAlong: reader.walkAlong }),
    };
    // A stream of bytes would copy the chunks to join them.
    this.stream = Readable.from(this.read());
    // The call that causes the error reports it.
    this.pack.on('error', () => undefined);
    this.stream.once('close', () => {
      this.failure ??= closedError();
      this.pack.destroy(this.failure);
      this.onRead();
    });
  }

  private async *read(): AsyncGenerator<Uint8Array> {
    for await (const chunk of this.pack as AsyncIterable<Uint8Array>) {
      await this.reader.push(chunk);
      this.onRead();
      yield chunk;
    }
  }

  /** Gets a content's checksum and counts from the verification of the archive, so they are computed only once. */
  private async readBack(folder: string, bytes: number): Promise<ContentSummary> {
    while (this.failure === undefined && this.reader.contentBytes < bytes) {
      await new Promise<void>((resolve) => (this.onRead = resolve));
    }
    if (this.failure !== undefined) throw this.failure;
    const summary = this.reader.closeContent();
    if (summary?.folder !== folder) throw new Error(`${folder} was not read back.`);
    return summary;
  }

  async manifest(manifest: SwarmManifest): Promise<void> {
    if (this.stage !== 'manifest') throw new Error('The manifest comes first, and once.');
    const parsed = swarmManifestSchema.parse(manifest);
    this.stage = 'definitions';
    this.created = new Date(parsed.created);
    this.expected = contentFolders(parsed);
    await this.head(MANIFEST_MEMBER, toJson(parsed));
  }

  async definition(definition: Parameters<SwarmArchiveWriter['definition']>[0]): Promise<void> {
    this.enter('definitions');
    await this.head(definitionMember(definition), toJson(definition.value));
  }

  async secret(id: string, value: Buffer): Promise<void> {
    this.enter('secrets');
    await this.head(secretMember(id), value);
  }

  async stack(name: string, yaml: string): Promise<void> {
    this.enter('stacks');
    await this.head(stackMember(name), yaml);
  }

  get nextContent(): string | undefined {
    return this.expected[this.contents.length];
  }

  content(folder: string): ContentWriter {
    this.enter('contents');
    const next = this.nextContent;
    if (this.open || folder !== next) {
      throw new Error(`${folder} can't be written now; ${next ?? 'nothing'} is the next content.`);
    }
    this.open = true;
    return new PieceWriter(
      folder,
      (name, bytes, turn) => this.piece(name, bytes, turn),
      async (bytes, problem) => {
        const summary = await this.readBack(folder, bytes);
        this.contents.push(summary);
        if (problem !== undefined) {
          this.incomplete.push({ folder, message: problem.slice(0, 4096) });
        }
        this.open = false;
        return summary;
      },
    );
  }

  skipCompressionWhile(isPaused: () => boolean): void {
    this.isPaused = isPaused;
  }

  readLive(folder: string, message: string): void {
    this.live.push({ folder, message: message.slice(0, 4096) });
  }

  incremental(data: IncrementalData, incomplete: { folder: string; message: string }[]): void {
    this.data = data;
    for (const { folder, message } of incomplete)
      this.incomplete.push({ folder, message: message.slice(0, 4096) });
  }

  async finish(
    finished: Date,
    { databases, loads, unneeded }: DatabaseSummary = {},
  ): Promise<void> {
    this.enter('contents');
    if (this.open || this.contents.length !== this.expected.length) {
      throw new Error('Not all contents that the manifest names were written.');
    }
    this.stage = 'done';
    const summary: SwarmSummary = {
      finished: finished.toISOString(),
      contents: this.contents,
      ...(this.incomplete.length > 0 && { incomplete: this.incomplete }),
      ...(this.live.length > 0 && { readLive: this.live }),
      ...defined({ incremental: this.data, databases, loads, unneeded }),
    };
    await this.text(SUMMARY_MEMBER, toJson(summary));
    await this.text(SUMS_MEMBER, this.sums.join(''));
    this.pack.finalize();
  }

  fail(error: Error): void {
    this.failure ??= error;
    this.onRead();
    this.stage = 'done';
    this.pack.destroy(error);
    this.stream.destroy(error);
  }

  private enter(stage: Stage): void {
    if (this.failure !== undefined) throw this.failure;
    const isLate = STAGES.indexOf(stage) < STAGES.indexOf(this.stage);
    if (this.stage === 'manifest' || isLate) {
      throw new Error(`${stage} can't be written now: the archive is at its ${this.stage}.`);
    }
    this.stage = stage;
  }

  private async head(name: string, content: string | Buffer): Promise<void> {
    this.headBytes += Buffer.byteLength(content);
    if (this.headBytes > MAX_HEAD_BYTES) {
      throw snapshotErrors.tooLarge({
        message: `The definitions of the cluster have over ${MAX_HEAD_BYTES >> 20} MiB.`,
        next: 'Remove configs that are too large, or back up each project or stack on its own.',
      });
    }
    await this.text(name, content);
  }

  private async text(name: string, content: string | Buffer): Promise<void> {
    const bytes = Buffer.from(content);
    const sum = createHash('sha256').update(bytes).digest('hex');
    this.sums.push(`${sum}  ${name}\n`);
    this.uncompressedBytes += bytes.length;
    await this.member(name, [bytes]);
  }

  private async piece(name: string, bytes: Buffer, turn: Promise<void> | undefined): Promise<void> {
    const [chunks] = await Promise.all([gzipPiece(bytes, !this.isPaused()), turn]);
    this.uncompressedBytes += bytes.length;
    this.reader.expectPiece(name, bytes);
    await this.member(name, chunks);
  }

  private member(name: string, chunks: Buffer[]): Promise<void> {
    if (this.names.has(name)) throw new Error(`${name} was written already.`);
    this.names.add(name);
    return new Promise((resolve, reject) => {
      if (this.failure !== undefined || this.pack.destroyed) throw this.failure ?? closedError();
      const header = {
        name,
        size: chunks.reduce((sum, { length }) => sum + length, 0),
        type: 'file' as const,
        mode: 0o600,
        uid: 0,
        gid: 0,
        mtime: this.created,
      };
      const sink = this.pack.entry(header, (error) => {
        if (error instanceof Error) reject(this.failure ?? closedError());
        else resolve();
      });
      sink.on('error', () => undefined);
      for (const chunk of chunks) sink.write(chunk);
      sink.end(undefined);
    });
  }
}

function closedError(): Error {
  return new Error('The archive is not read any more.');
}

/** Compresses a piece at once, and writes it after `turn`. Resolves when it has been consumed. */
type WritePiece = (name: string, bytes: Buffer, turn: Promise<void> | undefined) => Promise<void>;

/** Splits a content into pieces. One piece is filled while the previous ones are compressed and consumed. */
class PieceWriter implements ContentWriter {
  /** Reads only the headers, so that the write which has a fault also fails. */
  private readonly tar: TarReader | undefined;
  private chunks: Uint8Array[] = [];
  private fill = 0;
  private pieces = 0;
  private bytes = 0;
  /** The oldest comes first. */
  private readonly inFlight: Promise<void>[] = [];

  constructor(
    private readonly folder: string,
    private readonly take: WritePiece,
    private readonly done: (bytes: number, problem: string | undefined) => Promise<ContentSummary>,
  ) {
    this.tar = isPlainContent(folder)
      ? undefined
      : new TarReader(
          { entry: () => undefined },
          { what: `The tar of ${folder}`, allowTrailingZeros: true },
        );
  }

  async write(chunk: Uint8Array): Promise<void> {
    const buffer = Buffer.from(chunk.buffer, chunk.byteOffset, chunk.byteLength);
    this.tar?.push(buffer);
    this.bytes += buffer.length;
    for (let at = 0; at < buffer.length;) {
      const part = buffer.subarray(at, at + PIECE_BYTES - this.fill);
      this.chunks.push(part);
      this.fill += part.length;
      at += part.length;
      if (this.fill === PIECE_BYTES) await this.piece();
    }
  }

  async end(problem?: string): Promise<ContentSummary> {
    this.tar?.finish();
    // Every content needs a piece, so an empty file is stored as one line feed.
    if (this.bytes === 0) await this.write(Buffer.from('\n'));
    if (this.fill > 0) await this.piece();
    await this.inFlight.at(-1);
    return this.done(this.bytes, problem);
  }

  private async piece(): Promise<void> {
    if (this.inFlight.length === MAX_PIECES_IN_FLIGHT) await this.inFlight.shift();
    const bytes = Buffer.concat(this.chunks);
    this.chunks = [];
    this.fill = 0;
    const written = this.take(chunkMember(this.folder, ++this.pieces), bytes, this.inFlight.at(-1));
    // The next call that awaits this promise reports the error.
    written.catch(() => undefined);
    this.inFlight.push(written);
  }
}
