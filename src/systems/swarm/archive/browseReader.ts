import { createHash, type Hash } from 'node:crypto';
import { ObjectRecords, textRecord } from '../../../core/contents/objectRecords';
import type { AddRecord } from '../../../core/contents/objectRecords';
import { pathName } from '../../../core/contents/pathName';
import { ListingBuilder } from '../../../core/index/listing';
import { maskSharePasswords } from '../../../core/util/redact';
import type {
  Contents,
  ContentsReader,
  CoverageRule,
  FileListener,
  Lister,
  ListerOptions,
  Listing,
  SnapshotChecker,
  ReadPlainRanges,
  EncryptedTempFile,
  SnapshotReport,
  ReadRange,
} from '../../../core/ports';
import { TarFileIndexer } from '../../shared/tar/fileIndexer';
import { SwarmChecker } from './checker';
import {
  definitionId,
  isPlainContent,
  PIECE_BYTES,
  type ContentSummary,
  type Definition,
  type SwarmManifest,
  type SwarmSummary,
} from './layout';
import { nameMapOf, portable, portableText, readableText } from './portable';
import { textAt, toJson } from './jsonValues';

/** Matches `NAME=value` in a definition's JSON if the name suggests a secret. */
const SECRET_VARIABLE =
  /"([^"=\s]*(?:pass|secret|token|key|credential)[^"=\s]*)=(?:[^"\\]|\\.)+"/gi;

interface IndexerOptions {
  listener?: FileListener | undefined;
  /** See `ListerOptions`. */
  isVerified?: boolean | undefined;
  /** Runs each step of the indexing. */
  attempt?: (step: () => void) => void;
}

/** Verifies a swarm backup and reports its objects: its definitions in portable form, and the files of its volumes. */
class SwarmIndexer implements SnapshotChecker {
  private readonly checker: SwarmChecker;
  private readonly definitions: Definition[] = [];
  /** The archive offsets of each volume's pieces. -1 marks an all-zero piece that is not stored. */
  private readonly pieces = new Map<string, number[]>();
  /** The current content: a volume with its files, or a dump, which is a single file. */
  private open:
    | {
        name: string;
        files: TarFileIndexer | undefined;
        hash: Hash | undefined;
        pieces: number[];
        bytes: number;
      }
    | undefined;
  private chunk: Buffer = Buffer.alloc(0);
  private bytes = 0;

  constructor(
    private readonly add: AddRecord,
    private readonly options: IndexerOptions,
  ) {
    const { attempt = (step: () => void) => step(), isVerified } = options;
    this.checker = new SwarmChecker(
      {
        definition: (definition) => void this.definitions.push(definition),
        contentBegin: (folder) => attempt(() => this.begin(folder)),
        content: (slice) => attempt(() => this.content(slice)),
        contentEnd: (summary) => attempt(() => this.end(summary)),
      },
      isVerified === true ? 'believed' : 'taken',
    );
  }

  async push(chunk: Uint8Array): Promise<void> {
    this.chunk = Buffer.from(chunk.buffer, chunk.byteOffset, chunk.byteLength);
    await this.checker.push(this.chunk);
    this.bytes += chunk.length;
  }

  finish(): Promise<SnapshotReport> {
    return this.checker.finish();
  }

  partial(): SnapshotReport {
    return this.checker.partial();
  }

  destroy(): void {
    this.checker.destroy();
  }

  /** Call this last, because a definition refers to others by name. */
  protected addDefinitions(): void {
    const names = nameMapOf(this.definitions);
    for (const definition of this.definitions) {
      const described = portableText(portable(definition, names));
      const value = this.checker.secrets.get(definition.id);
      const text = `${value === undefined ? described : withValue(described, textOrBase64(value))}\n`;
      const shown = value === undefined ? text : `${withValue(described, '********')}\n`;
      const masked = maskSharePasswords(shown.replace(SECRET_VARIABLE, '"$1=********"'));
      const note = textRecord(definition.kind, text, masked);
      const { fingerprint } = note;
      const data = configData(definition);
      this.add(
        pathName(Buffer.from(definition.id)),
        data === undefined ? note : { ...textRecord(definition.kind, data, data), fingerprint },
      );
    }
    this.definitions.length = 0;
  }

  protected get coverage(): CoverageRule[] | undefined {
    const { manifest, summary } = this.checker;
    return manifest && coverageOf(manifest, summary);
  }

  private begin(folder: string): void {
    const { volumes = [], dumps = [] } = this.checker.manifest ?? {};
    const id = [...volumes, ...dumps].find((content) => content.folder === folder)?.id;
    this.open = undefined;
    // The Raft state is encrypted, and has nothing to browse.
    if (id === undefined) return;
    const name = pathName(Buffer.from(id));
    const pieces: number[] = [];
    this.pieces.set(name, pieces);
    const { listener, isVerified } = this.options;
    const files = isPlainContent(folder)
      ? undefined
      : new TarFileIndexer(this.add, `The tar of ${folder}`, `${name}/`, listener);
    if (files === undefined) listener?.begin({ path: name });
    // The checker's checksum is the fingerprint of a dump, unless the checker takes none.
    const hash = files === undefined && isVerified === true ? createHash('sha256') : undefined;
    this.open = { name, files, hash, pieces, bytes: 0 };
  }

