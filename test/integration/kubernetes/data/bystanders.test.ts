import { writeFile } from 'node:fs/promises';
import { basename, join } from 'node:path';
import { listAt, objectAt, textAt } from '../../../../src/systems/shared/jsonValues';
import { type RunningKubernetes, sharedKubernetes } from '../../../programs/kubernetes/cluster';
import { useQuickResticKeys } from '../../../programs/storage/restic';
import { recordFolder } from '../../../support/bystanders/files';
import { everyOperation } from '../../../support/bystanders/operations';
import { processPath } from '../../../support/bystanders/plans';
import { combineRecorders, type Recording, textWithout } from '../../../support/bystanders/watch';
import { addDisk, claimOf, importRestic, untilReady, userOf } from '../support/disks';
import { onlyNamespaces } from '../support/kubernetesSite';

/** The first is selected. */
const NAMESPACES = ['near', 'near-old'];
const RESOURCES = {
  configmaps: '/api/v1',
  secrets: '/api/v1',
  serviceaccounts: '/api/v1',
  persistentvolumeclaims: '/api/v1',
  'deployments.apps': '/apis/apps/v1',
  'jobs.batch': '/apis/batch/v1',
  'networkpolicies.networking.k8s.io': '/apis/networking.k8s.io/v1',
};

const describeObject = (object: unknown) =>
  textWithout(object, 'status', 'resourceVersion', 'generation', 'managedFields');

async function recordNamespace(cluster: RunningKubernetes, name: string): Promise<Recording> {
  const list = async (root: string, plural = '') =>
    listAt(await cluster.get(`${root}/namespaces/${name}/${plural}`), 'items');
  const recording: Recording = {};
  for (const [resource, root] of Object.entries(RESOURCES))
    for (const object of await list(root, resource.split('.')[0])) {
      const path = `namespace/${name}/${resource}/${textAt(object, 'metadata', 'name')}`;
      recording[path] = describeObject(object);
    }
  for (const pod of await list('/api/v1', 'pods')) {
    if (textAt(pod, 'metadata', 'deletionTimestamp') !== undefined) continue;
    const workload = `Deployment ${name}/${textAt(pod, 'metadata', 'labels', 'app')}`;
    const path = processPath(`${workload}/${textAt(pod, 'metadata', 'name')}`);
    recording[path] = JSON.stringify(objectAt(pod, 'metadata', 'labels'));
  }
  return recording;
}

/** Records a persistent volume, and its files below `path`. */
async function recordDisk(cluster: RunningKubernetes, path: string, folder: string) {
  const volume = await cluster.get(`/api/v1/persistentvolumes/${basename(folder)}`);
  return {
    [`cluster/persistentvolumes/${basename(folder)}`]: describeObject(volume),
    ...(await recordFolder(path, folder)),
  };
}

describe('A Kubernetes claim beside another namespace, a retained volume and a generated Secret', () => {
  useQuickResticKeys();
  everyOperation(
    async () => {
      const cluster = await sharedKubernetes();
      await importRestic(cluster);
      const retained = { persistentVolumeReclaimPolicy: 'Retain' };
      const disks = new Map([['retained', await addDisk(cluster, 'near-retained', retained)]]);
      for (const name of NAMESPACES) {
        disks.set(`volume/${name}/web`, await addDisk(cluster, name));
        const metadata = { name: 'web', namespace: name };
        await cluster.create(
          { apiVersion: 'v1', kind: 'Namespace', metadata: { name } },
          { apiVersion: 'v1', kind: 'ConfigMap', metadata },
          { apiVersion: 'v1', kind: 'Secret', metadata },
          claimOf(name, 'web', name),
          userOf(name, 'web'),
        );
      }
      for (const name of NAMESPACES) await untilReady(cluster, name, 'deploy/web');
      const { kubeconfig } = cluster;
      return {
        entry: {
          system: 'kubernetes',
          kubeconfig,
          ...onlyNamespaces(...NAMESPACES),
          incremental: true,
          encryption: { passphrase: { env: 'PASSPHRASE' } },
        },
        env: { PASSPHRASE: 'seven green herons cross the bay', PATH: process.env['PATH'] ?? '' },
        record: combineRecorders(
          ...NAMESPACES.map((name) => () => recordNamespace(cluster, name)),
          ...[...disks].map(
            ([path, folder]) =>
              () =>
                recordDisk(cluster, path, folder),
          ),
        ),
        async write(value) {
          for (const folder of disks.values()) await writeFile(join(folder, value), value);
          for (const name of NAMESPACES) {
            const root = `/api/v1/namespaces/${name}`;
            await cluster.request('PATCH', `${root}/configmaps/web`, { data: { value } });
            await cluster.request('PATCH', `${root}/secrets/web`, { stringData: { value } });
          }
        },
        stop: () => cluster.kubectl(['delete', 'ns', ...NAMESPACES, '--wait=false']),
      };
    },
    {
      selection: ['volume/near/web', 'namespace/near/configmaps/web'],
      undo: ['namespace/near-old/configmaps/web'],
    },
  );
});
