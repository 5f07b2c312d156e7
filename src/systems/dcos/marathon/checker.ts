import { defined } from '../../../core/util/defined';
import { scanJson } from '../../../core/util/scanJson';
import { coreErrors } from '../../../core/errors';
import type { SnapshotChecker, SnapshotReport, AllFormats } from '../../../core/ports';
import { assertKnownVersion, snapshotErrors } from '../../../archives/snapshotErrors';
import {
  MARATHON_FORMAT,
  MARATHON_KINDS,
  MARATHON_VERSION,
  type MarathonExport,
  marathonExportSchema,
} from './layout';
import { walkTree, groupsChecksum, canonicalJson } from './tree';
import { isTooDeep, MAX_DEPTH } from '../api/nesting';
import { decodeText } from '../../../core/util/textEncoding';

/** The text is parsed in memory. Thousands of apps take a few megabytes. */
const MAX_BYTES = 64 * 1024 * 1024;
/** An app has a few hundred values. */
const MAX_VALUES = 2_000_000;

const KIND_TITLES = [
  [MARATHON_KINDS.group, 'Group'],
  [MARATHON_KINDS.app, 'App'],
  [MARATHON_KINDS.pod, 'Pod'],
] as const;

/** Verifies a Marathon export: it is complete JSON in our format, and the groups match the checksum. */
export class MarathonChecker implements SnapshotChecker {
  private chunks: Uint8Array[] = [];
  private bytes = 0;
  private isOver = false;
  private report: SnapshotReport | undefined;
  /** The parsed export, set after it was verified. */
  document: MarathonExport | undefined;

  /** @param maxBytes maximum size of the export */
  constructor(
    private readonly formats: AllFormats,
    private readonly maxBytes = MAX_BYTES,
  ) {}

  // eslint-disable-next-line @typescript-eslint/require-await -- what it throws has to reject
  async push(chunk: Uint8Array): Promise<void> {
    if (this.isOver) throw stoppedError();
    this.bytes += chunk.length;
    if (this.bytes > this.maxBytes) {
      this.chunks = [];
      throw snapshotErrors.tooLarge({
        message: `The export has over ${this.maxBytes} bytes, too many for a Marathon export.`,
      });
    }
    this.chunks.push(chunk);
  }

  // eslint-disable-next-line @typescript-eslint/require-await -- what it throws has to reject
  async finish(): Promise<SnapshotReport> {
    if (this.isOver) throw stoppedError();
    const bytes = Buffer.concat(this.chunks);
    this.chunks = [];
    const document = verifyExport(bytes, this.formats);
    this.document = document;
    this.report = reportOf(document, this.bytes);
    return this.report;
  }

  partial(): SnapshotReport {
    return this.report ?? { ...EMPTY_REPORT, contentBytes: this.bytes };
  }

  destroy(): void {
    this.isOver = true;
    this.chunks = [];
  }
}

const EMPTY_REPORT: Omit<SnapshotReport, 'contentBytes'> = {
  format: 'marathon',
  identity: {},
  servers: [],
  stats: [],
  totalSize: 0,
  counts: {},
  facts: {},
};

/** @throws `snapshot.notMarathon`, `snapshot.truncated`, `snapshot.badExport`, `snapshot.badChecksum` */
function verifyExport(bytes: Buffer, formats: AllFormats): MarathonExport {
  const { id, title } = formats.detectFileKind(bytes);
  if (id !== 'marathon') {
    const what = bytes.length === 0 ? 'empty' : id === 'unknown' ? 'something else' : `a ${title}`;
    throw snapshotErrors.notMarathon({
      message: `The file is not a Marathon export: it is ${what}.`,
    });
  }
  const value = parseExportJson(bytes);
  assertKnownVersion(value, MARATHON_FORMAT, MARATHON_VERSION);
  if (isTooDeep(value)) throw badExportError(`it is nested deeper than ${MAX_DEPTH} levels`);
  const parsed = marathonExportSchema.safeParse(value);
  if (!parsed.success) {
    const [issue] = parsed.error.issues;
    throw badExportError(`${issue?.path.join('.') ?? ''}: ${issue?.message ?? ''}`, parsed.error);
  }
  const { data } = parsed;
  const seen = new Set<string>();
  for (const { id: of } of walkTree(data.groups)) {
    if (seen.has(of)) throw badExportError(`${of} is in it twice`);
    seen.add(of);
  }
  if (groupsChecksum(data.groups) !== data.sha256) {
    throw snapshotErrors.badChecksum({
      message: 'The groups in the export do not match its SHA-256 checksum.',
    });
  }
  return data;
}

function parseExportJson(bytes: Buffer): unknown {
  const { text } = decodeText(bytes, 'The export', snapshotErrors.badExport);
  const { values, isCut } = scanJson(text);
  if (values > MAX_VALUES) {
    throw snapshotErrors.tooLarge({
      message: `The export has over ${MAX_VALUES} values, too many for a Marathon export.`,
    });
  }
  try {
    return JSON.parse(text) as unknown;
  } catch (cause) {
    if (!isCut) throw badExportError('it is not JSON', cause);
    throw snapshotErrors.truncated({
      message: 'The export is cut off: its last bracket is missing.',
      cause,
    });
  }
}

function reportOf(document: MarathonExport, contentBytes: number): SnapshotReport {
  const { takenAt, address, dcosVersion, marathonVersion, groups } = document;
  const all = [...walkTree(groups)];
  const stats = KIND_TITLES.map(([kind, name]) => {
    const ofKind = all.filter((one) => one.kind === kind);
    const sum = ofKind.reduce((bytes, { object }) => {
      // The children of a group are counted separately.
      const { apps: _apps, pods: _pods, groups: _groups, ...fields } = object;
      return bytes + Buffer.byteLength(canonicalJson(kind === 'marathonGroup' ? fields : object));
    }, 0);
    return { name, count: ofKind.length, sum };
  }).filter(({ count }) => count > 0);
  const totalSize = stats.reduce((sum, row) => sum + row.sum, 0);
  return {
    ...EMPTY_REPORT,
    identity: { time: new Date(takenAt).toISOString(), size: totalSize },
    stats,
    totalSize,
    counts: Object.fromEntries(stats.map(({ name, count }) => [name, count])),
    facts: defined({ address, dcosVersion, marathonVersion }),
    contentBytes,
  };
}

function badExportError(reason: string, cause?: unknown) {
  return snapshotErrors.badExport({ message: `The export can't be read: ${reason}.`, cause });
}

function stoppedError() {
  return coreErrors.cancelled({ message: 'The check was stopped.' });
}
