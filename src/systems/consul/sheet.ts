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
  const isSnapshot = read.kind.id !== 'consulState';
  const isUnderstood = read.report.notUnderstood === undefined;
  return {
    sheet: sheetOf(read, keys),
    browsable: isSnapshot && isUnderstood && meta !== undefined,
    notRestorable: isSnapshot ? undefined : 'Only an intact Consul snapshot can be restored.',
    exposes: 'the keys and the ACL tokens in it.',
    document: keys ? { keys: keysDocument(keys) } : {},
    // The totals of a part must not pass for Consul's own output.
    ...(isUnderstood && {
      // A file may be so damaged that not even its meta.json can be read.
      vendor: meta
        ? { text: toInspectPretty(found), json: toInspectJson(found), copyHint: COPY_HINT }
        : {},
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
  const title =
    read.kind.id === 'consulState'
      ? "State.bin of a Consul server's Raft folder"
      : 'Consul snapshot';
  // Damaged bytes look like unknown records.
  const remarks = (read.error ? [] : snapshotRemarks(report)).map((one) => ({
    title: one.title,
    lines: [one.detail],
  }));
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

function verdictNotice(
  report: SnapshotReport,
  { id }: FileKind,
  error: ErrorInfo | undefined,
): Notice {
  if (error !== undefined) return damagedNotice(error, readablePartText(report));
  const records = countRecords(report);
  const decoded = records === 1 ? 'its one record was' : `all ${countText(records)} records were`;
  const checked =
    id === 'consulState'
      ? 'It matches its meta.json'
      : 'The archive is intact: every checksum matches';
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
