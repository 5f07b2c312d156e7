import { tablesByServer } from '../../../databases/backup/serverTables';
import { isAcl, isExtraAttribute } from '../../../archives/tar/extraAttributes';
import { INCOMPLETE_CODE, refusalFacts, type Refusal } from './refusals';
import { defined } from '../../../core/util/defined';
import { coreErrors, isClusterBackupError, type ClusterBackupError } from '../../../core/errors';
import type { RecordStat, SnapshotChecker, SnapshotReport } from '../../../core/ports';
import { EntryChecker } from '../../../archives/tar/entryChecker';
import { isRestorableTime } from '../../../archives/tar/entryStates';
import type { SparseFiles } from '../../../archives/tar/holes';
import type { TarEntry } from '../../../archives/tar/tarHeaders';
import { dataSummaries } from './listedData';
import { ArchiveReader, type ArchiveListener } from './archiveReader';
import { valueAt } from '../../shared/jsonValues';
import {
  isPlainContent,
  type ContentSummary,
  type Definition,
  type DefinitionKind,
  type SwarmManifest,
  type SwarmSummary,
  serversOf,
  streamsOf,
  serversWithContents,
} from './layout';
import { leftOutOf } from './leftOutOf';
import { amountsOf } from './amountsOf';

const STAT_ROWS: readonly (readonly [string, DefinitionKind])[] = [
  ['Service', 'service'],
  ['Container', 'container'],
  ['Network', 'network'],
  ['Config', 'config'],
  ['Secret', 'secret'],
  ['Node', 'node'],
];

/** Collects the facts for the report while an archive is read. */
class ReportFacts {
  private readonly servers: NonNullable<SnapshotReport['servers']> = [];
  /** Why a restore will reject a content, by folder. */
  private readonly reasons = new Map<string, Refusal>();
  /** The number of entries with times that no engine can set, by folder. */
  private readonly lostTimes = new Map<string, number>();
  private readonly acls = new Map<string, number>();
  /** `<saved bytes> <size>,<size> <folder>` for each content that has sparse files. */
  private readonly sparseLines: string[] = [];

  definition({ kind, value }: Definition): void {
    if (kind !== 'node') return;
    const text = (found: unknown): string => (typeof found === 'string' ? found : '');
    this.servers.push({
      id: text(value['ID']),
      address: text(valueAt(value, 'Status', 'Addr')),
      voter: valueAt(value, 'Spec', 'Role') === 'manager',
    });
  }

  /** Records that a restore will reject the content. */
  refused(folder: string, { code, message }: ClusterBackupError): void {
    this.reasons.set(folder, { code, message });
  }

  lostTime(folder: string): void {
    this.lostTimes.set(folder, (this.lostTimes.get(folder) ?? 0) + 1);
  }

  /** Counts the ACLs of the contents that have any attribute that Docker does not report. */
  extraAttributes(folder: string, names: readonly string[]): void {
    if (names.some(isExtraAttribute))
      this.acls.set(folder, (this.acls.get(folder) ?? 0) + names.filter(isAcl).length);
  }

  sparseFiles(folder: string, { savedBytes, sizes }: SparseFiles): void {
    this.sparseLines.push(`${savedBytes} ${[...sizes].join()} ${folder}`);
  }

