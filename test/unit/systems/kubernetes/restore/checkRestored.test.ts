import assert from 'node:assert/strict';
import { compareRestored } from '../../../../../src/systems/kubernetes/restore/check/checkRestored';
import { restartCause, workloadCause } from '../../../../../src/systems/kubernetes/cluster/causes';
import type { Located } from '../../../../../src/systems/kubernetes/cluster/cluster';
import type { KubernetesObject } from '../../../../../src/systems/kubernetes/objects/object';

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

  it('finds an object that is gone', () => {
    assert.match(compareRestored(step, undefined)?.difference ?? '', /deleted since/);
  });

  it('does not count what another program has written since', () => {
    const written: Located['written'] = [step.wanted, secret({ password: 'bmV3' })];
    const restored = { ...step, written };
    const { difference, warning } = compareRestored(restored, secret({ password: 'bmV3' })) ?? {};
    assert.equal(difference, undefined);
    assert.match(warning ?? '', /A program has changed it since/);
  });

  it('names a changed value without showing a secret, and ignores additions', () => {
    const { difference = '' } = compareRestored(step, secret({ password: 'bmV3' })) ?? {};
    assert.match(difference, /data\.password/);
    assert.doesNotMatch(difference, /b2xk|bmV3/);
    assert.equal(compareRestored(step, secret({ password: 'b2xk', token: 'bmV3' })), undefined);
  });

  const pod = (status: object, name = 'web-1') => ({
    kind: 'Pod',
    metadata: { name, uid: name, labels: { app: 'web' } },
    status: { phase: 'Pending', ...status },
  });
  const waiting = (reason: string, name?: string) =>
    pod({ containerStatuses: [{ state: { waiting: { reason } } }] }, name);
  const event = (name: string, reason: string, message = '') => ({
    metadata: { name: reason },
    involvedObject: { name, uid: name },
    reason,
    message,
  });
  const causeWith = (pods: KubernetesObject[], ...events: KubernetesObject[]) =>
    workloadCause(
      {
        kind: 'StatefulSet',
        metadata: { name: 'web', uid: 'web' },
        spec: { template: { metadata: { labels: { app: 'web' } } } },
      },
      { pods, events: () => Promise.resolve(events) },
    );

  it('names the pod that fails, and waits as long as another one is starting', async () => {
    const failing = waiting('ImagePullBackOff', 'web-2');
    const text = 'pod web-2: ImagePullBackOff';
    assert.deepEqual(await causeWith([failing]), { text, seconds: 20 });
    assert.deepEqual(await causeWith([waiting('ContainerCreating'), failing]), {
      text,
      seconds: Infinity,
    });
  });

  it('waits for a pod without a node only if a node is being made', async () => {
    const pods = [
      pod({ conditions: [{ type: 'PodScheduled', status: 'False', message: 'full' }] }),
    ];
    assert.equal((await causeWith(pods)).seconds, 20);
    assert.equal((await causeWith(pods, event('web-1', 'Nominated'))).seconds, Infinity);
  });

  it('does not take a pod for running in the seconds after a crash', () => {
    const state = { running: { startedAt: '2026-01-02T03:04:00Z' } };
    const lastState = { terminated: { exitCode: 1 } };
    const crashed = pod({ containerStatuses: [{ name: 'main', state, lastState }] });
    const around = { pods: [], events: () => Promise.resolve([]) };
    const textAfter = (seconds: string) =>
      restartCause(crashed, around, new Date(`2026-01-02T03:04:${seconds}Z`))?.text;
    assert.equal(textAfter('05'), 'pod web-1: main exited with 1');
    assert.equal(textAfter('15'), undefined);
  });

  it('takes the reason from an event if no status has it', async () => {
    assert.deepEqual(await causeWith([], event('web', 'FailedCreate', 'forbidden')), {
      text: 'forbidden',
      seconds: 20,
      createsNoPods: true,
    });
    const mount = event('web-1', 'FailedMount', 'secret "tls" not found');
    assert.deepEqual(await causeWith([waiting('ContainerCreating')], mount), {
      text: 'pod web-1: secret "tls" not found',
      seconds: 20,
    });
  });
});
