import assert from 'node:assert/strict';
import {
  restorePlanItems,
  type TargetState,
} from '../../../../../src/systems/consul/restore/restorePlan';
import type { SnapshotReport } from '../../../../../src/core/ports';

const target: TargetState = {
  status: {
    version: '1.8.7',
    health: 'healthy',
    servers: [{ name: 's1', leader: true, voter: true, healthy: true }],
    warnings: [],
    healthView: 'seen',
    serverIds: ['id-1'],
  },
  token: { accessor: undefined, refused: false, aclEnabled: false, seesAll: true },
  ca: undefined,
  live: {},
};
const content = (facts: SnapshotReport['facts'], server = 'id-1'): SnapshotReport => ({
  format: 'consul',
  identity: {},
  servers: [{ id: server, address: '10.0.0.1:8300', voter: true }],
  stats: [],
  totalSize: 0,
  counts: {},
  facts,
  contentBytes: 0,
});
const line = (
  code: string,
  facts: SnapshotReport['facts'],
  live: TargetState['live'],
  server?: string,
) =>
  restorePlanItems(content(facts, server), { ...target, live }).find((item) => item.code === code);

describe('the plan’s comparison of a snapshot with the cluster', () => {
  it('warns about a backup that shares no server with the cluster', () => {
    assert.equal(line('consul.otherServers', {}, {}), undefined);
    const item = line('consul.otherServers', {}, {}, 'id-9');
    assert.equal(item?.severity, 'warning');
    assert.match(item.title, /another cluster.* or .*before .*rebuilt/);
  });

  it('warns about a node that has another ID in the backup', () => {
    const facts = { nodeIds: ['old server 0', 'same n1', 'gone n2'] };
    const nodes = new Map([
      ['server 0', 'new'],
      ['n1', 'same'],
      ['by-hand', ''],
    ]);
    const item = line('consul.nodeNames', facts, { nodes });
    assert.equal(item?.severity, 'warning');
    assert.match(
      item.detail ?? '',
      /^server 0 \(old in the backup, new now\)\. .*"Node":"server 0"/,
    );
    assert.equal(line('consul.nodeNames', { nodeIds: ['same n1'] }, { nodes }), undefined);
    assert.equal(line('consul.nodeNames', facts, {}), undefined);
  });

  it('names services that no agent has any more', () => {
    const facts = { agentServices: ['web', 'webshop'] };
    const item = line('consul.servicesLeave', facts, { services: new Set(['web']) });
    assert.match(item?.detail ?? '', /^webshop\. /);
    assert.equal(line('consul.servicesLeave', facts, {}), undefined);
  });

  it('warns about login methods that are missing in the snapshot', () => {
    const item = line('consul.loginMethods', { missingAuthMethods: ['two'] }, {});
    assert.equal(item?.severity, 'warning');
  });
});
