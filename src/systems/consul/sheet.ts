import type { ErrorInfo } from '../../core/errors';
import type {
  Description,
  FileKind,
  ReadBackup,
  RecordStat,
  SnapshotReport,
} from '../../core/ports';
import type { Notice, Row, Sheet, Table } from '../../core/sheet';
import { notUnderstoodNotice } from '../../core/contents/errors';
import { counted, countText } from '../../text/figures';
import {
  damagedNotice,
  figure,
  listNotice,
  sizeTable,
  tableOf,
  verifiedNotice,
} from '../shared/sheetParts';
import type { RecordChecker } from './snapshot/checker';
import { toInspectJson, toInspectPretty } from './snapshot/inspectOutput';
import type { KeyRows } from './snapshot/keyStats';
import { snapshotRemarks } from './snapshot/report';

const COPY_HINT = 'The output of “consul snapshot inspect -format=json -kvdetails”';

export function describeSnapshot(checker: RecordChecker, read: ReadBackup): Description {
  const found = { report: read.report, meta: checker.meta, keys: checker.keys?.result() };
  const { meta, keys } = found;
  const isSnapshot = read.kind.id === 'consul';
  const isUnderstood = read.report.notUnderstood === undefined;
  const isOther = read.kind.id in OTHER_FILE_TEXTS;
  const copyHint = isOther ? undefined : COPY_HINT;
  return {
    sheet: sheetOf(read, keys),
    browsable: isSnapshot && isUnderstood,
    notRestorable: isSnapshot ? undefined : 'Only an intact Consul snapshot can be restored.',
    exposes: isOther ? 'what is not encrypted in it.' : 'the keys and the ACL tokens in it.',
    document: keys ? { keys: keysDocument(keys) } : {},
    // The totals of a part must not pass for Consul's own output.
    ...(isUnderstood && {
      // A file may be so damaged that not even its meta.json can be read.
      vendor: meta ? { text: toInspectPretty(found), json: toInspectJson(found), copyHint } : {},
    }),
  };
}

function keysDocument({ rows, totalRows, totalCount, totalSum }: KeyRows): object {
  const shown = rows.map(({ name, count, sum }) => ({ name, count, sum }));
  return { rows: shown, totalRows, totalCount, totalSum };
}

function sheetOf(read: ReadBackup, keys?: KeyRows): Sheet {
  const { report } = read;
  const { identity, counts } = report;
  const { datacenter } = report.facts;
  const title = read.kind.title.replace(/^./, (first) => first.toUpperCase());
  const remarks = snapshotRemarks(report).map((one) => ({ title: one.title, lines: [one.detail] }));
  return {
    title: read.manifest ? `${title} of ${read.manifest.cluster}` : title,
    verdict: verdictNotice(report, read.kind, read.error),
    notices: [
      notUnderstoodNotice(report.notUnderstood),
      listNotice('warning', 'Notes on this snapshot', remarks),
    ],
    figures: [
      figure(counts['KVS'], 'key'),
      figure(counts['Service'], 'service instance'),
      figure(counts['Node'], 'node'),
      figure(counts['Check'], 'health check'),
      figure(counts['Session'], 'session'),
      figure(counts['ACLToken'], 'ACL token'),
    ],
    facts: [
      ['Created', identity.time, { as: 'time' }],
      ['Snapshot', identity.id, { as: 'code' }],
      ['Raft index', identity.index],
      ['Raft term', identity.term],
      ['Format version', identity.formatVersion],
      ['Datacenter', typeof datacenter === 'string' && datacenter],
      ['Unpacked', identity.size, { as: 'bytes' }],
    ],
    tables: [
      ...(read.forPage && report.notUnderstood === undefined
        ? sizeTables(report.stats ?? [], keys?.rows)
        : []),
      serversTable(report),
    ],
  };
}

/** Explains a file that is from another product or was not recognized. */
interface OtherFileText {
  what: string;
  next: string;
}

const VAULT: OtherFileText = {
  what: 'This is data of HashiCorp Vault or OpenBao with integrated storage. It has the same layout as a Consul snapshot, but its records are encrypted by Vault.',
  next: 'Inspect it with “vault operator raft snapshot inspect” and restore it with “vault operator raft snapshot restore” (OpenBao: “bao operator raft snapshot …”).',
};
const NOMAD: OtherFileText = {
  what: 'This is data of HashiCorp Nomad. It has the same layout as a Consul snapshot, but contains records of Nomad.',
  next: 'Inspect it with “nomad operator snapshot inspect” and restore it with “nomad operator snapshot restore”.',
};
const FOREIGN_KINDS: readonly string[] = ['vault', 'vaultState', 'nomad', 'nomadState', 'openpgp'];

