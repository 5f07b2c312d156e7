import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { mkdtemp, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { textAt } from '../../../../src/systems/shared/jsonValues';
import { removeFolder } from '../../../programs/folders';
import { type RunningKubernetes, sharedKubernetes } from '../../../programs/kubernetes/cluster';
import { waitFor } from '../../../programs/wait';
import { KubernetesSite } from '../support/kubernetesSite';
import {
  actionsOf,
  deleteAndWait,
  only,
  planRestore,
  restore,
  waitForObject,
} from '../support/restoring';

const namespace = 'volumes';
const POLICY = 'persistentVolumeReclaimPolicy';

describe('Restoring Kubernetes volumes', () => {
  let cluster: RunningKubernetes;
  let site: KubernetesSite;
  const folders: string[] = [];

  before(async () => {
    cluster = await sharedKubernetes();
    site = await KubernetesSite.make(cluster, {
      namespaces: { include: [namespace] },
      resources: { include: ['ns', 'pv', 'pvc'] },
    });
    await cluster.create({ apiVersion: 'v1', kind: 'Namespace', metadata: { name: namespace } });
  });
  after(() => Promise.all([site.remove(), ...folders.map((folder) => removeFolder(folder))]));

  const inPhase = (path: string, phase: string) =>
    waitForObject(cluster, path, (object) => textAt(object, 'status', 'phase') === phase);

  /** A bound volume with a file and the policy Delete, and a backup of it. */
  async function boundVolume(name: string) {
    // Kubernetes deletes the folder of a hostPath volume only below /tmp.
    const folder = await mkdtemp('/tmp/cluster-backup-volume-');
    folders.push(folder);
    const file = join(folder, 'orders');
    await writeFile(file, 'all orders');
    const common = { accessModes: ['ReadWriteOnce'], storageClassName: name };
    const size = { storage: '1Mi' };
    await cluster.create(
      {
        apiVersion: 'v1',
        kind: 'PersistentVolume',
        metadata: { name },
        spec: { ...common, capacity: size, hostPath: { path: folder }, [POLICY]: 'Delete' },
      },
      {
        apiVersion: 'v1',
        kind: 'PersistentVolumeClaim',
        metadata: { name, namespace },
        spec: { ...common, resources: { requests: size } },
      },
    );
    const volume = `/api/v1/persistentvolumes/${name}`;
    const claim = `/api/v1/namespaces/${namespace}/persistentvolumeclaims/${name}`;
    await inPhase(claim, 'Bound');
    return {
      file,
      volume,
      claim,
      original: await cluster.get(volume),
      backup: await site.backUp(),
      choices: only(`namespace/${namespace}/persistentvolumeclaims/${name}`),
      /** Deletes the claim, and keeps the files. */
      async release() {
        await cluster.request('PATCH', volume, { spec: { [POLICY]: 'Retain' } });
        await deleteAndWait(cluster, claim);
        await inPhase(volume, 'Released');
      },
    };
  }

  it('keeps the files of a volume with the policy Delete, which creating it as it was deletes', async () => {
    const { file, volume, claim, original, backup, choices, release } =
      await boundVolume(namespace);
    await release();
    await deleteAndWait(cluster, volume);

    await restore(site, backup, choices);

    const { uid } = (await inPhase(claim, 'Bound')).metadata;
    const restored = await cluster.get(volume);
    assert.equal(textAt(restored, 'spec', 'claimRef', 'uid'), uid);
    assert.equal(textAt(restored, 'spec', POLICY), 'Delete');
    assert.equal(await readFile(file, 'utf8'), 'all orders');
    assert.deepEqual(actionsOf(await planRestore(site, backup, choices)), {});

    await release();
    await deleteAndWait(cluster, volume);
    await cluster.create({ ...original, metadata: { name: namespace } });
    await waitFor('the cluster to delete the file', () => !existsSync(file) || undefined, {
      timeoutMs: 300_000,
    });
  });
});
