import assert from 'node:assert/strict';
import type { Cluster } from '../../../../src/systems/kubernetes/cluster/cluster';
import { findNotReady, type Watched } from '../../../../src/systems/kubernetes/cluster/notReady';
import { PODS } from '../../../../src/systems/kubernetes/objects/pods';
import type { RunContext } from '../../../../src/core/ports';

describe('A workload on a mock of Kubernetes', () => {
  it('does not count as running while its only pod is ready between two crashes', async () => {
    const now = new Date();
    const labels = { app: 'db' };
    const deployment = {
      metadata: { name: 'db', generation: 1 },
      spec: { replicas: 1, selector: { matchLabels: labels }, template: { metadata: { labels } } },
      status: {
        observedGeneration: 1,
        replicas: 1,
        readyReplicas: 1,
        updatedReplicas: 1,
        availableReplicas: 1,
      },
    };
    const container = {
      name: 'db',
      state: { running: { startedAt: now.toISOString() } },
      lastState: { terminated: { exitCode: 3 } },
    };
    const pod = { metadata: { name: 'db-1', labels }, status: { containerStatuses: [container] } };
    const mockCluster = {
      get: () => Promise.resolve(deployment),
      list: (resource: unknown) => Promise.resolve([resource === PODS ? pod : {}]),
    } as unknown as Cluster;
    const ref = { resource: 'deployments.apps', namespace: 'shop', name: 'db' };
    const watched = { ref, seconds: 0, enoughPods: 1 } as Watched;
    const context = { clock: { now: () => now } } as RunContext;
    const cause = (await findNotReady(mockCluster, [watched], context, true)).get(watched);
    assert.match(cause?.text ?? '', /just restarted.*exited with 3/);
    assert.equal(cause?.isTolerated, false);
  });

  it('is watched after its start unless each container has a delayed probe', async () => {
    const watch = (...containers: object[]) => {
      const deployment = {
        metadata: { name: 'db' },
        spec: { template: { spec: { containers } } },
        status: { readyReplicas: 1 },
      };
      const mockCluster = {
        get: () => Promise.resolve(deployment),
        list: () => Promise.resolve([{}]),
      } as unknown as Cluster;
      const ref = { resource: 'deployments.apps', namespace: 'shop', name: 'db' };
      const watched = { ref, seconds: 300, hasJustStarted: true } as Watched;
      const progress = () => assert.fail('It waits.');
      const context = { clock: { now: () => new Date() }, progress } as unknown as RunContext;
      return findNotReady(mockCluster, [watched], context, true);
    };
    const delayed = { readinessProbe: { initialDelaySeconds: 5 } };
    assert.equal((await watch(delayed)).size, 0);
    await assert.rejects(watch(delayed, {}), /It waits/);
    await assert.rejects(watch({ readinessProbe: {} }), /It waits/);
  });
});