  private end({ bytes: size, sha256 }: ContentSummary): void {
    const { open } = this;
    if (open === undefined) return;
    if (open.files !== undefined) {
      open.files.finish();
      return;
    }
    this.options.listener?.end();
    const fingerprint = (open.hash?.digest() ?? Buffer.from(sha256, 'hex')).toString('base64');
    this.add(open.name, { kind: 'file', size, fingerprint, facts: {}, at: 0 });
  }

  private content(slice: Buffer): void {
    const { open, chunk } = this;
    if (open === undefined) return;
    if (open.bytes % PIECE_BYTES === 0) {
      // The zeros of a hole do not come from the input chunk.
      const isStored = slice.buffer === chunk.buffer;
      open.pieces.push(isStored ? this.bytes + slice.byteOffset - chunk.byteOffset : -1);
    }
    if (open.files === undefined) this.options.listener?.data(slice);
    else open.files.push(slice);
    open.hash?.update(slice);
    open.bytes += slice.length;
  }

  /** Maps a range of a volume's tar to ranges in the archive. Pieces that are not stored are filled with zeros. */
  protected archiveRanges(path: string, from: number, into: Buffer): ReadRange[] {
    const [, pieces = []] =
      [...this.pieces].find(([name]) => path === name || path.startsWith(`${name}/`)) ?? [];
    const stretches: ReadRange[] = [];
    for (let done = 0; done < into.length;) {
      const offset = (from + done) % PIECE_BYTES;
      const part = into.subarray(done, done + PIECE_BYTES - offset);
      const piece = pieces[Math.floor((from + done) / PIECE_BYTES)] ?? -1;
      if (piece >= 0) stretches.push({ from: piece + offset, into: part });
      else part.fill(0);
      done += part.length;
    }
    return stretches;
  }
}

/** Indexes a swarm backup for browsing. The files of its volumes are not extracted. */
export class SwarmContentsReader extends SwarmIndexer implements ContentsReader {
  private readonly records: ObjectRecords;

  /** @param plain gives access to the backup's bytes later */
  constructor(
    tempFile: EncryptedTempFile,
    private readonly plain: ReadPlainRanges,
    listener?: FileListener,
  ) {
    super((path, record) => this.records.add(path, record), { listener });
    this.records = new ObjectRecords(tempFile);
  }

  contents(): Contents {
    this.addDefinitions();
    const contents = this.records.contents(this.plain, (path, from, into) =>
      this.archiveRanges(path, from, into),
    );
    const { coverage } = this;
    return coverage === undefined ? contents : { ...contents, coverage };
  }
}

export class SwarmLister extends SwarmIndexer implements Lister {
  private readonly builder: ListingBuilder;

  constructor({ limit, isVerified }: ListerOptions) {
    const builder = new ListingBuilder(limit);
    super((path, record) => builder.addRecord(path, record), {
      isVerified,
      attempt: (step) => builder.attempt(step),
    });
    this.builder = builder;
  }

  listing(): Listing {
    this.builder.attempt(() => this.addDefinitions());
    return this.builder.finish(this.coverage);
  }
}

/** A backup can be limited to some objects, or lack volumes. */
function coverageOf(
  { only, parts, volumes, left }: SwarmManifest,
  summary: SwarmSummary | undefined,
): CoverageRule[] {
  const folderOf = (id: string) => `${pathName(Buffer.from(id))}/`;
  const incomplete = new Set(summary?.incomplete?.map(({ folder }) => folder));
  const complete = volumes
    .filter(({ folder }) => !incomplete.has(folder))
    .map(({ id }) => folderOf(id));
  const lacking = [
    ...volumes.filter(({ folder }) => incomplete.has(folder)).map(({ id }) => folderOf(id)),
    ...left
      .filter(({ kind }) => kind === 'volume')
      .map(({ name, node }) => folderOf(definitionId('volume', name, node))),
  ];
  // A volume's own definition has three parts, and its files have more.
  const files = (prefix: string, isCovered: boolean) => ({ prefix, depth: 4, isCovered });
  return [
    { prefix: 'dump/', depth: 0, isCovered: parts.includes('dumps') },
    ...complete.map((folder) => files(folder, true)),
    ...lacking.map((folder) => files(folder, false)),
    files('volume/', only === undefined && parts.includes('volumes')),
    { prefix: '', depth: 0, isCovered: only === undefined && parts.includes('definitions') },
  ];
}

/** Adds a secret's value to its description. */
function withValue(described: string, value: string): string {
  return toJson({ ...(JSON.parse(described) as object), Value: value });
}

/** Returns a value as text, or as base64 if it is binary. */
function textOrBase64(value: Buffer): string {
  const base64 = value.toString('base64');
  return readableText(base64) ?? base64;
}

/** Returns a config's data as text, which is more useful to read than its definition. */
function configData({ kind, value }: Definition): string | undefined {
  const data = kind === 'config' ? textAt(value, 'Spec', 'Data') : undefined;
  return data === undefined ? undefined : readableText(data);
}