  /** Builds the report for the archive, or for the part read so far. */
  report(reader: ArchiveReader, contentBytes: number): SnapshotReport {
    const { manifest } = reader;
    const complete = completeContents(reader);
    const contents = [...complete, ...(reader.open === undefined ? [] : [reader.open.soFar()])];
    const incomplete = reader.summary?.incomplete ?? [];
    const lost = new Set(incomplete.map(({ folder }) => folder));
    const imageFolders = new Set(manifest?.images?.map(({ folder }) => folder));
    const isComplete = ({ folder }: { folder: string }) =>
      folder !== manifest?.raft?.folder && !lost.has(folder);
    const dumpFolders = new Set(manifest?.dumps?.map(({ folder }) => folder));
    const dumps = contents.filter((one) => isComplete(one) && dumpFolders.has(one.folder));
    const isImage = ({ folder }: { folder: string }) => imageFolders.has(folder);
    const images = contents.filter((one) => isComplete(one) && isImage(one));
    const mounted = new Set(manifest?.folders?.map(({ folder }) => folder));
    const folders = contents.filter((one) => isComplete(one) && mounted.has(one.folder));
    const volumes = contents.filter(
      (one) =>
        isComplete(one) && !isPlainContent(one.folder) && !isImage(one) && !mounted.has(one.folder),
    );
    // The marker that ends an incomplete content is not reported as a second reason.
    const reasons = [
      ...incomplete.map(
        ({ folder, message }) =>
          [
            folder,
            { code: INCOMPLETE_CODE, message: `${folder} is not whole: ${message}` },
          ] as const,
      ),
      ...[...this.reasons].filter(([folder]) => !lost.has(folder)),
    ];
    const bytesOf = (of: { bytes: number }[]) => of.reduce((sum, { bytes }) => sum + bytes, 0);
    const stats: RecordStat[] = [
      ...STAT_ROWS.map(([name, kind]) => {
        const { count, bytes } = reader.head.counts.get(kind) ?? { count: 0, bytes: 0 };
        return { name, count, sum: bytes };
      }),
      { name: 'Volume', count: volumes.length, sum: bytesOf(volumes) },
      { name: 'Folder', count: folders.length, sum: bytesOf(folders) },
      { name: 'Dump', count: dumps.length, sum: bytesOf(dumps) },
      { name: 'Image', count: images.length, sum: bytesOf(images) },
    ].filter(({ count }) => count > 0);
    const files = [...volumes, ...folders]
      .filter(({ folder }) => !lost.has(folder))
      .reduce((sum, content) => sum + content.files, 0);
    return {
      format: 'swarm',
      ...(manifest !== undefined && manifest.version > 1 && { manifestVersion: manifest.version }),
      ...defined({ incremental: reader.summary?.incremental, tables: manifest?.countedTables }),
      identity:
        manifest === undefined
          ? {}
          : {
              id: manifest.swarm?.id ?? manifest.engine.name,
              time: new Date(manifest.created).toISOString(),
              size: bytesOf(contents),
            },
      ...defined({ leftOut: manifest && leftOutOf(manifest, reader.summary) }),
      ...(manifest && reader.summary && { amounts: amountsOf(manifest, reader.summary) }),
      ...(manifest &&
        serversOf(manifest).length > 0 && {
          databases: reader.summary?.databases ?? {},
          tables: tablesByServer(serversWithContents(manifest, reader.summary)),
        }),
      servers: this.servers,
      stats,
      totalSize: stats.reduce((sum, row) => sum + row.sum, 0),
      counts: { ...Object.fromEntries(stats.map(({ name, count }) => [name, count])), File: files },
      facts: {
        ...(manifest !== undefined && manifestFacts(manifest, incomplete)),
        ...defined({ headSha256: reader.head.sha256 }),
        ...(complete.length > 0 && { contents: complete.map(checksumLine) }),
        ...(reader.summary && summaryFacts(reader.summary)),
        ...refusalFacts(reasons),
        ...(this.sparseLines.length > 0 && { sparseFiles: [...this.sparseLines] }),
        ...(this.acls.size > 0 && {
          acls: [...this.acls].map(([folder, count]) => `${count} ${folder}`),
        }),
        ...(this.lostTimes.size > 0 && {
          lostTimes: [...this.lostTimes].map(([folder, count]) => `${count} ${folder}`),
        }),
      },
      contentBytes,
    };
  }
}

/** Lists the contents that are in repositories, and those that were read to their end. */
function completeContents({ manifest, summary, contents }: ArchiveReader): ContentSummary[] {
  return [...(manifest ? dataSummaries(manifest, summary?.incremental) : []), ...contents];
}

/** Formats `<sha256> <bytes> <folder>`, which a restore compares a volume with. */
function checksumLine({ sha256, bytes, folder }: ContentSummary): string {
  return `${sha256} ${bytes} ${folder}`;
}

/** What a restore needs from the end of the archive, before it gets there. */
function summaryFacts({ readLive = [], databases, loads }: SwarmSummary): SnapshotReport['facts'] {
  if (databases === undefined) return {};
  return {
    ...defined({ loads }),
    readLive: readLive.map(({ folder }) => folder),
    databases: Object.entries(databases).flatMap(([id, one]) =>
      one.databases.map((name) => `${id}/${name}`),
    ),
  };
}

function manifestFacts(
  manifest: SwarmManifest,
  incomplete: { folder: string; message: string }[],
): SnapshotReport['facts'] {
  const { swarm, engine, mode, parts, volumes, folders = [] } = manifest;
  const dumpAt = new Map(streamsOf(manifest).map((one) => [one.folder, one]));
  const volumeAt = new Map<string, { kind: string; name: string; node?: string }>([
    ...volumes.map((one) => [one.folder, { ...one, kind: 'volume' }] as const),
    ...folders.map((one) => [one.folder, { ...one, kind: 'folder' }] as const),
  ]);
  const lost = incomplete.map(({ folder, message }) => {
    const dump = dumpAt.get(folder);
    if (dump !== undefined) {
      return { kind: 'dump', name: `${dump.service}/${dump.name}`, node: undefined, message };
    }
    const { kind, name, node } = volumeAt.get(folder) ?? { kind: 'part', name: folder };
    return { kind, name, node, message };
  });
  const left = [...manifest.left, ...lost];
  return {
    ...(swarm !== undefined && { clusterId: swarm.id, autolock: swarm.autolock }),
    engineVersion: engine.version,
    apiVersion: engine.apiVersion,
    mode,
    parts,
    left: left.map(
      ({ kind, name, node, message }) =>
        `${kind} ${name}${node === undefined ? '' : ` (${node})`}: ${message}`,
    ),
  };
}

