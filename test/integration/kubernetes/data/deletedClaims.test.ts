import assert from 'node:assert/strict';
import { sharedKubernetes } from '../../../programs/kubernetes/cluster';
import { useQuickResticKeys } from '../../../programs/storage/restic';
import { objectOf } from '../../../support/kubernetes/archives';
import { addDisk, claimOf, importRestic, lastWriterOf, untilReady } from '../support/disks';
import { ENCRYPTED, KubernetesSite, onlyNamespaces } from '../support/kubernetesSite';
import { backUp, planUndo, undo } from '../support/undoing';

const NAME = 'deleted-claims';
const MODES = { shared: 'ReadWriteOnce', exclusive: 'ReadWriteOncePod' };

describe('An undo that deletes a namespace with claims @repeatable', () => {
  useQuickResticKeys();
  let site: KubernetesSite;
  after(() => site.remove());

  it('saves their files, with the last writes', async () => {
    const cluster = await sharedKubernetes();
    await importRestic(cluster);
    site = await KubernetesSite.make(cluster, {
      ...ENCRYPTED,
      ...onlyNamespaces(NAME, 'kube-public'),
      incremental: true,
    });
    const before = await backUp(site);
    await cluster.create(objectOf('Namespace', NAME));
    for (const [name, mode] of Object.entries(MODES)) {
      const spec = { accessModes: [mode] };
      await addDisk(cluster, NAME, spec);
      await cluster.create(claimOf(NAME, name, NAME, spec), lastWriterOf(NAME, name));
    }
    for (const name of Object.keys(MODES)) await untilReady(cluster, NAME, `deploy/${name}`);

    const plan = await planUndo(site, [before], { accept: ['kubernetes.deleteContents'] });
    const { error, dataBackup = '' } = await undo(site, plan);
    assert.equal(error, undefined);
    assert.equal((await cluster.request('GET', `/api/v1/namespaces/${NAME}`)).status, 404);
    for (const name of Object.keys(MODES)) {
      const { out, err } = await site.cli.run(['cat', dataBackup, `volume/${NAME}/${name}/last`], {
        PATH: process.env['PATH'] ?? '',
      });
      assert.equal(out, 'order\n', err);
    }
  });
});
