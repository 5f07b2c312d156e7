import assert from 'node:assert/strict';
import { basename, join } from 'node:path';
import { valueAt } from '../../../../src/systems/shared/jsonValues';
import { resumeInterrupted } from '../../../../src/core/operations/interruptedRuns';
import { Journal } from '../../../../src/systems/shared/journal';
import type { KubernetesConnections } from '../../../../src/systems/kubernetes/connections';
import { type RunningKubernetes, sharedKubernetes } from '../../../programs/kubernetes/cluster';
import { run } from '../../../programs/processes';
import { useQuickResticKeys } from '../../../programs/storage/restic';
import { objectOf } from '../../../support/kubernetes/archives';
import { printedBlock, printedIn } from '../../../support/printedCommands';
import { inPhase, urlsIn } from '../restore/support/workloads';
import {
  addDisk,
  claimOf,
  importRestic,
  inFolder,
  lastWriterOf,
  untilReady,
} from '../support/disks';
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
} from '../support/restoring';

const NAME = 'replacing';
const VOLUME = `volume/${NAME}/web`;
const url = urlsIn(NAME);
const WEB = url('deployments.apps/web');
const REPORT = url('cronjobs.batch/report');
const CLAIM = url('persistentvolumeclaims/web');
const REPLACE_ALL = { ...only(`namespace/${NAME}`), conflict: 'replace' } as const;
const tables = (name: string) => `for i in 1 2 3; do head -c 4M /dev/urandom > ${name}$i; done`;

