import { listAt, textAt } from '../../../../src/systems/shared/jsonValues';
import type { RunningKubernetes } from '../../../programs/kubernetes/cluster';
import { objectOf } from '../../../support/kubernetes/archives';
import { shopObjects } from '../../../support/kubernetes/shopObjects';
import { CRDS, crdOf } from './customResources';
import { waitForObject } from './restoring';

const containers = [{ name: 'main', image: 'main', securityContext: { privileged: true } }];
const job = { template: { spec: { containers, restartPolicy: 'Never' } } };
const ports = [{ port: 80 }];

export function untilBound(cluster: RunningKubernetes) {
  const claim = '/api/v1/namespaces/shop/persistentvolumeclaims/data';
  return waitForObject(cluster, claim, (one) => textAt(one, 'status', 'phase') === 'Bound');
}

/** Fills a cluster of its own with objects that a naive restore loses, runs or can't create. */
export async function createAwkwardObjects(
  cluster: RunningKubernetes,
  volumeFolder: string,
): Promise<void> {
  await cluster.create(
    ...shopObjects('shop'),
    ...shopObjects('other'),
    crdOf('Database', 'example.com'),
  );
  const [owner] = await cluster.create(
    objectOf('example.com/v1/Database', 'shop/orders', { spec: { size: 1 }, status: { id: 7 } }),
  );
  const ownerReferences = [
    {
      apiVersion: 'example.com/v1',
      kind: 'Database',
      name: 'orders',
      uid: owner?.metadata.uid,
      controller: true,
    },
  ];
  const size = { storage: '1Mi' };
  const accessModes = ['ReadWriteOnce'];
  await cluster.create(
    objectOf('Secret', 'shop/owned', {
      metadata: { ownerReferences },
      data: { key: btoa('generated') },
    }),
    objectOf('Secret', 'shop/token', {
      metadata: { annotations: { 'kubernetes.io/service-account.name': 'default' } },
      type: 'kubernetes.io/service-account-token',
    }),
    objectOf('PersistentVolume', 'disk', {
      spec: {
        accessModes,
        capacity: size,
        hostPath: { path: volumeFolder },
        persistentVolumeReclaimPolicy: 'Delete',
      },
    }),
    objectOf('PersistentVolumeClaim', 'shop/data', {
      spec: { accessModes, resources: { requests: size } },
    }),
    objectOf('Service', 'shop/web', {
      spec: { type: 'NodePort', ports, selector: { app: 'web' } },
    }),
    objectOf('Service', 'shop/headless', { spec: { clusterIP: 'None', ports } }),
    objectOf('scheduling.k8s.io/v1/PriorityClass', 'urgent', { value: 5 }),
    objectOf('batch/v1/Job', 'shop/migrate', { spec: job }),
    objectOf('batch/v1/CronJob', 'shop/report', {
      spec: { schedule: '0 0 29 2 *', jobTemplate: { spec: job } },
    }),
    objectOf('ConfigMap', 'shop/deleted', { metadata: { finalizers: ['example.com/wait'] } }),
  );
  await cluster.request('DELETE', '/api/v1/namespaces/shop/configmaps/deleted');
  await untilBound(cluster);
  await cluster.create(
    objectOf('Pod', 'shop/bare', { spec: { containers, priorityClassName: 'urgent' } }),
  );
}

/** Adds an admission webhook, a conversion webhook and an APIService, none of which responds. */
export async function createDeadExtensions(cluster: RunningKubernetes): Promise<void> {
  const service = { namespace: 'shop', name: 'gone' };
  await cluster.create(
    crdOf('Cache', 'example.org', ['v1', 'v1beta1']),
    objectOf('example.org/v1/Cache', 'other/pages'),
  );
  const webhook = { clientConfig: { service }, conversionReviewVersions: ['v1'] };
  // The object can still be read as v1, but must be converted when it is written.
  const versions = listAt(crdOf('Cache', 'example.org', ['v1beta1', 'v1']), 'spec', 'versions');
  await cluster.request('PATCH', `${CRDS}/caches.example.org`, {
    spec: { versions, conversion: { strategy: 'Webhook', webhook } },
  });
  const rules = [
    {
      apiGroups: ['', 'apps'],
      apiVersions: ['*'],
      operations: ['*'],
      resources: ['secrets', 'deployments'],
    },
  ];
  await cluster.create(
    objectOf('apiregistration.k8s.io/v1/APIService', 'v1.dead.example.com', {
      spec: {
        group: 'dead.example.com',
        version: 'v1',
        service,
        groupPriorityMinimum: 1,
        versionPriority: 1,
      },
    }),
    objectOf('admissionregistration.k8s.io/v1/ValidatingWebhookConfiguration', 'dead', {
      webhooks: [
        {
          name: 'dead.example.com',
          clientConfig: { service },
          rules,
          sideEffects: 'None',
          admissionReviewVersions: ['v1'],
        },
      ],
    }),
  );
}
