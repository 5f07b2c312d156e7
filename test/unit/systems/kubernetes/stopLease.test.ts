import assert from 'node:assert/strict';
import { mock } from 'node:test';
import type { PlaceUser } from '../../../../src/core/model/restoreRecord';
import type { Cluster, Located } from '../../../../src/systems/kubernetes/cluster/cluster';
import { renewStop, start, stop } from '../../../../src/systems/kubernetes/data/site/holding';
import { LEASE_MINUTES, leaseOf } from '../../../../src/systems/kubernetes/data/site/stopLease';
import { isHeld } from '../../../../src/systems/kubernetes/objects/marks';
import type { KubernetesObject } from '../../../../src/systems/kubernetes/objects/object';
import { pathOf } from '../../../../src/systems/kubernetes/objects/paths';

describe('Kubernetes: the deadline of a stop', () => {
  const ref = { resource: 'deployments.apps', namespace: 'shop', name: 'web' };
  const user = { id: pathOf(ref) } as PlaceUser;
  const workload = { ref } as Located;
  let live: KubernetesObject;
  const mockCluster = {
    get: () => Promise.resolve(live),
    patch: (_: Located, patch: object) => Promise.resolve((live = { ...live, ...patch })),
  } as unknown as Cluster;

  beforeEach(async () => {
    live = {
      apiVersion: 'apps/v1',
      kind: 'Deployment',
      metadata: { name: 'web' },
      spec: { replicas: 2 },
    };
    await stop(mockCluster, user, 'first');
  });
  afterEach(() => mock.restoreAll());

  it('passes unless its own backup renews it', async () => {
    const later = Date.now() + (LEASE_MINUTES + 1) * 60_000;
    mock.method(Date, 'now', () => later);
    await renewStop(mockCluster, workload, 'other');
    assert.deepEqual(leaseOf(live), { stopId: 'first', isOverdue: true });
    await renewStop(mockCluster, workload, 'first');
    assert.deepEqual(leaseOf(live), { stopId: 'first', isOverdue: false });
  });

  it('is removed by a restore, whose hold the backup then keeps', async () => {
    await stop(mockCluster, user);
    await renewStop(mockCluster, workload, 'first');
    assert.equal(await start(mockCluster, workload, undefined, 'first'), false);
    assert.deepEqual([isHeld(live), leaseOf(live)], [true, undefined]);
  });
});
