import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import { basename, join } from 'node:path';
import { valueAt } from '../../../../src/systems/shared/jsonValues';
import { type RunningKubernetes, sharedKubernetes } from '../../../programs/kubernetes/cluster';
import { run } from '../../../programs/processes';
import { useQuickResticKeys } from '../../../programs/storage/restic';
import { objectOf } from '../../../support/kubernetes/archives';
import { inPhase, urlsIn } from '../restore/support/workloads';
import { addDisk, claimOf, importRestic, untilReady, userOf } from '../support/disks';
import {
  ENCRYPTED,
  KubernetesSite,
  onlyNamespaces,
  type SiteBackup,
} from '../support/kubernetesSite';
import {
  carryOut,
  changeOf,
  deleteAndWait,
  only,
  planRestore,
  restore,
  waitForObject,
} from '../support/restoring';

const NAME = 'late-checks';
const NAMESPACE = `/api/v1/namespaces/${NAME}`;
const url = urlsIn(NAME);
const WEB = url('deployments.apps/web');
const AUTOSCALER = `/apis/autoscaling/v2/namespaces/${NAME}/horizontalpodautoscalers/web`;
const EXCLUSIVE = { accessModes: ['ReadWriteOncePod'] };
const REPLACE = { ...only(`volume/${NAME}`), conflict: 'replace' } as const;
const FILL_UP = 'mkdir lost+found; head -c 3M /dev/zero > lost+found/rest';

