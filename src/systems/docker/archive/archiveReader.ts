import { createHash, type Hash } from 'node:crypto';
import type { GzipPiece, FileVisitor } from '../../../core/ports';
import { snapshotErrors } from '../../../archives/snapshotErrors';
import type { SparseFiles } from '../../../archives/tar/holes';
import type { TarEntry } from '../../../archives/tar/tarHeaders';
import { TarReader } from '../../../archives/tar/tarReader';
import { assertContentMatches, ContentVerifier } from './contentVerifier';
import { checkStoredPiece, MAX_GZIP_PIECE_BYTES } from '../../../archives/tar/gzipPiece';
import { PieceQueue } from '../../../archives/tar/pieceQueue';
import { asError } from '../../../core/util/catchErrors';
import { assertNotNewer, HeadReader, type OnDefinition } from './headReader';
import {
  contentFolders,
  HOLE,
  HOLE_MAP,
  MAX_HEAD_BYTES,
  SUMMARY_MEMBER,
  SUMS_MEMBER,
  swarmSummarySchema,
  type ContentSummary,
  type SwarmManifest,
  type SwarmSummary,
} from './layout';
import { layoutOf } from './versions';
import {
  parseMemberName,
  countMismatchError,
  missingMemberError,
  memberOrderError,
  forbiddenMemberError,
  type Member,
} from './members';
import { assertDataListed } from './listedData';

/** Limits the list of members, which stays in memory. It is enough for about 250,000 definitions. */
const MAX_SUMS_BYTES = 32 << 20;

/** Receives the parts of an archive while it is read. Buffers are valid only during the call. */
export interface ArchiveListener {
  definition?: OnDefinition;
  stack?(name: string, yaml: string): void;
  /** Called when the manifest, definitions and stacks are complete. */
  headEnd?(): void;
  contentBegin?(folder: string): void;
  /** Called for each entry of the current content, before its bytes. Throw to reject the entry. */
  entry?(entry: TarEntry): void;
  /** Receives the bytes of the current entry, or of a content that is no tar. */
  fileBytes?: FileVisitor['fileBytes'];
  entryEnd?(): void;
  /** Receives bytes of the content's tar. The first `settled` bytes of that tar belong to accepted entries. */
  content?(slice: Buffer, settled: number): void;
  /** Called before the end of a content that has any. */
  sparseFiles?(found: SparseFiles): void;
  contentEnd?(summary: ContentSummary): void;
}

/**
 * Reads a `.swarm.tar` in one pass and constant memory. Rejects unexpected or missing members, a wrong order, wrong
 * checksums or counts, and damaged inner tars.
 */
export class ArchiveReader {
  readonly head: HeadReader;
  /** The contents that have been read completely. */
  readonly contents: ContentSummary[] = [];
  summary: SwarmSummary | undefined;
  /** The content that is being read. */
  open: ContentVerifier | undefined;
  readonly pieces = new PieceQueue(({ number, position }, bytes) => {
    this.unpacked = position;
    this.sliceAt = 0;
    this.open?.beginPiece(number, bytes.length);
    this.content(bytes);
  });
  private readonly tar: TarReader;
  /** What the tar has reported of the current chunk. Its listener can't wait. */
  private readonly steps: (() => Promise<void> | void)[] = [];
  private readonly skippedFolders = new Set<string>();
  private readonly names = new Set<string>();
  private readonly sums: string[] = [];
  /** The folders of the contents, in the manifest's order. Set when the head ends. */
  private folders: readonly string[] = [];
  private readonly closedFolders = new Set<string>();
  private sumsBytes = 0;
  private member: Member | undefined;
  private name = '';
  private hash: Hash | undefined;
  private text: Buffer = Buffer.alloc(0);
  private textFill = 0;
  private headBytes = 0;
  /** Whether the current piece is all zeros, and stored as a sparse map. */
  private isHole = false;
  /** The current piece, if it is compressed. */
  private gzip: GzipPiece | undefined;
  /** The compressed piece whose bytes are being passed on. */
  private unpacked: GzipPiece | undefined;
  /** The position of the next content bytes: in their piece if that is compressed, and otherwise in the archive. */
  private sliceAt = 0;
  private isDone = false;

  constructor(private readonly listener: ArchiveListener = {}) {
    this.head = new HeadReader(listener.definition, (name, yaml) => listener.stack?.(name, yaml));
    this.tar = new TarReader(
      {
        entry: (entry) => this.steps.push(this.begin.bind(this, entry, this.tar.headEnd)),
        data: (buffer, start, end) => this.steps.push(() => this.data(buffer, start, end)),
        entryEnd: () => this.steps.push(() => this.end()),
      },
      { what: 'The archive' },
    );
  }

  get manifest(): SwarmManifest | undefined {
    return this.head.manifest;
  }

  /** Reads the next bytes. Throws `snapshot.*`. */
  async push(chunk: Uint8Array): Promise<void> {
    try {
      this.tar.push(Buffer.from(chunk.buffer, chunk.byteOffset, chunk.byteLength));
    } catch (error) {
      this.steps.push(() => Promise.reject(asError(error)));
    }
    try {
      for (const step of this.steps.splice(0)) await step();
    } catch (error) {
      // The pieces before the damage still count, and may have earlier damage.
      await this.pieces.drain();
      throw error;
    }
  }

