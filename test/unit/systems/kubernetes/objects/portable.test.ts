import assert from 'node:assert/strict';
import { portableOf } from '../../../../../src/systems/kubernetes/objects/portable';
import type { JsonObject } from '../../../../../src/systems/shared/jsonValues';

describe('The portable form of a Kubernetes object', () => {
  const labels = { 'batch.kubernetes.io/controller-uid': 'u' };
  const job = { selector: { matchLabels: labels }, template: { metadata: { labels } } };
  const unset = { metadata: { creationTimestamp: null } };
  const roles = 'clusterroles.rbac.authorization.k8s.io';
  const type = 'kubernetes.io/service-account-token';
  const cases: [what: string, resource: string, object: JsonObject, portable?: JsonObject][] = [
    [
      "lacks the server's fields",
      'pods',
      {
        metadata: { name: 'a', uid: 'u', resourceVersion: '1', generation: 1, managedFields: [] },
        status: {},
      },
      { metadata: { name: 'a' } },
    ],
    [
      'names owners without UIDs',
      'secrets',
      { metadata: { ownerReferences: [{ name: 'o', uid: 'u' }] } },
      { metadata: { ownerReferences: [{ name: 'o' }] } },
    ],
    [
      'names a claim without its UID',
      'persistentvolumes',
      { spec: { claimRef: { name: 'c', uid: 'u', resourceVersion: '1' } } },
      { spec: { claimRef: { name: 'c' } } },
    ],
    [
      'lacks the marks of binding',
      'persistentvolumeclaims',
      {
        metadata: {
          annotations: {
            team: 'a',
            'pv.kubernetes.io/bind-completed': 'yes',
            'volume.kubernetes.io/storage-provisioner': 'p',
          },
        },
      },
      { metadata: { annotations: { team: 'a' } } },
    ],
    ["lacks a Job's generated selector", 'jobs.batch', { spec: job }, {}],
    ["keeps a Job's manual selector", 'jobs.batch', { spec: { ...job, manualSelector: true } }],
    ['lacks aggregated rules', roles, { aggregationRule: {}, rules: [] }, { aggregationRule: {} }],
    ['keeps other rules', roles, { rules: [] }],
    ['lacks a generated token', 'secrets', { type, data: { token: 'eA==' } }, { type }],
    ['keeps other tokens', 'secrets', { data: { token: 'eA==' } }],
    [
      "lacks an older server's nulls in a CronJob",
      'cronjobs.batch',
      { spec: { jobTemplate: { ...unset, spec: { template: unset } } } },
      {},
    ],
    [
      "lacks the server's fields in claim templates",
      'statefulsets.apps',
      {
        spec: {
          volumeClaimTemplates: [{ ...unset, kind: 'PersistentVolumeClaim', spec: {}, status: {} }],
        },
      },
      { spec: { volumeClaimTemplates: [{ spec: {} }] } },
    ],
  ];
  for (const [what, resource, object, portable = object] of cases) {
    it(what, () => {
      const before = structuredClone(object);
      assert.deepEqual(portableOf({ resource, name: 'a' }, object), portable);
      assert.deepEqual(object, before);
    });
  }
});
