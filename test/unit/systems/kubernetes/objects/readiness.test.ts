import assert from 'node:assert/strict';
import { readinessOf } from '../../../../../src/systems/kubernetes/objects/readiness';
import type { JsonObject } from '../../../../../src/systems/shared/jsonValues';

const one = { replicas: 1, readyReplicas: 1, updatedReplicas: 1, observedGeneration: 1 };
const condition = (type: string, status = 'True') => ({
  status: { conditions: [{ type, status }] },
});
const crashing = [{ state: { waiting: { reason: 'CrashLoopBackOff' } } }];
const outdated = { status: { ...one, updatedReplicas: 0 } };

const cases: [resource: string, title: string, JsonObject, isReady: boolean, text: string][] = [
  ['deployments.apps', 'rolled out', { status: one }, true, '1 of 1 ready'],
  ['deployments.apps', 'new', {}, false, '0 of 1 ready'],
  ['deployments.apps', 'scaled down', { spec: { replicas: 0 } }, true, '0 of 0 ready'],
  [
    'deployments.apps',
    'with an old pod',
    { status: { ...one, replicas: 2 } },
    false,
    '1 of 1 ready, updating',
  ],
  [
    'deployments.apps',
    'with an old status',
    { metadata: { generation: 2 }, status: one },
    false,
    '1 of 1 ready, updating',
  ],
  ['statefulsets.apps', 'outdated', outdated, false, '1 of 1 ready, updating'],
  [
    'statefulsets.apps',
    'updated by hand',
    { ...outdated, spec: { updateStrategy: { type: 'OnDelete' } } },
    true,
    '1 of 1 ready',
  ],
  ['daemonsets.apps', 'starting', { status: { desiredNumberScheduled: 2 } }, false, '0 of 2 ready'],
  ['jobs.batch', 'failed', condition('Failed'), false, 'failed'],
  ['jobs.batch', 'complete', condition('Complete'), true, 'completed'],
  ['pods', 'crashing', { status: { containerStatuses: crashing } }, false, 'CrashLoopBackOff'],
  ['persistentvolumeclaims', 'bound', { status: { phase: 'Bound' } }, true, 'bound'],
  ['nodes', 'lost', condition('Ready', 'Unknown'), false, 'not ready'],
];

describe('The readiness of Kubernetes objects', () => {
  for (const [resource, title, object, isReady, text] of cases) {
    it(`${resource}, ${title}`, () => {
      assert.deepEqual(readinessOf({ resource }, object), { isReady, text });
    });
  }

  it('is undefined for other resources', () => {
    assert.equal(readinessOf({ resource: 'secrets' }, condition('Ready')), undefined);
  });
});