describe('Replacing the files of a claim, as the administrator of its namespace, @repeatable', () => {
  useQuickResticKeys();
  let cluster: RunningKubernetes;
  let site: KubernetesSite;
  let backup: SiteBackup;
  let disk: string;
  let saved: string;
  /** Only the node sees the small disk. */
  const onDisk = (script: string) =>
    run('nsenter', ['-m', '-t', String(cluster.node.pid), 'sh', '-ec', `cd ${disk}; ${script}`]);
  const replicas = async () => valueAt(await cluster.get(WEB), 'spec', 'replicas');
  const isSuspended = async () => valueAt(await cluster.get(REPORT), 'spec', 'suspend');
  const onOtherMachine = (...args: string[]) =>
    site.cli.run(args, {
      PATH: process.env['PATH'] ?? '',
      CLUSTER_BACKUP_HOME: join(site.folder, 'other'),
    });

  async function loseClaim(): Promise<void> {
    for (const path of [WEB, CLAIM, `/api/v1/persistentvolumes/${basename(disk)}`])
      await deleteAndWait(cluster, path);
    disk = await addDisk(cluster, NAME);
  }

  before(async () => {
    cluster = await sharedKubernetes();
    await importRestic(cluster);
    disk = await addDisk(cluster, NAME);
    await onDisk(`mount -t tmpfs -o size=16m tmpfs ${disk}`);
    saved = await onDisk(`${tables('monday')}; echo old > app.db; touch PG_VERSION; cksum *day*`);
    const web = lastWriterOf(NAME, 'web');
    const template = { spec: { ...web.spec.template.spec, restartPolicy: 'Never' } };
    await cluster.create(
      objectOf('Namespace', NAME),
      claimOf(NAME, 'web', NAME),
      web,
      objectOf('batch/v1/CronJob', `${NAME}/report`, {
        spec: { schedule: '0 0 29 2 *', jobTemplate: { spec: { template } } },
      }),
    );
    await cluster.kubectl([
      'create',
      'rolebinding',
      '-n',
      NAME,
      'tenant',
      '--clusterrole=admin',
      '--user=tenant',
    ]);
    await untilReady(cluster, NAME, 'deploy/web');
    site = await KubernetesSite.make(
      { kubeconfig: await cluster.kubeconfigFor('tenant') },
      { ...ENCRYPTED, ...onlyNamespaces(NAME), incremental: true },
    );
    backup = await site.backUp();
  });
  after(() =>
    Promise.all([cluster.request('DELETE', `/api/v1/namespaces/${NAME}`), site.remove()]),
  );

  it('fits a full disk, and saves the last write of a claim that backups exclude', async () => {
    await onDisk(`rm monday*; ${tables('tuesday')}`);
    await cluster.request('PATCH', WEB, { spec: { replicas: 2 } });
    await site.configure({ incremental: false, claims: { exclude: ['*'] } });
    const { safetyBackup = '' } = await carryOut(
      site,
      backup,
      await planRestore(site, backup, REPLACE_ALL, true),
    );
    await site.configure({});
    assert.equal(await onDisk('cksum *day*'), saved);
    const { out, err } = await onOtherMachine('cat', safetyBackup, `${VOLUME}/last`);
    assert.equal(out, 'order\n', err);
    assert.deepEqual([await replicas(), await isSuspended()], [1, false]);
  });

  it('deletes the newer log of a SQLite file, also in the folder of a server', async () => {
    await onDisk('echo new | tee app.db app.db-wal app.txt');
    const { plan } = await restore(site, backup, {
      ...only(`${VOLUME}/app.db`),
      conflict: 'replace',
    });
    assert.equal(await onDisk('cat app.db; ls app*'), 'old\napp.db\napp.txt\n');
    assert.ok(plan.items.some(({ code }) => code === 'kubernetes.relatedFiles'));
  });

  it('refuses a single file of that server', async () => {
    const choices = { ...only(`${VOLUME}/PG_VERSION`), conflict: 'replace' as const };
    const { items } = await planRestore(site, backup, choices);
    assert.equal(items.find(({ severity }) => severity === 'blocker')?.code, 'core.databaseFiles');
  });

  it('is refused without space, and starts nothing if it fails', async () => {
    await onDisk('rm monday*; mkdir lost+found; head -c 10M /dev/zero > lost+found/rest');
    const { items } = await planRestore(site, backup, REPLACE_ALL);
    assert.equal(items.find(({ severity }) => severity === 'blocker')?.code, 'core.noSpace');
    await assert.rejects(restore(site, backup, { ...REPLACE_ALL, accept: ['core.noSpace'] }), {
      message: /Half restored: volume\/replacing\/web\. Kept stopped: Deployment replacing\/web/,
      next: /"cluster-backup repair prod --finish"/,
    });
    assert.equal((await onOtherMachine('repair', 'prod', '--clean-up')).code, 0);
    assert.deepEqual([await replicas(), await isSuspended()], [0, true]);
  });

  it('is named as unfinished by a backup, which has the real replicas', async () => {
    // No pod shows the volume's node, and this user may not read the volume.
    const annotate = printedBlock('docs/kubernetes-volumes.md', 'Choose the node', {
      'kubectl ': '',
      'shop uploads': `${NAME} web`,
      'worker-2': 'node1',
    });
    await cluster.kubectl(annotate.trim().split(' '));
    const meanwhile = await site.backUp();
    assert.deepEqual(meanwhile.manifest.halfRestored, [VOLUME]);
    const { content } = await planRestore(site, meanwhile, only(VOLUME));
    assert.deepEqual(content.leftOut?.halfRestored, [VOLUME]);
    const { out } = await onOtherMachine('diff', backup.manifest.id, meanwhile.manifest.id);
    assert.match(out, /volume\/replacing/);
    assert.doesNotMatch(out, /deployments|cronjobs|configmaps/);
  });

  it('keeps a restore of objects and an undo from starting a workload meanwhile @once', async () => {
    const objects = { ...only(`namespace/${NAME}/deployments.apps`), conflict: 'replace' } as const;
    await cluster.request('PATCH', WEB, { spec: { minReadySeconds: 1 } });
    await restore(site, backup, objects);
    assert.equal(await replicas(), 0);
    await deleteAndWait(cluster, WEB);
    assert.equal(
      changeOf(await planRestore(site, backup, objects), 'deployments.apps/web').code,
      'halfRestored',
    );
    assert.match(
      (await onOtherMachine('undo', backup.manifest.id, 'now', '--dry-run')).out,
      /\[halfRestored\]/,
    );
  });

  it('is finished by another machine', async () => {
    await onDisk('rm -r lost+found');
    const finish = printedIn('docs/kubernetes-in-cluster.md', 'repair prod --finish');
    const { code, out, err } = await onOtherMachine(...finish.split(' '), '--yes');
    // The backup lacks two resources that the administrator of a namespace may not list.
    assert.equal(code, 4, out + err);
    assert.match(err, /^Warning: The backup lacks a part of what is selected.*podtemplates/m);
    assert.equal(await onDisk('cksum *day*'), saved);
    assert.deepEqual([await replicas(), await isSuspended()], [1, false]);
    for (const path of [WEB, REPORT, url('configmaps')])
      assert.doesNotMatch(JSON.stringify(await cluster.get(path)), /"cluster-backup\//);
  });

  it('completes what an earlier version left, and starts nothing before', async () => {
    await cluster.request('PATCH', CLAIM, {
      metadata: { annotations: { 'cluster-backup/filling': 'true' } },
    });
    await cluster.request('PATCH', WEB, {
      metadata: { labels: { 'cluster-backup/replicas': '1' } },
      spec: { replicas: 0 },
    });
    await site.withDependencies(async (deps) => {
      const { journals } = deps.adapter.connections as KubernetesConnections;
      const resource = {
        id: 'deployments.apps',
        apiVersion: 'apps/v1',
        kind: 'Deployment',
        namespaced: true,
      };
      const changed = [{ resource, ref: { resource: resource.id, namespace: NAME, name: 'web' } }];
      (await Journal.begin(journals, () => ({ changed }), site.log)).leaveForCleanup();
      assert.match((await resumeInterrupted(deps, site.context())).join(), /stays stopped/);
    });
    assert.equal(await replicas(), 0);
    assert.equal(
      changeOf(await planRestore(site, backup, only(VOLUME)), VOLUME).action,
      'conflict',
    );
    await restore(site, backup, { ...only(VOLUME), conflict: 'replace' });
    assert.equal(await replicas(), 1);
  });

  it('fills a claim that was made again and is pending', async () => {
    await loseClaim();
    await cluster.create(claimOf(NAME, 'web', NAME));
    await carryOut(site, backup, await planRestore(site, backup, REPLACE_ALL, true));
    assert.equal(await inFolder(disk, 'cksum *day*'), saved);
  });

  it('fills a claim on a new volume without being asked, unless it has files', async () => {
    await deleteAndWait(cluster, WEB);
    assert.equal(
      changeOf(await planRestore(site, backup, only(VOLUME)), VOLUME).action,
      'conflict',
    );
    await loseClaim();
    await cluster.create(claimOf(NAME, 'web', NAME, { volumeName: basename(disk) }));
    await inPhase(cluster, CLAIM, 'Bound');
    await restore(site, backup, only(VOLUME));
    assert.equal(await inFolder(disk, 'cksum *day*'), saved);
  });
});
