import assert from 'node:assert/strict';
import { interruptionOf } from '../../../../../src/systems/kubernetes/undo/interruption';

describe('The undo of a Deployment', () => {
  it('restarts its pods only for another template, and stops them without replicas', () => {
    const id = 'namespace/shop/deployments.apps/web';
    const ref = { namespace: 'shop', resource: 'deployments.apps', name: 'web' };
    const version = (image: string, replicas: number, paused = false) => ({
      apiVersion: 'apps/v1',
      kind: 'Deployment',
      metadata: { name: 'web', namespace: 'shop' },
      spec: { replicas, paused, template: { spec: { containers: [{ name: 'web', image }] } } },
    });
    const to = (wanted: ReturnType<typeof version>) =>
      interruptionOf({ id, ref, live: version('web:2', 1), wanted });
    assert.deepEqual(to(version('web:1', 1)), { restarts: [id] });
    assert.deepEqual(to(version('web:1', 0)), { stops: [id] });
    assert.deepEqual(to(version('web:1', 1, true)), {});
    assert.deepEqual(to(version('web:2', 3)), {});
  });
});
