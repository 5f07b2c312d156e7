import { createHash, type Hash } from 'node:crypto';
import { snapshotErrors } from '../../shared/snapshotErrors';
import type { TarEntry } from '../../shared/tar/tarHeaders';
import { TarReader } from '../../shared/tar/tarReader';
import { compareContent, ContentReader, type Sums } from './contentReader';
import { HeadReader, type OnDefinition } from './headReader';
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
import { memberOf, mismatch, missing, outOfOrder, refuseMember, type Member } from './members';

/** The list of members stays in memory. This is enough for some 250,000 definitions. */
const MAX_SUMS_BYTES = 32 << 20;

/** Told what an archive holds while its bytes pass. Buffers are only lent. */
export interface ArchiveListener {
  definition?: OnDefinition;
  stack?(name: string, yaml: string): void;
  /** Manifest, definitions and stacks are complete. */
  headEnd?(): void;
  contentBegin?(folder: string): void;
  /** An entry of the content in hand, before its bytes. Throws to refuse it. */
  entry?(entry: TarEntry): void;
  /** Bytes of the content's tar; `settled` of them, from its beginning, belong to entries that have passed. */
  content?(slice: Buffer, settled: number): void;
  contentEnd?(summary: ContentSummary): void;
}

/**
 * Reads a `.swarm.tar` once, in constant memory, and refuses all that a whole one can't have: other or missing
 * members, another order, wrong sums and counts, broken tars inside.
 */
export class ArchiveReader {
  readonly head: HeadReader;
  /** Contents that came whole. */
  readonly contents: ContentSummary[] = [];
  summary: SwarmSummary | undefined;
  /** The content in hand. */
  open: ContentReader | undefined;
  private readonly tar: TarReader;
  private readonly names = new Set<string>();
  private readonly sums: string[] = [];
  /** Of the contents, in the manifest's order; known once the head has ended. */
  private folders: readonly string[] = [];
  private readonly closedFolders = new Set<string>();
  private sumsBytes = 0;
  private member: Member | undefined;
  private name = '';
  private hash: Hash | undefined;
  private text = Buffer.alloc(0);
  private textFill = 0;
  private headBytes = 0;
  /** The piece in hand is one of zeros, and its map is read in their place. */
  private isHole = false;
  private isDone = false;

  constructor(
    private readonly listener: ArchiveListener = {},
    private readonly contentSums: Sums = 'taken',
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

  /** Takes the next bytes. Throws errors of area `snapshot`. */
  push(chunk: Buffer): void {
    this.tar.push(chunk);
  }

  /** No more bytes come. Throws `snapshot.truncated`, `snapshot.missingMember`. */
  finish(): SwarmSummary {
    this.tar.finish();
    if (this.manifest === undefined) this.head.end();
    if (this.summary === undefined) throw missing(SUMMARY_MEMBER);
    if (!this.isDone) throw missing(SUMS_MEMBER);
    return this.summary;
  }

  private begin(entry: TarEntry): void {
    const found = entry.type === 'file' ? memberOf(entry.path) : undefined;
    this.isHole =
      found?.kind === 'piece' && entry.size === HOLE.length && entry.stored === HOLE_MAP.length;
    const member = this.isHole || entry.size === entry.stored ? found : undefined;
    if (member === undefined || this.isDone) throw refuseMember(entry);
    this.name = entry.path;
    this.member = member;
    if (this.isKnown(member)) {
      throw snapshotErrors.duplicateMember({ message: `The archive holds ${this.name} twice.` });
    }
    if (member.kind === 'piece') {
      this.piece(member, entry.size);
      if (this.isHole) this.expect(entry.stored);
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
    this.expect(entry.stored);
  }

  private expect(bytes: number): void {
    this.text = Buffer.alloc(bytes);
    this.textFill = 0;
  }

  private isKnown(member: Member): boolean {
    if (member.kind === 'summary') return this.summary !== undefined;
    return member.kind !== 'piece' && this.names.has(this.name);
  }

  private piece(member: Member & { kind: 'piece' }, size: number): void {
    if (this.summary !== undefined) throw outOfOrder(this.name);
    this.headEnd();
    if (this.open?.folder !== member.folder) {
      if (this.closedFolders.has(member.folder)) throw outOfOrder(this.name);
      this.closeContent();
      if (member.folder !== this.nextFolder()) throw this.otherFolder(member.folder);
      this.open = new ContentReader(member.folder, this.contentSums, (entry) =>
        this.listener.entry?.(entry),
      );
      this.listener.contentBegin?.(member.folder);
    }
    this.open.piece(member.piece, size);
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
      compareSums(this.text, this.sums);
      this.isDone = true;
      return;
    }
    // A content has one sum, in the summary.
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
    else this.head.take(member, name, this.text);
  }

  /** Before the summary and the sums, everything else is complete. */
  private enterEnd(kind: 'summary' | 'sums'): void {
    if (kind === 'sums') {
      if (this.summary === undefined) throw missing(SUMMARY_MEMBER);
      return;
    }
    this.headEnd();
    this.closeContent();
    const next = this.nextFolder();
    if (next !== undefined) throw missing(`${next}/`);
  }

  private headEnd(): void {
    if (this.head.sha256 !== undefined) return;
    this.head.end();
    if (this.manifest !== undefined) this.folders = contentFolders(this.manifest);
    this.listener.headEnd?.();
  }

  /** All of the content in hand has come: whoever knows that sooner than the next member tells it may say so. */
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
      throw mismatch(
        `The summary states ${contents.length} contents, the archive holds ${this.contents.length}`,
      );
    }
    this.contents.forEach((found, i) => {
      const stated = contents[i] as ContentSummary;
      if (this.contentSums === 'believed') found.sha256 = stated.sha256;
      compareContent(found, stated);
    });
    this.summary = parsed.data;
  }

  private nextFolder(): string | undefined {
    return this.folders[this.contents.length];
  }

  private otherFolder(folder: string) {
    if (this.folders.includes(folder)) return missing(`${this.nextFolder() ?? ''}/`);
    return snapshotErrors.unexpectedMember({
      message: `The archive holds ${JSON.stringify(folder.slice(0, 200))}, which its manifest does not name.`,
    });
  }
}

/**
 * Compares a SHA256SUMS with what was computed: all members but pieces, in their order, as `sha256sum` prints them.
 *
 * @param lines `<hex>  <name>\n`, of every such member before it
 * Throws `snapshot.badSums`, `snapshot.badChecksum`.
 */
function compareSums(listed: Buffer, lines: readonly string[]): void {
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
