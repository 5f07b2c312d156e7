import { defined } from '../../core/defined';
import type { ErrorInfo } from '../../core/errors';
import type {
  FileKind,
  KnownFile,
  ReadBackup,
  SnapshotReport,
  Summary,
  SummaryReader,
  SummaryTable,
  Verdict,
} from '../../core/ports';
import { checkerWith, damaged, fact, figuresOf } from '../../core/summary';
import { counted, countText } from '../../text/figures';
import { KeyStats } from './snapshot/keyStats';
import type { KeyRows } from './snapshot/keyStats';
import { snapshotRemarks } from './snapshot/report';
import { isStateBin, openRecords } from './snapshot/stateBin';

/** Sums up a snapshot while it is checked; of a bare state.bin its keys as well, as one can't look inside. */
export async function openSummary(file: KnownFile): Promise<SummaryReader> {
  const keys = isStateBin(file) ? new KeyStats({ depth: 2, filter: '' }) : undefined;
  const records = await openRecords(file, keys?.add.bind(keys));
  return checkerWith(records, {
    sumUp(read: ReadBackup): Summary {
      const summary = summaryOf(records.partial(), read);
      const rows = keys?.result();
      if (rows !== undefined && rows.rows.length > 0) summary.tables.push(keysTable(rows));
      return summary;
    },
  });
}

function summaryOf(report: SnapshotReport, { kind, error, manifest }: ReadBackup): Summary {
  const { identity, facts, counts } = report;
  const isRead = OTHERS[kind.id] === undefined;
  const isSnapshot = kind.id === 'consul';
  const { datacenter } = facts;
  return {
    title:
      kind.title.charAt(0).toUpperCase() +
      kind.title.slice(1) +
      (manifest === undefined ? '' : ` of ${manifest.cluster}`),
    ...defined({ taken: identity.time }),
    verdict: verdictOn(report, kind, error),
    ...(isSnapshot && error === undefined
      ? {}
      : { unfit: 'Only an intact Consul snapshot can be restored.' }),
    opens: isSnapshot,
    notices: noticesOf(report),
    figures: figuresOf([
      [counts['KVS'], 'key', 'keys'],
      [counts['Service'], 'service instance', 'service instances'],
      [counts['Node'], 'node', 'nodes'],
      [counts['Check'], 'health check', 'health checks'],
      [counts['Session'], 'session', 'sessions'],
      [counts['ACLToken'], 'ACL token', 'ACL tokens'],
    ]),
    facts: [
      ...fact('Cluster', manifest?.cluster),
      ...fact('ID', identity.id, { as: 'code' }),
      ...fact('Raft index', identity.index),
      ...fact('Raft term', identity.term),
      ...fact('Format version', identity.formatVersion),
      ...fact('Datacenter', typeof datacenter === 'string' ? datacenter : undefined),
      ...fact('Unpacked', identity.size, { as: 'bytes' }),
    ],
    ...(isRead
      ? { exposes: 'Anyone who can read this file can read the keys and the ACL tokens in it.' }
      : {}),
    ...(isRead && identity.id !== undefined
      ? { json: 'The output of “consul snapshot inspect -format=json -kvdetails”' }
      : {}),
    tables: tablesOf(report),
  };
}

/** What was recognised and is not ours to read, or was not recognised. */
interface Other {
  what: string;
  next: string;
}

const VAULT: Other = {
  what: 'This is data of HashiCorp Vault or OpenBao with integrated storage. It has the same layout as a Consul snapshot, but its records are encrypted by Vault.',
  next: 'Inspect it with “vault operator raft snapshot inspect” and restore it with “vault operator raft snapshot restore” (OpenBao: “bao operator raft snapshot …”).',
};
const NOMAD: Other = {
  what: 'This is data of HashiCorp Nomad. It has the same layout as a Consul snapshot, but contains records of Nomad.',
  next: 'Inspect it with “nomad operator snapshot inspect” and restore it with “nomad operator snapshot restore”.',
};
const FOREIGN: readonly string[] = ['vault', 'vaultState', 'nomad', 'nomadState', 'openpgp'];

const OTHERS: Readonly<Record<string, Other>> = {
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

function verdictOn(
  report: SnapshotReport,
  { id, title }: FileKind,
  error: ErrorInfo | undefined,
): Verdict {
  const other = OTHERS[id];
  if (other !== undefined) {
    const { what: text, next } = other;
    return FOREIGN.includes(id)
      ? { tone: 'other', title, text, next }
      : { tone: 'bad', title: 'Not recognised', text, next };
  }
  if (error !== undefined) return damaged(error, readableOf(report));
  const records = recordsOf(report);
  const decoded = records === 1 ? 'its one record was' : `all ${countText(records)} records were`;
  const checked =
    id === 'consul' ? 'The archive is intact: every checksum matches' : 'It matches its meta.json';
  return {
    tone: 'good',
    title: 'Verified',
    text: `${checked}, and ${decoded} decoded.`,
  };
}

function recordsOf({ stats }: SnapshotReport): number {
  return stats.reduce((sum, { count }) => sum + count, 0);
}

/** How far the reading of a damaged one got. */
function readableOf(report: SnapshotReport): string {
  const records = recordsOf(report);
  const isNamed = report.identity.id !== undefined;
  if (records === 0) return isNamed ? 'its identity, but no record.' : 'nothing.';
  const read = `${counted(records, 'record')} of ${counted(report.stats.length, 'type')}`;
  return `${read}${isNamed ? ', and the identity' : ', but not the identity'}. What is shown below was read before the damage.`;
}

/** What a sound snapshot lacks all the same. */
function noticesOf(report: SnapshotReport): Summary['notices'] {
  const groups = snapshotRemarks(report).map(({ title, detail }) => ({ title, lines: [detail] }));
  return groups.length === 0 ? [] : [{ tone: 'warning', title: 'Notes on this snapshot', groups }];
}

function tablesOf({ stats, servers }: SnapshotReport): SummaryTable[] {
  const types: SummaryTable = {
    id: 'types',
    title: 'Record types',
    noun: ['type', 'types'],
    columns: [
      { title: 'Record type' },
      { title: 'Count', figures: 'count' },
      { title: 'Size', figures: 'bytes' },
    ],
    rows: stats.map(({ name, count, sum }) => ({ cells: [name, count, sum] })),
    by: 2,
    adds: true,
  };
  const known: SummaryTable = {
    id: 'servers',
    title: 'Servers in its configuration',
    noun: ['server', 'servers'],
    columns: [{ title: 'Address' }, { title: 'Node ID' }, { title: 'Suffrage' }],
    rows: servers.map(({ id, address, voter }) => ({
      cells: [
        { text: address, code: true },
        { text: id, code: true },
        voter ? 'Voter' : 'Non-voter',
      ],
    })),
  };
  return [types, known].filter(({ rows }) => rows.length > 0);
}

function keysTable({ rows }: KeyRows): SummaryTable {
  return {
    id: 'keys',
    title: 'Keys by prefix',
    noun: ['prefix', 'prefixes'],
    columns: [
      { title: 'Prefix' },
      { title: 'Keys', figures: 'count' },
      { title: 'Size', figures: 'bytes' },
    ],
    rows: rows.map(({ name, count, sum }) => ({ cells: [{ text: name, code: true }, count, sum] })),
    by: 2,
    adds: true,
  };
}
