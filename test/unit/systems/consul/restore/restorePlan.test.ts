import assert from 'node:assert/strict';
import { compareCounts } from '../../../../../src/systems/consul/restore/checkRestored';
import type { TokenAccess } from '../../../../../src/systems/consul/inventory';
import {
  type MeshCa,
  restorePlanItems,
} from '../../../../../src/systems/consul/restore/restorePlan';
import {
  versionItems,
  type Versions,
} from '../../../../../src/systems/consul/restore/versionItems';
import type { ConsulStatus } from '../../../../../src/systems/consul/status';
import type { SnapshotReport } from '../../../../../src/core/ports';

const server = { name: 's1', leader: true, voter: true, healthy: true };
const healthy: ConsulStatus = {
  version: '1.8.7',
  datacenter: 'dc1',
  leader: '127.0.0.1:8300',
  health: 'healthy',
  servers: [server],
  warnings: [],
  healthView: 'seen',
  serverIds: ['1'],
};
const manager: TokenAccess = { accessor: 'own', refused: false, aclEnabled: true, seesAll: true };
const ca: MeshCa = { clusterId: 'cluster-a', activeRoot: 'aa:bb' };

function report(more: Partial<SnapshotReport> = {}): SnapshotReport {
  return {
    format: 'consul',
    identity: { index: 100 },
    servers: [{ id: '1', address: '127.0.0.1:8300', voter: true }],
    stats: [{ name: 'KVS', count: 5, sum: 500 }],
    totalSize: 500,
    counts: { KVS: 5, ACLToken: 2 },
    facts: {
      datacenter: 'dc1',
      caClusterId: 'cluster-a',
      caActiveRoot: 'aa:bb',
      aclTokenAccessors: ['own', 'other'],
    },
    contentBytes: 500,
    ...more,
  };
}

const withTypes = (...names: string[]) =>
  report({ stats: names.map((name) => ({ name, count: 1, sum: 1 })) });
const withFacts = (facts: SnapshotReport['facts']) =>
  report({ facts: { ...report().facts, ...facts } });

describe('the versions in a Consul restore plan', () => {
  const unread = report({ counts: {}, notUnderstood: 'Record 7 is new.' });
  const blockers = (content: SnapshotReport, versions: Versions) =>
    versionItems(content, versions)
      .filter(({ severity }) => severity === 'blocker')
      .map(({ code, acceptable }) => acceptable && code);

  for (const [what, content] of [
    ['an unknown record type', withTypes('KVS', 'Unknown(60)')],
    ['a snapshot that is not understood', unread],
  ] as const) {
    it(`block ${what} only for an older or unknown version, until that is accepted`, () => {
      assert.deepEqual(blockers(content, { madeBy: '2.4.3', target: '2.4.1' }), []);
      assert.deepEqual(blockers(content, { madeBy: '2.4.3', target: '2.10.0' }), []);
      for (const versions of [
        { madeBy: '2.4.3', target: '2.3.9' },
        { madeBy: '2.4.3', target: undefined },
        { target: '2.4.3' },
      ]) {
        assert.deepEqual(blockers(content, versions), ['consul.unknownTypes']);
        assert.deepEqual(blockers(content, { ...versions, accept: ['consul.unknownTypes'] }), []);
      }
    });
  }

  it('block every backup of a newer version, and one that may be newer than other servers', () => {
    for (const versions of [
      { madeBy: '1.15.0', target: '1.14.9' },
      { madeBy: '1.15.0', target: undefined, isOtherCluster: true },
    ])
      assert.deepEqual(blockers(withTypes('KVS'), versions), ['consul.unknownTypes']);
    assert.deepEqual(blockers(withTypes('KVS'), { madeBy: '1.15.0', target: undefined }), []);
  });

  it('trust the version that made the backup more than the table of types', () => {
    const same = { madeBy: '1.12.0', target: '1.12.0' };
    assert.deepEqual(blockers(withTypes('ACL', 'Peering', 'Unknown(64)'), same), []);
    const removed = blockers(withTypes('ACL'), { madeBy: '1.10.0', target: '1.12.0' });
    assert.deepEqual(removed, ['consul.unknownTypes']);
    const edition = blockers(withTypes('Unknown(64)'), { ...same, madeBy: '1.12.0+ent' });
    assert.deepEqual(edition, ['consul.enterprise']);
  });

  it('claim nothing about tokens or the CA of a snapshot that is not understood', () => {
    const target = { status: healthy, token: manager, ca, live: {} };
    assert.deepEqual(
      restorePlanItems(unread, target, { madeBy: '1.8.7' }).map(({ code }) => code),
      ['consul.health', 'consul.version', 'consul.notUnderstood', 'consul.tokensReturn'],
    );
  });
});

