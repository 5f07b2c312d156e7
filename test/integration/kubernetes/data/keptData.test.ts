import assert from 'node:assert/strict';
import { basename } from 'node:path';
import { type RunningKubernetes, sharedKubernetes } from '../../../programs/kubernetes/cluster';
import { useQuickResticKeys } from '../../../programs/storage/restic';
import { objectOf } from '../../../support/kubernetes/archives';
import { inPhase, podSpec, urlsIn, workloadSpec } from '../restore/support/workloads';
import { addDisk, claimOf, importRestic, inFolder } from '../support/disks';
import { ENCRYPTED, KubernetesSite, type SiteBackup } from '../support/kubernetesSite';
import {
  carryOut,
  changeOf,
  deleteAndWait,
  only,
  planRestore,
  restore,
} from '../support/restoring';

const NAME = 'kept-data';
const VOLUME = `volume/${NAME}/data-db-0`;
const url = urlsIn(NAME);
const CLAIM = url('persistentvolumeclaims/data-db-0');

describe('A Kubernetes restore keeps the files @repeatable', () => {
  useQuickResticKeys();
  let cluster: RunningKubernetes;
  let site: KubernetesSite;
  let backup: SiteBackup;
  let disk: string;
  const planReplacing = () => planRestore(site, backup, { ...only(VOLUME), conflict: 'replace' });

  async function assertBlocked(expected: RegExp): Promise<void> {
    const { action, reason = '' } = changeOf(await planReplacing(), VOLUME);
    assert.equal(action, 'cannot');
    assert.match(reason, expected);
  }

  before(async () => {
    cluster = await sharedKubernetes();
    await importRestic(cluster);
    disk = await addDisk(cluster, NAME);
    await inFolder(disk, 'echo older > orders; head -c 1M /dev/urandom > large');
    await cluster.create(
      objectOf('Namespace', NAME),
      claimOf(NAME, 'data-db-0', NAME, { volumeName: basename(disk) }),
    );
    await inPhase(cluster, CLAIM, 'Bound');
    site = await KubernetesSite.make(cluster, {
      ...ENCRYPTED,
      namespaces: { include: [NAME] },
      incremental: true,
    });
    backup = await site.backUp();
    await inFolder(disk, 'echo newer > orders');
  });
  afterEach(async () => assert.equal(await inFolder(disk, 'cat orders'), 'newer\n'));
  after(() =>
    Promise.all([cluster.request('DELETE', `/api/v1/namespaces/${NAME}`), site.remove()]),
  );

  it('of a released volume that its claim gets back', async () => {
    await deleteAndWait(cluster, CLAIM);
    await inPhase(cluster, `/api/v1/persistentvolumes/${basename(disk)}`, 'Released');
    const { changes } = await restore(site, backup, only(`namespace/${NAME}`));
    assert.match(changes?.find(({ id }) => id === VOLUME)?.warning ?? '', /already has files/);
    await inPhase(cluster, CLAIM, 'Bound');
  });

  it('if a helper without root could not delete them all', async () => {
    const enforce = (level: string) =>
      cluster.request('PATCH', `/api/v1/namespaces/${NAME}`, {
        metadata: { labels: { 'pod-security.kubernetes.io/enforce': level } },
      });
    await inFolder(disk, 'mkdir -m 755 empty foreign; touch foreign/file');
    await enforce('restricted');
    await assertBlocked(/folder \.\/foreign belongs to another user/);
    await inFolder(disk, 'chown 65534 foreign');
    assert.equal(changeOf(await planReplacing(), VOLUME).action, 'update');
    await enforce('privileged');
  });

  it('if the data of the backup is damaged', async () => {
    const plan = await planReplacing();
    const damage = 'dd if=/dev/zero of={} bs=1k seek=100 count=1 conv=notrunc';
    await inFolder(site.cli.backupFolder, `find . -type f -size +900k -exec ${damage} ';'`);
    await assert.rejects(carryOut(site, backup, plan), { code: /^restic\./ });
  });

  it('that a pod without a workload uses', async () => {
    const volumes = [{ name: 'data', persistentVolumeClaim: { claimName: 'data-db-0' } }];
    await cluster.create(
      objectOf('Pod', `${NAME}/bare`, { spec: { ...podSpec(), schedulerName: 'none', volumes } }),
    );
    await assertBlocked(/The pod bare uses it/);
    await deleteAndWait(cluster, url('pods/bare'));
  });

  it('of a StatefulSet that would delete its claims when it is stopped', async () => {
    const spec = {
      ...workloadSpec('db'),
      persistentVolumeClaimRetentionPolicy: { whenScaled: 'Delete' },
      volumeClaimTemplates: [{ metadata: { name: 'data' }, spec: claimOf('', '', NAME).spec }],
    };
    await cluster.create(objectOf('apps/v1/StatefulSet', `${NAME}/db`, { spec }));
    await assertBlocked(/Set whenScaled to Retain/);
  });
});
