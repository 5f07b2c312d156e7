import assert from 'node:assert/strict';
import type { KubernetesObject } from '../../../../src/systems/kubernetes/objects/object';
import { serviceRangesFor } from '../../../../src/systems/kubernetes/rehearsal/needs';
import { problemOf } from '../../../../src/systems/kubernetes/rehearsal/result';
import type { Step } from '../../../../src/systems/kubernetes/restore/step';
import type { JsonObject } from '../../../../src/systems/shared/jsonValues';

function stepOf(id: string, fields: JsonObject): Step {
  const object: KubernetesObject = { metadata: { name: 'one' }, ...fields };
  const resource = { id, apiVersion: 'example.com/v1', kind: 'Thing', namespaced: false };
  const ref = { resource: id, name: 'one' };
  return {
    id,
    ref,
    resource,
    object,
    wanted: object,
    action: 'create',
    owners: new Map(),
    needs: [],
    notes: [],
  };
}

describe('A Kubernetes rehearsal', () => {
  const status = { id: 7 };
  const step = {
    ...stepOf('things.example.com', { spec: { size: 1, parts: [{ name: 'a' }] }, status }),
    status,
  };
  const problemWith = (fields: JsonObject) => problemOf(step, { ...step.object, ...fields });

  it('accepts fields that the server has added', () => {
    assert.equal(
      problemWith({ spec: { size: 1, mode: 'new', parts: [{ name: 'a', weight: 1 }] } }),
      undefined,
    );
  });

  it('notices a lost object, field, item or status', () => {
    assert.equal(problemOf(step, undefined), 'it is missing');
    assert.match(problemWith({ spec: { parts: [{ name: 'a' }] } }) ?? '', /spec\.size/);
    assert.match(problemWith({ spec: { size: 1, parts: [] } }) ?? '', /spec\.parts/);
    assert.equal(problemWith({ status: {} }), 'its status differs');
  });

  it('takes only addresses from the backup for the service ranges', () => {
    const clusterIPs = ['fd12::7', '172.20.0.7', 'None', '--flag'];
    assert.deepEqual(serviceRangesFor([stepOf('services', { spec: { clusterIPs } })]), [
      'fd12::7/108',
      '172.20.0.7/12',
    ]);
  });
});
