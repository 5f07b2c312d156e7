import { join } from 'node:path';
import { kubernetes } from '../../../../src/systems/kubernetes/definition';
import { runInNode } from '../../../programs/docker/labNode';
import { startKubernetes } from '../../../programs/kubernetes/cluster';
import { IMAGE } from '../../../programs/kubernetes/kubelet';
import { waitFor } from '../../../programs/wait';
import { objectOf } from '../../../support/kubernetes/archives';
import {
  APPLICATION_COMMAND,
  JOURNAL_FOLDER,
  mountDisk,
} from '../../../support/sequences/application';
import { PLACES } from '../../../support/sequences/files';
import { describeSequences } from '../../../support/sequences/realWorld';
import type { Removal } from '../../../support/sequences/world';
import { startApiRelay } from '../support/apiRelay';
import { addDisk, claimOf, importRestic } from '../support/disks';
import { ENCRYPTED, onlyNamespaces } from '../support/kubernetesSite';

const CORE = '/api/v1/namespaces/app';
const DEPLOYMENTS = '/apis/apps/v1/namespaces/app/deployments';
const PODS = `${CORE}/pods?labelSelector=app%3Dmain`;
const CLAIMS = `${CORE}/persistentvolumeclaims`;
const VOLUMES = '/api/v1/persistentvolumes';

const DEPLOYMENT = {
  metadata: { name: 'main' },
  spec: {
    selector: { matchLabels: { app: 'main' } },
    template: {
      metadata: { labels: { app: 'main' } },
      spec: {
        automountServiceAccountToken: false,
        volumes: [
          ...PLACES.map((name) => ({ name, persistentVolumeClaim: { claimName: name } })),
          { name: 'journal', hostPath: { path: JOURNAL_FOLDER } },
        ],
        containers: [
          {
            name: 'main',
            image: IMAGE,
            command: APPLICATION_COMMAND,
            volumeMounts: [...PLACES, 'journal'].map((name) => ({ name, mountPath: `/${name}` })),
            // The image's stop signal is SIGKILL.
            lifecycle: { preStop: { exec: { command: ['sh', '-c', 'kill 1; sleep 30'] } } },
          },
        ],
      },
    },
  },
};

interface Item {
  metadata: { name: string; generation?: number; deletionTimestamp?: string };
  spec: { replicas?: number };
  status: { observedGeneration?: number; phase?: string };
}

describeSequences('Kubernetes', async () => {
  const cluster = await startKubernetes({ parts: 'node' });
  const relay = await startApiRelay(cluster);
  const disk = join(cluster.folder, 'small');
  await mountDisk(cluster.node, disk);
  await importRestic(cluster);
  await cluster.create(objectOf('Namespace', 'app'));
  const list = async (path: string) => (await cluster.get<{ items: Item[] }>(path)).items;

  async function deleteAll(...paths: string[]): Promise<void> {
    for (const path of paths) {
      const isGone = async () => {
        await cluster.request('DELETE', path, {
          kind: 'DeleteOptions',
          apiVersion: 'v1',
          propagationPolicy: 'Background',
        });
        return (await list(path)).length === 0 || undefined;
      };
      await waitFor(`${path} to be deleted`, isGone, { timeoutMs: 180_000 });
    }
  }

  async function remove(removal: Removal): Promise<void> {
    await deleteAll(DEPLOYMENTS, '/apis/apps/v1/namespaces/app/replicasets', PODS);
    if (removal === 'nothing') return;
    await deleteAll('/apis/batch/v1/namespaces/app/jobs', `${CORE}/pods`, CLAIMS);
    if (removal === 'volumes') {
      // The disks are retained, and any new claim of their class gets them.
      for (const { metadata } of await list(VOLUMES))
        await cluster.request('PATCH', `${VOLUMES}/${metadata.name}`, { spec: { claimRef: null } });
      return;
    }
    await deleteAll(VOLUMES);
    for (const place of PLACES) {
      const path = join(disk, place);
      await runInNode(cluster.node, 'sh', '-ec', 'rm -rf "$0"; mkdir "$0"', path);
      await addDisk(cluster, place, { hostPath: { path } });
    }
  }

  return {
    definition: kubernetes,
    node: cluster.node,
    disks: [disk],
    selector: 'namespace/app',
    changingRequests: 30,
    folderOf: (place) => join(disk, place),
    idsOf: (place) => [`volume/app/${place}`],
    remove,
    async reset() {
      await remove('files');
      await deleteAll(
        `${CORE}/secrets`,
        `${CORE}/configmaps?fieldSelector=metadata.name!%3Dkube-root-ca.crt`,
      );
      return {
        kubeconfig: relay.kubeconfig,
        ...ENCRYPTED,
        ...onlyNamespaces('app'),
        incremental: true,
      };
    },
    async start() {
      // Each of them may exist.
      for (const place of PLACES)
        await cluster.request('POST', CLAIMS, claimOf('app', place, place));
      await cluster.request('POST', DEPLOYMENTS, DEPLOYMENT);
      await cluster.request('PATCH', `${DEPLOYMENTS}/main`, { spec: { replicas: 1 } });
    },
    async restartEngine() {
      await cluster.restartNodePrograms();
      // Containers outlive their runtime, but not a restart of the machine.
      await cluster.request('DELETE', PODS);
    },
    async isRunning() {
      const [deployment] = await list(DEPLOYMENTS);
      const replicas = deployment?.spec.replicas ?? 0;
      const pods = await list(PODS);
      const isSettled =
        deployment?.metadata.generation === deployment?.status.observedGeneration &&
        pods.length === replicas &&
        pods.every(
          ({ metadata, status }) => !metadata.deletionTimestamp && status.phase === 'Running',
        );
      return isSettled ? replicas > 0 : undefined;
    },
    onRequest(listener) {
      relay.before = ({ pathname }, { req }) => listener(`${req.method ?? ''} ${pathname}`);
    },
    async stop() {
      relay.close();
      await cluster.stop();
    },
  };
});
