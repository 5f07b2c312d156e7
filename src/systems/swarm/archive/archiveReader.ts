import { createHash, type Hash } from 'node:crypto';
import { snapshotErrors } from '../../shared/snapshotErrors';
import type { TarEntry } from '../../shared/tar/tarHeaders';
import { TarReader } from '../../shared/tar/tarReader';
import { assertContentMatches, ContentVerifier, type ChecksumMode } from './contentVerifier';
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
import {
  parseMemberName,
  countMismatchError,
  missingMemberError,
  memberOrderError,
  forbiddenMemberError,
  type Member,
} from './members';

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
  /** Receives bytes of the content's tar. The first `settled` bytes of that tar belong to accepted entries. */
  content?(slice: Buffer, settled: number): void;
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
  private readonly tar: TarReader;
  private readonly names = new Set<string>();
  private readonly sums: string[] = [];
  /** The folders of the contents, in the manifest's order. Set when the head ends. */
  private folders: readonly string[] = [];
  private readonly closedFolders = new Set<string>();
  private sumsBytes = 0;
  private member: Member | undefined;
  private name = '';
  private hash: Hash | undefined;
  private text = Buffer.alloc(0);
  private textFill = 0;
  private headBytes = 0;
  /** Whether the current piece is all zeros, and stored as a sparse map. */
  private isHole = false;
  private isDone = false;

  constructor(
    private readonly listener: ArchiveListener = {},
    private readonly contentSums: ChecksumMode = 'taken',
  ) {
    this.head = new HeadReader(listener.definition, (name, yaml) => listener.stack?.(name, yaml));
    this.tar = new TarReader(
      {
        entry: (entry) => this.begin(entry),
        data: (buffer, start, end) => this.data(buffer, start, end),
        entryEnd: () => this.end(),
      },
      { what: 'The archive' },
    );
  }

  get manifest(): SwarmManifest | undefined {
    return this.head.manifest;
  }

  /** Reads the next bytes. Throws `snapshot.*`. */
  push(chunk: Buffer): void {
    this.tar.push(chunk);
  }

  /** Ends the input. Throws `snapshot.truncated`, `snapshot.missingMember`. */
  finish(): SwarmSummary {
    this.tar.finish();
    if (this.manifest === undefined) this.head.end();
    if (this.summary === undefined) throw missingMemberError(SUMMARY_MEMBER);
    if (!this.isDone) throw missingMemberError(SUMS_MEMBER);
    return this.summary;
  }

  private begin(entry: TarEntry): void {
    const found = entry.type === 'file' ? parseMemberName(entry.path) : undefined;
    this.isHole =
      found?.kind === 'piece' && entry.size === HOLE.length && entry.stored === HOLE_MAP.length;
    const member = this.isHole || entry.size === entry.stored ? found : undefined;
    if (member === undefined) assertNotNewer(this.manifest);
    if (member === undefined || this.isDone) throw forbiddenMemberError(entry);
    this.name = entry.path;
    this.member = member;
    if (this.isDuplicate(member)) {
      throw snapshotErrors.duplicateMember({ message: `The archive holds ${this.name} twice.` });
    }
    if (member.kind === 'piece') {
      this.beginPiece(member, entry.size);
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
      throw snapshotErrors.tooLarge({
        message: `${this.name} has ${entry.stored} bytes, more than it may have.`,
      });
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

  private beginPiece(member: Member & { kind: 'piece' }, size: number): void {
    if (this.summary !== undefined) throw memberOrderError(this.name);
    this.headEnd();
    if (this.open?.folder !== member.folder) {
      if (this.closedFolders.has(member.folder)) throw memberOrderError(this.name);
      this.closeContent();
      if (member.folder !== this.nextFolder()) throw this.wrongFolderError(member.folder);
      this.open = new ContentVerifier(member.folder, this.contentSums, (entry) =>
        this.listener.entry?.(entry),
      );
      this.listener.contentBegin?.(member.folder);
    }
    this.open.beginPiece(member.piece, size);
  }

  private data(buffer: Buffer, start: number, end: number): void {
    const slice = buffer.subarray(start, end);
    if (this.member?.kind === 'piece') {
      if (!this.isHole) {
        this.content(slice);
        return;
      }
    } else this.hash?.update(slice);
    this.textFill += slice.copy(this.text, this.textFill);
  }

  private content(slice: Buffer): void {
    if (this.open === undefined) return;
    this.open.push(slice);
    this.listener.content?.(slice, this.open.settled);
  }

  private end(): void {
    const { member, name } = this;
    if (member === undefined) return;
    if (member.kind === 'sums') {
      assertChecksumsMatch(this.text, this.sums);
      this.isDone = true;
      return;
    }
    // Pieces have no checksums: the summary has one for the whole content.
    if (member.kind === 'piece') {
      if (!this.isHole) return;
      if (!this.text.equals(HOLE_MAP)) {
        throw snapshotErrors.badTar({ message: `${name} states holes that no backup has.` });
      }
      this.content(HOLE);
      return;
    }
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
    const summary = this.open.end();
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
        message: 'summary.json is not that of a swarm backup.',
        cause: parsed.error,
      });
    }
    const { contents } = parsed.data;
    if (contents.length !== this.contents.length) {
      throw countMismatchError(
        `The summary states ${contents.length} contents, the archive holds ${this.contents.length}`,
      );
    }
    this.contents.forEach((found, i) => {
      const stated = contents[i] as ContentSummary;
      if (this.contentSums === 'believed') found.sha256 = stated.sha256;
      assertContentMatches(found, stated);
    });
    this.summary = parsed.data;
  }

  private nextFolder(): string | undefined {
    return this.folders[this.contents.length];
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