const OTHER_FILE_TEXTS: Readonly<Record<string, OtherFileText>> = {
  vault: VAULT,
  vaultState: VAULT,
  nomad: NOMAD,
  nomadState: NOMAD,
  openpgp: {
    what: 'The encrypted file contains another OpenPGP message.',
    next: 'Decrypt it with gpg, then open the result.',
  },
  raft: {
    what: 'The file has the layout of a Raft snapshot, but its records don’t show which product wrote it.',
    next: 'If it should be a Consul snapshot, it is damaged: get the file again, or use an older one that passes verification.',
  },
  gzip: {
    what: 'The file is compressed with gzip, but contains no snapshot.',
    next: 'If a snapshot was compressed a second time, decompress it once (gunzip) and open the result. Otherwise, if it should be a Consul snapshot, it is damaged: get the file again, or use an older one that passes verification.',
  },
  tar: {
    what: 'The file is a plain tar archive. Snapshots are compressed with gzip.',
    next: 'If a snapshot was decompressed by hand, use the original file.',
  },
  unknown: {
    what: 'The format of this file is unknown; it does not begin like a snapshot.',
    next: 'Find out which product wrote it, and use that product’s own tool. If it should be a Consul snapshot, get the file again.',
  },
};

function verdictNotice(
  report: SnapshotReport,
  { id, title }: FileKind,
  error: ErrorInfo | undefined,
): Notice {
  const other = OTHER_FILE_TEXTS[id];
  if (other !== undefined) {
    const { what: text, next } = other;
    return FOREIGN_KINDS.includes(id)
      ? { tone: 'info', title, text, next, code: error?.code }
      : { tone: 'bad', title: 'Not recognised', text, next, code: error?.code };
  }
  if (error !== undefined) return damagedNotice(error, readablePartText(report));
  const records = countRecords(report);
  const decoded = records === 1 ? 'its one record was' : `all ${countText(records)} records were`;
  const checked =
    id === 'consul' ? 'The archive is intact: every checksum matches' : 'It matches its meta.json';
  if (report.notUnderstood !== undefined) return verifiedNotice(`${checked}.`);
  return verifiedNotice(`${checked}, and ${decoded} decoded.`);
}

function countRecords({ stats = [] }: SnapshotReport): number {
  return stats.reduce((sum, { count }) => sum + count, 0);
}

/** Describes how much of a damaged snapshot could be read. */
function readablePartText(report: SnapshotReport): string {
  const records = countRecords(report);
  const isNamed = report.identity.id !== undefined;
  if (records === 0) return isNamed ? 'its identity, but no record.' : 'nothing.';
  const read = `${counted(records, 'record')} of ${counted(report.stats?.length ?? 0, 'type')}`;
  return `${read}${isNamed ? ', and the identity' : ', but not the identity'}. What is shown was read before the damage.`;
}

/** Builds the tables for the page. A terminal shows them in Consul's own format instead. */
function sizeTables(types: readonly RecordStat[], prefixes: readonly RecordStat[] = []): Table[] {
  const row = ({ name, count, sum }: RecordStat) => ({ cells: [name, count, sum] });
  const byType = sizeTable('type', ['Record type', 'Count'], types.map(row));
  const byPrefix = sizeTable('key', ['Prefix', 'Keys'], prefixes.map(row));
  return [
    { ...byType, title: 'Record types', sortBy: 2 },
    { ...byPrefix, title: 'Keys by prefix', noun: ['prefix', 'prefixes'], sortBy: 2 },
  ];
}

function serversTable({ servers = [] }: SnapshotReport): Table {
  const rows = servers.map(({ id, address, voter }): Row => ({
    cells: [{ text: address, as: 'code' }, { text: id, as: 'code' }, voter ? 'Voter' : 'Non-voter'],
  }));
  const title = 'Servers in its configuration';
  return { ...tableOf('server', ['Address', 'Node ID', 'Suffrage'], rows), title };
}