/** The definitions and Compose files of an archive. */
export interface KeptHead {
  definitions: Definition[];
  /** The definitions by ID, as they are stored. */
  texts: Map<string, Buffer>;
  /** The Compose files by stack. */
  stacks: Map<string, string>;
  isComplete: boolean;
}

/**
 * Verifies a swarm archive in one pass and constant memory. Volume entries that will not be restored (a device, a path
 * outside the volume) do not count as damage, but are listed in the report.
 */
export class SwarmChecker implements SnapshotChecker {
  /** Stays empty without `keepsHead`. */
  readonly head: KeptHead = {
    definitions: [],
    texts: new Map(),
    stacks: new Map(),
    isComplete: false,
  };
  protected readonly reader: ArchiveReader;
  private readonly facts = new ReportFacts();
  private entries: EntryChecker | undefined;
  /** Also gets the parts of the archive. */
  protected walker: Pick<
    ArchiveListener,
    'definition' | 'contentBegin' | 'entry' | 'fileBytes' | 'entryEnd' | 'contentEnd'
  > = {};
  private folder = '';
  private bytes = 0;
  private isDestroyed = false;

  constructor({ keepsHead = false } = {}) {
    const kept = keepsHead ? this.head : undefined;
    this.reader = new ArchiveReader({
      definition: (definition, text) => {
        this.facts.definition(definition);
        this.walker.definition?.(definition, text);
        kept?.definitions.push(definition);
        kept?.texts.set(definition.id, text);
      },
      stack: (name, yaml) => void kept?.stacks.set(name, yaml),
      headEnd: () => {
        if (kept) kept.isComplete = true;
      },
      contentBegin: (folder) => {
        this.entries = new EntryChecker(folder);
        this.folder = folder;
        this.walker.contentBegin?.(folder);
      },
      entry: (entry) => {
        this.entry(entry);
        this.walker.entry?.(entry);
      },
      fileBytes: (bytes, at, piece) => this.walker.fileBytes?.(bytes, at, piece),
      entryEnd: () => this.walker.entryEnd?.(),
      contentEnd: (summary) => this.walker.contentEnd?.(summary),
      sparseFiles: (found) => this.facts.sparseFiles(this.folder, found),
    });
    if (keepsHead) this.stayInStep();
  }

  get manifest(): SwarmManifest | undefined {
    return this.reader.manifest;
  }

  get summary(): SwarmSummary | undefined {
    return this.reader.summary;
  }

  /** The contents read so far, including the one in which the archive broke off. */
  get contents(): (Omit<ContentSummary, 'sha256'> & { whole: boolean })[] {
    const { open } = this.reader;
    const whole = completeContents(this.reader).map(({ sha256: _, ...content }) => ({
      ...content,
      whole: true,
    }));
    return open === undefined ? whole : [...whole, { ...open.soFar(), whole: false }];
  }

  /** The number of bytes read of the current content. */
  get contentBytes(): number {
    return this.reader.open?.bytes ?? 0;
  }

  /** Ends the current content. */
  closeContent(): ContentSummary | undefined {
    return this.reader.closeContent();
  }

  /** Gives it the bytes of a piece that the caller has packed, and is about to push. */
  expectPiece(name: string, bytes: Buffer): void {
    this.reader.pieces.justPacked.set(name, bytes);
  }

  /** Makes each push report all of its bytes: for a caller that waits for them, or shows the rest of a damaged file. */
  stayInStep(): void {
    this.reader.pieces.readsAhead = false;
  }

  async push(chunk: Uint8Array): Promise<void> {
    if (this.isDestroyed) throw coreErrors.cancelled({ message: 'The check was stopped.' });
    this.bytes += chunk.length;
    await this.reader.push(chunk);
  }

  async finish(): Promise<SnapshotReport> {
    if (this.isDestroyed) throw coreErrors.cancelled({ message: 'The check was stopped.' });
    await this.reader.finish();
    return this.partial();
  }

  partial(): SnapshotReport {
    return this.facts.report(this.reader, this.bytes);
  }

  destroy(): void {
    this.isDestroyed = true;
  }

  private entry(entry: TarEntry): void {
    if (!isRestorableTime(entry.mtime)) this.facts.lostTime(this.folder);
    if (entry.xattrs) this.facts.extraAttributes(this.folder, [...entry.xattrs.keys()]);
    try {
      this.entries?.check(entry);
    } catch (error) {
      if (!isClusterBackupError(error)) throw error;
      this.facts.refused(this.folder, error);
      // One reason is enough for a content.
      this.entries = undefined;
    }
  }
}
