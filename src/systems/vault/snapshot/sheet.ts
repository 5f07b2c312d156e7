import { notUnderstoodNotice } from '../../../core/contents/errors';
import type { Description, ReadBackup } from '../../../core/ports';
import type { Table } from '../../../core/model/sheet';
import { unpackedFact } from '../../../core/model/backupFacts';
import { countText } from '../../../text/figures';
import {
  identityFacts,
  recordTypesTable,
  serversTable,
  verdictNotice,
} from '../../shared/raft/sheet';
import { figure, tableOf, verifiedNotice } from '../../shared/sheetParts';
import type { VaultChecker } from './checker';
import type { EntryList } from './entryList';
import { vaultFactsOf } from './facts';

const TERMINAL_ROWS = 50;

/** The page of a snapshot, and the output of `show --contents`: what is readable without keys. */
export function describeSnapshot({ list }: VaultChecker, read: ReadBackup): Description {
  const { report, manifest, error } = read;
  const facts = vaultFactsOf(report);
  const { sealType, shares, threshold } = facts;
  const isAuto = sealType !== undefined && sealType !== 'shamir';
  const keys = isAuto ? 'its auto-unseal key' : 'the unseal keys of that time';
  return {
    browsable: false,
    exposes: 'the names of its policies, users, roles and KV 1 secrets, but no values.',
    document: { facts, paths: list?.entries, pathsLeftOut: list?.leftOut },
    sheet: {
      title: manifest ? `Vault snapshot of ${manifest.cluster}` : 'Vault snapshot',
      verdict: error
        ? verdictNotice(read)
        : verifiedNotice(
            `The snapshot is complete, and its checksums match. A restore also needs ${keys}, which verification does not test.`,
          ),
      notices: [notUnderstoodNotice(report.notUnderstood)],
      figures: [
        figure(
          report.counts['EngineEntry'],
          'entry of secrets engines',
          'entries of secrets engines',
        ),
        figure(report.counts['Policy'], 'policy', 'policies'),
        figure(report.counts['Namespace'], 'namespace', 'namespaces'),
      ],
      facts: [
        ['Seal', isAuto ? `Auto-unseal (${sealType})` : sealType && 'Shamir'],
        [
          isAuto ? 'Recovery keys' : 'Unseal keys',
          shares && threshold && `${threshold} of ${shares}`,
        ],
        ['Version', facts.version],
        ['Cluster name', facts.clusterName],
        ['Cluster ID', facts.clusterId ?? manifest?.source?.['clusterId'], { as: 'code' }],
        ...identityFacts(report),
        unpackedFact(report.identity.size),
      ],
      tables: [
        report.notUnderstood === undefined && recordTypesTable(report),
        list && pathsTable(list, read.forPage ? Infinity : TERMINAL_ROWS),
        serversTable(report),
      ],
    },
  };
}

function pathsTable({ entries, leftOut }: EntryList, limit: number): Table {
  const rows = entries.slice(0, limit).map(({ path, size }) => ({ cells: [path, size] }));
  const more = leftOut + entries.length - rows.length;
  const about = [
    'Mounts appear as IDs. Paths with hashes or encrypted names, such as those of KV 2, are left out.',
    more > 0 && `Not shown: ${countText(more)} more.`,
    rows.length < entries.length && `With --json, ${countText(entries.length)} are listed.`,
  ];
  return {
    ...tableOf('path', ['Path', { title: 'Size', figures: 'bytes' }], rows),
    title: 'Readable paths',
    about: about.filter(Boolean).join(' '),
  };
}