describe('Claims that a plan cannot mount, restored with the roles of the manual, @repeatable', () => {
  useQuickResticKeys();
  let cluster: RunningKubernetes;
  let site: KubernetesSite;
  let backup: SiteBackup;
  let disk: string;
  let logs: string;
  let saved: string;
  const kubectl = (line: string, input = '') =>
    cluster.kubectl([...line.split(' '), '-n', NAME], { input });
  /** Only the node sees the small disks. */
  const on = (folder: string, script: string) =>
    run('nsenter', ['-m', '-t', String(cluster.node.pid), 'sh', '-ec', `cd ${folder}; ${script}`]);
  const replicas = async () => valueAt(await cluster.get(WEB), 'spec', 'replicas');
  const resume = (machine: string, ...args: string[]) =>
    runOn(machine, 'repair', 'prod', '--clean-up', ...args);
  const runOn = (machine: string, ...args: string[]) =>
    site.cli.run(args, {
      PATH: process.env['PATH'] ?? '',
      ...(machine !== 'this' && { CLUSTER_BACKUP_HOME: join(site.folder, machine) }),
    });

  async function addSmallDisk(): Promise<string> {
    const folder = await addDisk(cluster, NAME, EXCLUSIVE);
    await on(folder, `mount -t tmpfs -o size=4m tmpfs ${folder}`);
    return folder;
  }

  async function grant(page: string, kind: string): Promise<void> {
    const text = await readFile(join(__dirname, '../../../../../docs', page), 'utf8');
    for (const block of text
      .split(/```(?:yaml)?/)
      .filter((one) => one.includes(`\nkind: ${kind}\n`))) {
      const role = basename((await kubectl('apply -o name -f -', block)).trim());
      await kubectl(`create rolebinding ${role} --${kind.toLowerCase()}=${role} --user=${NAME}`);
    }
  }

  before(async () => {
    cluster = await sharedKubernetes();
    await importRestic(cluster);
    disk = await addSmallDisk();
    logs = await addDisk(cluster, NAME);
    saved = await on(disk, 'head -c 2M /dev/urandom > table; cksum table');
    await on(logs, 'echo monday > log');
    await cluster.create(
      objectOf('Namespace', NAME),
      claimOf(NAME, 'logs', NAME, { volumeName: basename(logs) }),
      claimOf(NAME, 'web', NAME, { ...EXCLUSIVE, volumeName: basename(disk) }),
    );
    await grant('kubernetes.md', 'Role');
    await grant('reference/kubernetes-volume-roles.md', 'ClusterRole');
    for (const name of ['logs', 'web'])
      await inPhase(cluster, url(`persistentvolumeclaims/${name}`), 'Bound');
    // This user may not see on which node the volumes are.
    await kubectl('annotate pvc --all cluster-backup.node=node1');
    // The claim can only be read while no pod has it.
    const waiting = userOf(NAME, 'web');
    Object.assign(waiting.spec, { paused: true });
    await cluster.create(waiting);
    site = await KubernetesSite.make(
      { kubeconfig: await cluster.kubeconfigFor(NAME) },
      { ...ENCRYPTED, ...onlyNamespaces(NAME), incremental: true },
    );
    backup = await site.backUp();
    assert.equal(backup.manifest.incomplete, undefined);
    await kubectl('rollout resume deploy/web');
    await kubectl('autoscale deploy/web --min=1 --max=3');
    await untilReady(cluster, NAME, 'deploy/web');
  });
  after(() => Promise.all([cluster.request('DELETE', NAMESPACE), site.remove()]));

  it('lose no file if an exclusive claim lacks the space', async () => {
    await on(disk, `rm table; echo new > order; ${FILL_UP}`);
    await on(logs, 'echo tuesday > log');
    await assert.rejects(restore(site, backup, REPLACE), /nothing was written.*more space/);
    assert.equal(await on(disk, `cat order ${logs}/log`), 'new\ntuesday\n');
    assert.equal(await replicas(), 1);
  });

  it('are replaced after a safety backup if they fit', async () => {
    await on(disk, 'rm -r lost+found');
    await untilReady(cluster, NAME, 'deploy/web');
    const choices = { ...REPLACE, ...only(`volume/${NAME}/web`) };
    await carryOut(site, backup, await planRestore(site, backup, choices, true));
    assert.equal(await on(disk, 'cksum *'), saved);
    assert.equal(await replicas(), 1);
  });

  it('lose no file if a new volume is too small', async () => {
    for (const path of [WEB, url('persistentvolumeclaims/web')]) await deleteAndWait(cluster, path);
    await deleteAndWait(cluster, `/api/v1/persistentvolumes/${basename(disk)}`);
    await cluster.create(userOf(NAME, 'web'));
    disk = await addSmallDisk();
    await on(disk, FILL_UP);
    await assert.rejects(restore(site, backup, REPLACE), /more space.*Kept stopped: Deployment/);
    assert.equal(await on(disk, `ls; cat ${logs}/log`), 'lost+found\ntuesday\n');
  });

  it('are not used by an autoscaler meanwhile @once', async () => {
    await waitForObject(cluster, AUTOSCALER, (one) =>
      JSON.stringify(one).includes('ScalingDisabled'),
    );
    assert.equal(await replicas(), 0);
  });

  it('are not known to be complete for a user who may not list ConfigMaps', async () => {
    await deleteAndWait(cluster, WEB);
    await kubectl('create role blind --verb=* --resource=deployments,persistentvolumeclaims');
    await kubectl('create rolebinding blind --role=blind --user=blind');
    await site.configure({ kubeconfig: await cluster.kubeconfigFor('blind') });
    const planWith = async (...accept: string[]) =>
      changeOf(
        await planRestore(site, backup, { ...only(`namespace/${NAME}/deployments.apps`), accept }),
        'deployments.apps/web',
      );
    const { action, reason = '' } = await planWith();
    assert.equal(action, 'create');
    assert.match(reason, /not known whether .* because this user may not list ConfigMaps/);
    assert.equal((await planWith('marksUnknown')).action, 'create');
    assert.match((await resume('other')).err, /not known whether a restore is unfinished/);
  });

  it('stay half restored when their namespace is deleted, until the restore is finished', async () => {
    await site.configure({ kubeconfig: cluster.kubeconfig });
    await on(disk, 'rm -r lost+found; echo half > table');
    const deleteNamespace = async () => {
      await deleteAndWait(cluster, NAMESPACE);
      await kubectl(`patch pv ${basename(disk)} -p {"spec":{"claimRef":null}}`);
    };
    // The backup folder has the spare of a user who may not write to kube-system.
    await deleteNamespace();
    const line = `restore prod --only namespace/${NAME} --except volume/${NAME}/logs --yes`;
    const elsewhere = await runOn('other', ...line.split(' '));
    assert.equal((await cluster.request('GET', WEB)).status, 404);
    assert.match(elsewhere.err, /Half restored: volume\/late-checks\/web/);
    assert.equal(await on(disk, 'cat table'), 'half\n');

    await deleteNamespace();
    const { code, out, err } = await resume('other', '--finish', '--yes');
    assert.equal(code, 0, out + err);
    assert.match(err, /A plan to replace them follows/);
    assert.equal(await on(disk, 'cksum *'), saved);
    assert.equal(await replicas(), 1);
    assert.doesNotMatch(
      await kubectl('get configmaps -A -l cluster-backup/restore'),
      /late-checks/,
    );
    assert.doesNotMatch((await resume('this')).out, /Half restored/);
  });
});
