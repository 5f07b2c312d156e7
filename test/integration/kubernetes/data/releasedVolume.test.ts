import assert from 'node:assert/strict';
import { basename } from 'node:path';
import type { RestoreChoices } from '../../../../src/core/model/model';
import { FILLING } from '../../../../src/systems/kubernetes/objects/marks';
import { type RunningKubernetes, sharedKubernetes } from '../../../programs/kubernetes/cluster';
import { useQuickResticKeys } from '../../../programs/storage/restic';
import { objectOf } from '../../../support/kubernetes/archives';
import { addDisk, claimOf, importRestic, inFolder, untilReady, userOf } from '../support/disks';
import {
  ENCRYPTED,
  KubernetesSite,
  onlyNamespaces,
  type SiteBackup,
} from '../support/kubernetesSite';
import {
  actionsOf,
  changeOf,
  deleteAndWait,
  only,
  planRestore,
  restore,
} from '../support/restoring';
import { inPhase, urlsIn } from '../restore/support/workloads';

const NAME = 'released';
const CLAIM = urlsIn(NAME)('persistentvolumeclaims/web');

describe('A released volume that was made by hand, @repeatable', () => {
  useQuickResticKeys();
  let cluster: RunningKubernetes;
  let site: KubernetesSite;
  let backup: SiteBackup;
  let withVolume: SiteBackup;
  let disk: string;
  let volume: string;

  before(async () => {
    cluster = await sharedKubernetes();
    await importRestic(cluster);
    disk = await addDisk(cluster, NAME);
    volume = basename(disk);
    await cluster.kubectl(['annotate', 'pv', volume, 'pv.kubernetes.io/provisioned-by-']);
    await inFolder(disk, 'echo saved > table');
    await cluster.create(
      objectOf('Namespace', NAME),
      claimOf(NAME, 'web', NAME),
      userOf(NAME, 'web'),
    );
    await untilReady(cluster, NAME, 'deploy/web');
    site = await KubernetesSite.make(cluster, {
      ...ENCRYPTED,
      ...onlyNamespaces(NAME),
      incremental: true,
    });
    backup = await site.backUp();
    await site.configure({ clusterObjects: true, claims: { startSeconds: 120 } });
    withVolume = await site.backUp();
    await cluster.kubectl(['delete', 'deploy,pvc', 'web', '-n', NAME]);
    await inPhase(cluster, `/api/v1/persistentvolumes/${volume}`, 'Released');
  });
  after(() =>
    Promise.all([cluster.request('DELETE', `/api/v1/namespaces/${NAME}`), site.remove()]),
  );

  it('is not bound while its files are half restored, unless they are replaced', async () => {
    const claim = claimOf(NAME, 'web', NAME, { volumeName: volume });
    Object.assign(claim.metadata, { annotations: { [FILLING]: 'true' } });
    await cluster.create(claim);
    const resultOf = async (from: SiteBackup, choices: RestoreChoices) => {
      const { action, code } = changeOf(await planRestore(site, from, choices), volume);
      return action === 'cannot' ? code : action;
    };
    const found = [
      await resultOf(withVolume, only(`cluster/persistentvolumes/${volume}`)),
      await resultOf(withVolume, { ...only(`namespace/${NAME}`), conflict: 'replace' }),
      // Like a safety backup, it lacks the volume's object.
      await resultOf(backup, { ...only(`volume/${NAME}`), conflict: 'replace' }),
    ];
    await deleteAndWait(cluster, CLAIM);
    assert.deepEqual(found, ['halfRestored', 'update', 'update']);
  });

  it('stays released for a pending claim that was made again, if another is free', async () => {
    await cluster.create(claimOf(NAME, 'web', NAME));
    const free = `/api/v1/persistentvolumes/${basename(await addDisk(cluster, NAME))}`;
    await inPhase(cluster, free, 'Available');
    const plan = await planRestore(site, withVolume, only(`namespace/${NAME}`));
    await deleteAndWait(cluster, free);
    assert.equal(actionsOf(plan)[`cluster/persistentvolumes/${volume}`], undefined);
  });

  it('is filled for that claim otherwise', async () => {
    await inFolder(disk, 'rm table');
    await cluster.create(userOf(NAME, 'web'));
    await restore(site, backup, only(`volume/${NAME}`));
    await untilReady(cluster, NAME, 'deploy/web');
    assert.equal(await inFolder(disk, 'cat table'), 'saved\n');
  });
});