  /** Unpacks no more pieces of a content. Only their own checksums are then verified, and not that in the summary. */
  skip(folder: string): void {
    if (this.open?.folder === folder && this.gzip !== undefined) this.skippedFolders.add(folder);
  }

  /** Ends the input. Throws `snapshot.truncated`, `snapshot.missingMember`. */
  async finish(): Promise<SwarmSummary> {
    await this.pieces.drain();
    this.tar.finish();
    if (this.manifest === undefined) this.head.end();
    if (this.summary === undefined) throw missingMemberError(SUMMARY_MEMBER);
    if (!this.isDone) throw missingMemberError(SUMS_MEMBER);
    return this.summary;
  }

  private async begin(entry: TarEntry, at: number): Promise<void> {
    const found = entry.type === 'file' ? parseMemberName(entry.path) : undefined;
    if (found?.kind !== 'piece' || found.folder !== this.open?.folder) await this.pieces.drain();
    const isRaw = found?.kind === 'piece' && !found.isGzip;
    this.isHole = isRaw && entry.size === HOLE.length && entry.stored === HOLE_MAP.length;
    this.gzip = undefined;
    const isOfOtherVersion =
      found?.kind === 'piece' &&
      this.manifest !== undefined &&
      isRaw !== (layoutOf(this.manifest).hasPlainPieces === true);
    const isAllowed = !isOfOtherVersion && (this.isHole || entry.size === entry.stored);
    const member = isAllowed ? found : undefined;
    if (member === undefined) assertNotNewer(this.manifest);
    if (member === undefined || this.isDone) throw forbiddenMemberError(entry);
    this.name = entry.path;
    this.member = member;
    if (this.isDuplicate(member)) {
      throw snapshotErrors.duplicateMember({ message: `The archive holds ${this.name} twice.` });
    }
    if (member.kind === 'piece') {
      const content = this.enterContent(member.folder);
      this.sliceAt = at;
      if (member.isGzip) this.beginGzip(at, entry.stored);
      else content.beginPiece(member.piece, entry.size);
      if (this.isHole) this.allocateText(entry.stored);
      return;
    }
    this.hash = createHash('sha256');
    if (member.kind === 'summary' || member.kind === 'sums') this.enterEnd(member.kind);
    else {
      this.names.add(this.name);
      this.head.enter(member, this.name);
    }
    this.headBytes += entry.stored;
    const limit = member.kind === 'sums' ? this.sumsBytes + 1 : MAX_HEAD_BYTES;
    if (entry.stored > limit || (member.kind !== 'sums' && this.headBytes > MAX_HEAD_BYTES)) {
      throw this.tooLargeError(entry.stored);
    }
    this.allocateText(entry.stored);
  }

  private allocateText(bytes: number): void {
    this.text = Buffer.alloc(bytes);
    this.textFill = 0;
  }

  private isDuplicate(member: Member): boolean {
    if (member.kind === 'summary') return this.summary !== undefined;
    return member.kind !== 'piece' && this.names.has(this.name);
  }

  private enterContent(folder: string): ContentVerifier {
    if (this.summary !== undefined) throw memberOrderError(this.name);
    this.headEnd();
    if (this.open?.folder === folder) return this.open;
    if (this.closedFolders.has(folder)) throw memberOrderError(this.name);
    this.closeContent();
    if (folder !== this.nextFolder()) throw this.wrongFolderError(folder);
    this.open = new ContentVerifier(folder, {
      entry: (entry) => this.listener.entry?.(entry),
      data: (buffer, start, end) =>
        this.listener.fileBytes?.(
          buffer.subarray(start, end),
          this.isHole ? undefined : this.sliceAt + start,
          this.unpacked,
        ),
      entryEnd: () => this.listener.entryEnd?.(),
    });
    this.listener.contentBegin?.(folder);
    return this.open;
  }

  private beginGzip(at: number, length: number): void {
    if (length > MAX_GZIP_PIECE_BYTES) throw this.tooLargeError(length);
    this.gzip = { at, length };
    this.text = this.pieces.nextBuffer(length);
    this.textFill = 0;
  }

  private data(buffer: Buffer, start: number, end: number): void {
    const slice = buffer.subarray(start, end);
    if (this.member?.kind !== 'piece') this.hash?.update(slice);
    else if (!this.isHole && this.gzip === undefined) {
      this.content(slice);
      return;
    }
    this.textFill += slice.copy(this.text, this.textFill);
  }

  private content(slice: Buffer): void {
    if (this.open === undefined) return;
    this.open.push(slice);
    this.sliceAt += slice.length;
    this.listener.content?.(slice, this.open.settled);
  }

