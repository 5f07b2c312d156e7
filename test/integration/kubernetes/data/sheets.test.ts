import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { type RunningKubernetes, sharedKubernetes } from '../../../programs/kubernetes/cluster';
import { ensureEtcd, ensureKubectl, ensureKubernetes } from '../../../programs/kubernetes/programs';
import { ensureRestic, useQuickResticKeys } from '../../../programs/storage/restic';
import { objectOf } from '../../../support/kubernetes/archives';
import { followSheet } from '../../../support/machines/followSheet';
import {
  addDisk,
  claimOf,
  filesIn,
  importRestic,
  inFolder,
  untilReady,
  UNUSUAL_FILES,
  userOf,
} from '../support/disks';
import { ENCRYPTED, KubernetesSite, onlyNamespaces, PASSPHRASE } from '../support/kubernetesSite';

describe('What is shown and printed for a Kubernetes backup with data @repeatable', function () {
  this.timeout(600_000);
  useQuickResticKeys();
  let cluster: RunningKubernetes;
  let site: KubernetesSite;
  let disk = '';
  let saved = '';
  let earlier = '';
  let later = '';
  const output = async (...args: string[]) => {
    const PATH = [await ensureKubernetes(), dirname(await ensureEtcd()), process.env['PATH']].join(
      ':',
    );
    const { out, err } = await site.cli.run(args, { PATH });
    return out + err;
  };
  const names = (resource: string) =>
    cluster.kubectl(['get', resource, '-n', 'paper', '-o', 'name']);

  before(async () => {
    cluster = await sharedKubernetes();
    await importRestic(cluster);
    disk = await addDisk(cluster, 'paper');
    await inFolder(disk, UNUSUAL_FILES);
    await cluster.create(
      { apiVersion: 'v1', kind: 'Namespace', metadata: { name: 'paper' } },
      claimOf('paper', 'web', 'paper'),
      userOf('paper', 'web', { 'cluster-backup.dump': 'cat /files/plain' }),
    );
    await untilReady(cluster, 'paper', 'deploy/web');
    site = await KubernetesSite.make(cluster, {
      ...ENCRYPTED,
      ...onlyNamespaces('paper'),
      context: 'test',
      incremental: true,
    });
    earlier = (await site.backUp()).manifest.id;
    await inFolder(disk, 'echo second > plain; echo new > newer');
    await cluster.create(objectOf('ConfigMap', 'paper/mistake'));
    saved = await filesIn(disk);
    later = (await site.backUp()).manifest.id;
  });
  after(async () => {
    await cluster.kubectl(['delete', 'ns', 'paper', '--wait=false']);
    await site.remove();
  });

  it('lists volumes and dumps', async () => {
    const text = await output('show', later, '--contents');
    assert.match(text, /File verified/);
    assert.match(text, /paper\/web .*MB .*read while in use/);
    assert.match(text, /paper\/web\/\S+ +7 B/);
  });

  it('calls no backup partial when it compares with the cluster', async () => {
    const text = await output('diff', later);
    assert.match(text, /not compared/);
    assert.doesNotMatch(text, /partial|volume\//);
  });

  it('undoes the changes of objects between two backups, and keeps the files', async () => {
    assert.match(
      await output('undo', earlier, later, '--only', 'volume/paper/', '--dry-run'),
      /never changes volumes/,
    );
    const text = await output('undo', earlier, later, '--yes');
    assert.doesNotMatch(await names('configmaps'), /mistake/, text);
    assert.doesNotMatch(text, /(volume|dump)\//);
    assert.equal(await filesIn(disk), saved);
  });

  it('restores the claim in a rehearsal, and names the dump that it has not loaded', async () => {
    assert.match(
      await output('verify', later, '--restore'),
      /\b1 volume.*Not\s+loaded,.*dump\/paper/s,
    );
  });

  it('gets the data out with the recovery sheet, which asks before workloads start', async () => {
    const { out: sheet } = await site.cli.run(['manage', 'sheet']);
    const from = site.cli.backupFolder;
    const files = [from, cluster.kubeconfig, cluster.caFile, cluster.certFile, cluster.keyFile];
    const follow = async (...answers: string[]) =>
      followSheet(sheet, {
        folder: site.folder,
        passphrase: PASSPHRASE,
        from,
        answers,
        programs: [await ensureKubectl(), await ensureRestic(), 'gzip', 'rm'],
        ports: [Number(new URL(cluster.address).port)],
        mounts: Object.fromEntries(files.map((file) => [file, file])),
      });
    await cluster.kubectl(['delete', '-n', 'paper', 'deploy/web']);
    await assert.rejects(
      follow('*', 'no'),
      /volume\/paper\/web\nThis step does not fill.*Nothing was created/s,
    );
    assert.equal(await names('deployments'), '');

    const { out, home } = await follow('paper', 'yes');
    const written = (kind: string) =>
      join(
        dirname(home),
        new RegExp(`^Written: (.*/${kind})$`, 'm').exec(out)?.[1] ?? assert.fail(out),
      );
    assert.equal(await filesIn(written('volume')), saved);
    assert.equal(await readFile(written('dump'), 'utf8'), 'second\n');
    assert.match(await names('deployments'), /web/);
  });
});
