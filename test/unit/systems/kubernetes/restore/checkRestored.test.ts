import assert from 'node:assert/strict';
import { compareRestored } from '../../../../../src/systems/kubernetes/restore/checkRestored';
import { workloadCause } from '../../../../../src/systems/kubernetes/restore/notReady';

describe('The check after a Kubernetes restore', () => {
  const secret = (data: Record<string, string>) => ({
    apiVersion: 'v1',
    kind: 'Secret',
    metadata: { name: 'login' },
    data,
  });
  const step = {
    ref: { resource: 'secrets', namespace: 'shop', name: 'login' },
    wanted: secret({ password: 'b2xk' }),
  };

  it('fails for an object that is gone', () => {
    assert.equal(compareRestored(step, undefined)?.result, 'failed');
  });

  it('names a changed value without showing a secret, and ignores additions', () => {
    const { warning = '' } = compareRestored(step, secret({ password: 'bmV3' })) ?? {};
    assert.match(warning, /data\.password/);
    assert.doesNotMatch(warning, /b2xk|bmV3/);
    assert.equal(compareRestored(step, secret({ password: 'b2xk', token: 'bmV3' })), undefined);
  });

  it('names the pod that is not ready, and waits only if that can help', () => {
    const pod = (app: string, reason: string) => ({
      apiVersion: 'v1',
      kind: 'Pod',
      metadata: { name: `${app}-1`, labels: { app } },
      status: { containerStatuses: [{ state: { waiting: { reason } } }] },
    });
    const pods = [pod('db', 'ContainerCreating'), pod('web', 'ImagePullBackOff')];
    const causeOf = (app: string) =>
      workloadCause(
        {
          apiVersion: 'apps/v1',
          kind: 'Deployment',
          metadata: { name: app },
          spec: { template: { metadata: { labels: { app } } } },
        },
        pods,
      );
    assert.deepEqual(causeOf('web'), { text: 'pod web-1: ImagePullBackOff', mayPass: false });
    assert.equal(causeOf('db').mayPass, true);
  });
});
