import { latin1ToRaw, rawToShown, textToRaw } from '../../../core/util/fileName';
import type { Description, KeysQuery, ReadBackup, RecordStat } from '../../../core/ports';
import type { Notice, Table } from '../../../core/model/sheet';
import { listText } from '../../../text/figures';
import type { Revision } from '../database/database';
import { ENCRYPTION_CONFIG_ADVICE } from '../database/keyValue';
import {
  damagedNotice,
  figure,
  restoreOnlyAction,
  sizeTable,
  tableOf,
  verifiedNotice,
} from '../../shared/sheetParts';
import { BAD_FREELIST, type EtcdChecker, NO_HASH } from './checker';
import { type EtcdFacts, etcdFactsOf } from './facts';

const MAX_PREFIXES = 200;

export function describeSnapshot(
  { snapshot }: EtcdChecker,
  { report, manifest, error, keys }: ReadBackup,
): Description {
  const facts = etcdFactsOf(report);
  const prefixes = sizesByPrefix(snapshot?.keys ?? [], keys ?? { depth: 2, filter: '' });
  const rows = prefixes.map(({ name, count, sum }) => ({ cells: [name, count, sum] }));
  const members = snapshot?.members.map(({ name, peerURLs }) => ({
    cells: [name, peerURLs.join(', ')],
  }));
  return {
    browsable: error === undefined,
    exposes: 'all values that Kubernetes has not encrypted, and some deleted ones.',
    document: { revision: snapshot?.revision, ...report.facts, prefixes },
    sheet: {
      title: manifest ? `etcd snapshot of ${manifest.cluster}` : 'etcd snapshot',
      verdict: error === undefined ? intactNotice(facts) : damagedNotice(error),
      notices: [
        facts.encryptionKeys.length > 0 && {
          tone: 'info',
          title: 'Kubernetes has encrypted some values',
          text: `Reading or restoring them needs ${listText(facts.encryptionKeys)}.`,
          next: ENCRYPTION_CONFIG_ADVICE,
        },
      ],
      figures: [
        figure(snapshot?.keys.length, 'key'),
        figure(snapshot?.revisionCount, 'stored revision'),
      ],
      facts: [
        ['Revision', snapshot?.revision],
        ['etcd version', facts.version],
        ['Database', snapshot?.size, { as: 'bytes' }],
        ['Free space', facts.freeBytes, { as: 'bytes' }],
      ],
      tables:
        members === undefined
          ? []
          : [
              {
                ...sizeTable('prefix', ['Prefix', 'Keys'], rows),
                title: 'Keys by prefix',
                noun: ['prefix', 'prefixes'],
                sortBy: 2,
              },
              ...(facts.kubernetesPrefixes.length > 0
                ? [namespaceTable(snapshot?.keys ?? [])]
                : []),
              tableOf('member', ['Name', 'Peer address'], members),
            ],
    },
  };
}

function namespaceTable(keys: readonly Revision[]): Table {
  const names = keys.flatMap(
    ({ name }) => /^\/[^/]+\/namespaces\/([a-z0-9-]+)$/.exec(name)?.[1] ?? [],
  );
  const rows = names
    .sort()
    .map((name) => ({ cells: [name], actions: [restoreOnlyAction(name, `namespace/${name}`)] }));
  return tableOf('namespace', ['Name'], rows);
}

function intactNotice({ hasHash, hasBadFreelist }: EtcdFacts): Notice {
  const { text, next } = BAD_FREELIST;
  if (hasBadFreelist) return { tone: 'warning', title: 'Not restorable by etcd', text, next };
  if (hasHash) return verifiedNotice('The SHA-256 hash matches, and the tree of pages is intact.');
  return {
    tone: 'warning',
    title: 'No hash',
    text: `The tree of pages is intact. ${NO_HASH.text}`,
    next: NO_HASH.next,
  };
}

/** The largest first. The smallest of many share the last row. */
function sizesByPrefix(keys: readonly Revision[], { depth, filter }: KeysQuery): RecordStat[] {
  const start = textToRaw(filter);
  const groups = new Map<string, RecordStat>();
  for (const { name: key, size } of keys) {
    if (!key.startsWith(start)) continue;
    const name = key.split('/', depth + (key.startsWith('/') ? 1 : 0)).join('/');
    const { count = 0, sum = 0 } = groups.get(name) ?? {};
    groups.set(name, { name, count: count + 1, sum: sum + size });
  }
  const all = [...groups.values()].sort((a, b) => b.sum - a.sum);
  const rest = all.splice(MAX_PREFIXES);
  if (rest.length > 0)
    all.push(
      rest.reduce((a, b) => ({ name: '(others)', count: a.count + b.count, sum: a.sum + b.sum })),
    );
  return all.map((one) => ({ ...one, name: rawToShown(latin1ToRaw(one.name)) }));
}