  private async endPiece(folder: string, number: number): Promise<void> {
    const { name, text, gzip } = this;
    if (this.skippedFolders.has(folder)) {
      checkStoredPiece(name, text);
    } else if (gzip !== undefined) {
      await this.pieces.add({ name, number, position: gzip }, text);
    } else if (this.isHole) {
      if (!text.equals(HOLE_MAP)) {
        throw snapshotErrors.badTar({ message: `${name} states holes that no backup has.` });
      }
      this.content(HOLE);
    }
  }

  private async end(): Promise<void> {
    const { member, name } = this;
    if (member === undefined) return;
    if (member.kind === 'sums') {
      assertChecksumsMatch(this.text, this.sums);
      this.isDone = true;
      return;
    }
    // Pieces have no checksums: the summary has one for the whole content.
    if (member.kind === 'piece') return this.endPiece(member.folder, member.piece);
    const line = `${this.hash?.digest('hex') ?? ''}  ${name}\n`;
    this.sums.push(line);
    this.sumsBytes += line.length;
    if (this.sumsBytes > MAX_SUMS_BYTES) {
      throw snapshotErrors.tooLarge({
        message: `The list of definitions in the backup has more than ${MAX_SUMS_BYTES >> 20} MiB.`,
      });
    }
    if (member.kind === 'summary') this.readSummary();
    else this.head.readMember(member, name, this.text);
  }

  /** Checks that everything is complete that must come before the summary or the checksums. */
  private enterEnd(kind: 'summary' | 'sums'): void {
    if (kind === 'sums') {
      if (this.summary === undefined) throw missingMemberError(SUMMARY_MEMBER);
      return;
    }
    this.headEnd();
    this.closeContent();
    const next = this.nextFolder();
    if (next !== undefined) throw missingMemberError(`${next}/`);
  }

  private headEnd(): void {
    if (this.head.sha256 !== undefined) return;
    this.head.end();
    if (this.manifest !== undefined) this.folders = contentFolders(this.manifest);
    this.listener.headEnd?.();
  }

  /** Ends the current content. A caller can use this to end it before the next member arrives. */
  closeContent(): ContentSummary | undefined {
    if (this.open === undefined) return undefined;
    const isSkipped = this.skippedFolders.has(this.open.folder);
    const summary = isSkipped ? { ...this.open.soFar(), sha256: '' } : this.open.end();
    if (this.open.sparse) this.listener.sparseFiles?.(this.open.sparse);
    this.contents.push(summary);
    this.closedFolders.add(summary.folder);
    this.open = undefined;
    this.listener.contentEnd?.(summary);
    return summary;
  }

  private readSummary(): void {
    let value: unknown;
    try {
      value = JSON.parse(this.text.toString('utf8'));
    } catch (cause) {
      throw snapshotErrors.badSummary({ message: 'summary.json is not valid JSON.', cause });
    }
    const parsed = swarmSummarySchema.safeParse(value);
    if (!parsed.success) {
      throw snapshotErrors.badSummary({
        message: 'summary.json is not that of a Docker backup.',
        cause: parsed.error,
      });
    }
    const { contents } = parsed.data;
    if (contents.length !== this.contents.length) {
      throw countMismatchError(
        `The summary states ${contents.length} contents, the archive holds ${this.contents.length}`,
      );
    }
    for (const [at, found] of this.contents.entries()) {
      if (!this.skippedFolders.has(found.folder))
        assertContentMatches(found, contents[at] as ContentSummary);
    }
    if (this.manifest !== undefined) assertDataListed(this.manifest, parsed.data);
    this.summary = parsed.data;
  }

  private nextFolder(): string | undefined {
    return this.folders[this.contents.length];
  }

  private tooLargeError(bytes: number) {
    return snapshotErrors.tooLarge({
      message: `${this.name} has ${bytes} bytes, more than it may have.`,
    });
  }

  private wrongFolderError(folder: string) {
    if (this.folders.includes(folder)) return missingMemberError(`${this.nextFolder() ?? ''}/`);
    return snapshotErrors.unexpectedMember({
      message: `The archive holds ${JSON.stringify(folder.slice(0, 200))}, which its manifest does not name.`,
    });
  }
}

/**
 * Compares SHA256SUMS with the computed checksums of all members except pieces, in order and in `sha256sum` format.
 *
 * @param lines `<hex>  <name>\n` for each of those members
 * @throws `snapshot.badSums`, `snapshot.badChecksum`
 */
function assertChecksumsMatch(listed: Buffer, lines: readonly string[]): void {
  let at = 0;
  for (const line of lines) {
    const found = listed.toString('utf8', at, at + line.length);
    at += line.length;
    if (found === line) continue;
    const name = line.slice(66, -1);
    if (found.slice(64) === line.slice(64) && /^[0-9a-f]{64}/.test(found)) {
      throw snapshotErrors.badChecksum({
        message: `${name} of the archive does not match its SHA-256 checksum.`,
      });
    }
    throw snapshotErrors.badSums({ message: `SHA256SUMS of the archive does not list ${name}.` });
  }
  if (at !== listed.length) {
    throw snapshotErrors.badSums({
      message: 'SHA256SUMS of the archive lists a file that the archive does not have.',
    });
  }
}
