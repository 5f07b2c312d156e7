import { chmod, mkdir } from 'node:fs/promises';
import { join } from 'node:path';
import { RESTIC_IMAGE } from '../../../../src/core/incremental/settings';
import type { RunningKubernetes } from '../../../programs/kubernetes/cluster';
import { IMAGE, importImage } from '../../../programs/kubernetes/kubelet';
import { run } from '../../../programs/processes';
import { resticImageFiles } from '../../../programs/storage/restic';

const imports = new WeakMap<RunningKubernetes, Promise<void>>();

export async function importRestic(cluster: RunningKubernetes): Promise<void> {
  const files = await resticImageFiles();
  if (!imports.has(cluster)) imports.set(cluster, importImage(cluster, RESTIC_IMAGE, files));
  await imports.get(cluster);
}

/**
 * Adds a storage class with one empty volume, in place of a provisioner. It is bound when a pod needs it.
 *
 * @returns the volume's folder
 */
export async function addDisk(
  cluster: RunningKubernetes,
  storageClass: string,
  spec: object = {},
): Promise<string> {
  const name = `${storageClass}-${crypto.randomUUID().slice(0, 8)}`;
  const path = join(cluster.folder, 'disks', name);
  await mkdir(path, { recursive: true });
  await chmod(path, 0o777);
  // It may exist.
  await cluster.request('POST', '/apis/storage.k8s.io/v1/storageclasses', {
    metadata: { name: storageClass },
    provisioner: 'kubernetes.io/no-provisioner',
    volumeBindingMode: 'WaitForFirstConsumer',
  });
  await cluster.create({
    apiVersion: 'v1',
    kind: 'PersistentVolume',
    metadata: { name, annotations: { 'pv.kubernetes.io/provisioned-by': 'example.com/disks' } },
    spec: {
      storageClassName: storageClass,
      capacity: { storage: '2Gi' },
      accessModes: ['ReadWriteOnce'],
      hostPath: { path },
      ...spec,
    },
  });
  return path;
}

export const claimOf = (
  namespace: string,
  name: string,
  storageClassName: string,
  spec: object = {},
) => ({
  apiVersion: 'v1',
  kind: 'PersistentVolumeClaim',
  metadata: { name, namespace },
  spec: {
    storageClassName,
    accessModes: ['ReadWriteOnce'],
    resources: { requests: { storage: '1Gi' } },
    ...spec,
  },
});

/** A Deployment with the claim of its own name in /files. Its log lists the files that were there when it started. */
export const userOf = (namespace: string, name: string, annotations: object = {}) => ({
  apiVersion: 'apps/v1',
  kind: 'Deployment',
  metadata: { name, namespace },
  spec: {
    selector: { matchLabels: { app: name } },
    template: {
      metadata: { labels: { app: name }, annotations },
      spec: {
        terminationGracePeriodSeconds: 1,
        volumes: [{ name: 'files', persistentVolumeClaim: { claimName: name } }],
        containers: [
          {
            name: 'main',
            image: IMAGE,
            command: ['sh', '-c', 'ls /files; trap exit TERM; sleep 9999 & wait'],
            volumeMounts: [{ name: 'files', mountPath: '/files' }],
          },
        ],
      },
    },
  },
});

/** Writes the file `last` when it is stopped. Because of its password, a plan compares its generation. */
export function lastWriterOf(namespace: string, name: string) {
  const workload = userOf(namespace, name);
  const { spec } = workload.spec.template;
  spec.terminationGracePeriodSeconds = 30;
  spec.containers = spec.containers.map((container) => ({
    ...container,
    // The usual image is stopped with SIGKILL.
    image: RESTIC_IMAGE,
    env: [{ name: 'PASSWORD', value: 'made up' }],
    command: ['sh', '-c', 'trap "echo order > /files/last; exit" TERM; sleep 9999 & wait'],
  }));
  return workload;
}

export function untilReady(
  cluster: RunningKubernetes,
  namespace: string,
  workload: string,
): Promise<string> {
  return cluster.kubectl(['rollout', 'status', '--timeout=5m', '-n', namespace, workload]);
}

export const inFolder = (cwd: string, script: string) => run('bash', ['-ec', script], { cwd });

export const UNUSUAL_FILES = String.raw`
mkdir -p 'sub/[a]*' empty; echo first > plain; echo in > 'sub/[a]*/one'; echo other > sub/ab
printf x > $'line\nbreak'; printf y > $'\xff\xfe'; ln plain hard; ln -s /nowhere soft; mkfifo pipe; truncate -s 20M sparse
echo private > private; chown 1234:99 private .; chmod 4700 private; chmod 2750 .; touch -d '1999-01-01 01:02:03.456' private`;

/** The names, owners, modes, times and contents of all files. */
export function filesIn(folder: string): Promise<string> {
  return inFolder(
    folder,
    String.raw`{ find . -printf '%p %y %U:%G %m %n %l %T@\n'; find . -type f -exec cksum {} +; } | LC_ALL=C sort | cat -v`,
  );
}
