import assert from 'node:assert/strict';
import { backupsOf } from '../../../../src/core/backups/backup';
import { planPause } from '../../../../src/core/protection/allowPause';
import { systemById } from '../../../../src/systems/registry';
import { made } from '../backups/files';

const lacking = [
  { id: 'volume/shop/mysql', cause: 'dumpOnly', needsPause: true },
  { id: 'volume/shop/etcd', cause: 'rewritten', needsPause: true },
  { id: 'volume/lab/etcd', cause: 'rewritten', needsPause: true },
];

function allow(system: string, connection: Record<string, unknown>) {
  const backups = backupsOf([made(1, { inventory: { stored: {}, lacking } })]);
  const plan = planPause(
    { name: 'prod', connection },
    systemById(system) ?? assert.fail(),
    backups,
  );
  const text = plan.apply(JSON.stringify({ clusters: { prod: connection } }, null, 2));
  const { clusters } = JSON.parse(text) as { clusters: { prod: Record<string, unknown> } };
  return { ...plan, entry: clusters.prod };
}

describe('Allowing the short pause', () => {
  it('turns databases on, and keeps their settings', () => {
    const databases = { db: { filesOnly: true } };
    assert.deepEqual(allow('docker', {}).entry, { databases: true, pause: true });
    assert.deepEqual(allow('swarm', { databases }).entry, { databases, pause: true });
  });

  it('stops the workloads of unknown stores on Kubernetes, and says so', () => {
    const { entry, effects } = allow('kubernetes', {});
    assert.deepEqual(entry['claims'], { stop: ['shop/etcd', 'lab/etcd'] });
    assert.match(effects.join(), /shop\/etcd and lab\/etcd stop briefly/);
    assert.equal(allow('kubernetes', entry).isNeeded, false);
  });

  it('adds no claim that a pattern already stops', () => {
    const { entry } = allow('kubernetes', { claims: { stop: ['lab/*'] } });
    assert.deepEqual(entry['claims'], { stop: ['lab/*', 'shop/etcd'] });
  });
});