describe('the Consul part of a restore plan', () => {
  type Given = [SnapshotReport, ConsulStatus, TokenAccess, MeshCa | undefined];
  const linesOf = (...[content, status, token, shown]: Given) =>
    restorePlanItems(content, { status, token, ca: shown, live: {} });
  const rows: [string, Given, Record<string, string>][] = [
    [
      'back to the same cluster',
      [report(), healthy, manager, ca],
      {
        'consul.health': 'info',
        'consul.version': 'info',
        'consul.tokensStay': 'info',
        'consul.ca': 'info',
      },
    ],
    [
      'no leader',
      [report(), { ...healthy, health: 'noLeader' }, manager, ca],
      { 'consul.health': 'blocker' },
    ],
    [
      'degraded',
      [
        report(),
        { ...healthy, health: 'degraded', reason: 'Not healthy: s2 (failed).' },
        manager,
        ca,
      ],
      { 'consul.health': 'warning' },
    ],
    [
      'health not seen',
      [report(), { ...healthy, healthView: 'denied' }, manager, ca],
      { 'consul.health': 'warning' },
    ],
    [
      'record types of a newer Consul',
      [withTypes('KVS', 'SystemMetadata', 'Peering'), healthy, manager, ca],
      { 'consul.unknownTypes': 'blocker' },
    ],
    [
      'record types nobody knows',
      [withTypes('KVS', 'Unknown(60)'), healthy, manager, ca],
      { 'consul.unknownTypes': 'blocker' },
    ],
    [
      'records of Enterprise',
      [withTypes('KVS', 'Unknown(64)'), healthy, manager, ca],
      { 'consul.enterprise': 'blocker' },
    ],
    [
      'records of Enterprise, back to Enterprise',
      [withTypes('KVS', 'Unknown(64)'), { ...healthy, version: '1.16.4+ent' }, manager, ca],
      { 'consul.version': 'info' },
    ],
    [
      'version not seen',
      [report(), (({ version: _, ...rest }) => rest)(healthy), manager, ca],
      { 'consul.version': 'warning' },
    ],
    [
      'another datacenter',
      [withFacts({ datacenter: 'dc2' }), healthy, manager, ca],
      { 'consul.datacenter': 'warning' },
    ],
    [
      'another number of servers',
      [report({ servers: [] }), healthy, manager, ca],
      { 'consul.health': 'info' },
    ],
    [
      'a token that is not in the backup',
      [report(), healthy, { ...manager, accessor: 'newer' }, ca],
      { 'consul.tokensReturn': 'warning' },
    ],
    [
      'a token whose accessor is not known',
      [report(), healthy, { ...manager, accessor: undefined }, ca],
      { 'consul.tokensReturn': 'warning' },
    ],
    [
      'tokens, and a cluster without ACLs',
      [report(), healthy, { ...manager, aclEnabled: false }, ca],
      { 'consul.tokensAsleep': 'warning' },
    ],
    [
      'tokens, and another cluster without ACLs',
      [report(), { ...healthy, serverIds: ['2'] }, { ...manager, aclEnabled: false }, ca],
      { 'consul.tokensAsleep': 'blocker' },
    ],
    [
      'the CA of another cluster',
      [withFacts({ caClusterId: 'cluster-b' }), healthy, manager, ca],
      { 'consul.ca': 'warning' },
    ],
    [
      'an older root of the same CA',
      [withFacts({ caActiveRoot: 'cc:dd' }), healthy, manager, ca],
      { 'consul.ca': 'warning' },
    ],
    [
      'a CA, and a cluster that shows none',
      [report(), healthy, manager, undefined],
      { 'consul.ca': 'info' },
    ],
  ];
  for (const [title, given, expected] of rows) {
    it(title, () => {
      const items = linesOf(...given);
      const severities = new Map<string, string>(items.map((i) => [i.code, i.severity]));
      for (const [code, severity] of Object.entries(expected)) {
        assert.equal(severities.get(code), severity, code);
      }
      for (const { title: line } of items) assert.ok(line.length > 10 && !line.endsWith('.'), line);
    });
  }

  it('names the types that stop a restore', () => {
    const [, item] = linesOf(withTypes('KVS', 'SystemMetadata'), healthy, manager, ca);
    assert.match(item?.detail ?? '', /SystemMetadata/);
    assert.doesNotMatch(item?.detail ?? '', /KVS/);
  });
});

describe('comparing a restored cluster with the snapshot', () => {
  const find = (name: string, counts: Parameters<typeof compareCounts>[1]) =>
    compareCounts(report(), counts).find((check) => check.name === name);

  it('reports the counts that were found', () => {
    assert.deepEqual(find('KVS', { KVS: { count: 5, index: 90 } }), {
      name: 'KVS',
      expected: 5,
      found: 5,
    });
    assert.equal(find('KVS', { KVS: { count: 4, index: 100 } })?.found, 4);
    assert.equal(find('KVS', { KVS: { count: 4, index: undefined } })?.found, 4);
  });

  it('ignores a difference caused by writes after the restore', () => {
    assert.equal(find('KVS', { KVS: { count: 6, index: 101 } })?.found, undefined);
    assert.equal(find('KVS', { KVS: { count: 5, index: 101 } })?.found, 5);
  });

  it('reports no result for what cannot be counted', () => {
    assert.deepEqual(find('KVS', {}), { name: 'KVS', expected: 5, found: undefined });
    assert.equal(find('PreparedQuery', {}), undefined);
  });

  it('reports records that the snapshot does not have', () => {
    assert.equal(find('PreparedQuery', { PreparedQuery: { count: 1, index: 50 } })?.expected, 0);
  });
});
