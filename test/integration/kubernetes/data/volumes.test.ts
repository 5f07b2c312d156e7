import assert from 'node:assert/strict';
import { stopsOf } from '../../../../src/core/model/changeGuards';
import { type RunningKubernetes, sharedKubernetes } from '../../../programs/kubernetes/cluster';
import { useQuickResticKeys } from '../../../programs/storage/restic';
import { linesOf, printedBlock } from '../../../support/printedCommands';
import { runPrinted } from '../../cli/support/docsCommands';
import { countedWork } from '../support/countedWork';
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
import {
  ENCRYPTED,
  KubernetesSite,
  onlyNamespaces,
  type SiteBackup,
} from '../support/kubernetesSite';
import { actionsOf, carryOut, changeOf, only, planRestore, restore } from '../support/restoring';

const VOLUME = 'volume/files/web';
const RANDOM_BYTES = 2e6;
const REPLACE = { conflict: 'replace' } as const;

describe('The data of a Kubernetes claim @repeatable', () => {
  useQuickResticKeys();
  let cluster: RunningKubernetes;
  let site: KubernetesSite;
  let backup: SiteBackup;
  let disk: string;
  let saved: string;
  const output = async (...args: string[]) => {
    const { out, err } = await site.cli.run(args, { PATH: process.env['PATH'] ?? '' });
    return out + err;
  };

  before(async () => {
    cluster = await sharedKubernetes();
    await importRestic(cluster);
    disk = await addDisk(cluster, 'files');
    await inFolder(disk, `head -c ${RANDOM_BYTES} /dev/urandom > random; ${UNUSUAL_FILES}`);
    const dump = {
      'cluster-backup.dump': 'seq 200000',
      'cluster-backup.load': 'cat > /tmp/loaded',
    };
    await cluster.create(
      { apiVersion: 'v1', kind: 'Namespace', metadata: { name: 'files' } },
      claimOf('files', 'web', 'files'),
      userOf('files', 'web', dump),
    );
    await untilReady(cluster, 'files', 'deploy/web');
    site = await KubernetesSite.make(cluster, {
      ...ENCRYPTED,
      ...onlyNamespaces('files'),
      incremental: true,
      // The defaults.
      databases: undefined,
      pause: undefined,
    });
    saved = await filesIn(disk);
    backup = await site.backUp();
  });
  after(async () => {
    await cluster.kubectl([
      'delete',
      'ns',
      'files',
      'files-copy',
      'files-used',
      'files-empty',
      '--wait=false',
      '--ignore-not-found',
    ]);
    await site.remove();
  });

  it('is backed up while it is in use, and can be browsed', async () => {
    const { gaps, notes, id } = backup.manifest;
    assert.deepEqual(gaps, undefined);
    assert.match(notes?.join() ?? '', /Read while in use.*volume\/files\/web/);
    assert.equal(await output('cat', id, `${VOLUME}/plain`), 'first\n');
    assert.equal(await cluster.kubectl(['get', 'jobs,secrets', '-n', 'files', '-o', 'name']), '');
  });

  it('is kept unless the user replaces it, and by an undo', async () => {
    assert.deepEqual(actionsOf(await planRestore(site, backup)), { [VOLUME]: 'conflict' });
    assert.equal(
      changeOf(await planRestore(site, backup, { ...only(`${VOLUME}/typo`), ...REPLACE }), 'typo')
        .action,
      'cannot',
    );
    assert.doesNotMatch(
      await output('undo', backup.manifest.id, 'now', '--dry-run'),
      /Error|volume\//,
    );
  });

  it('can be selected with an exception for a dump that is not selected', async () => {
    const choices = ['--only', 'volume/files/web', '--except', 'dump/files/web/dump'];
    const said = await output('restore', backup.manifest.id, ...choices, '--dry-run', '--verbose');
    assert.match(said, /The claim exists/);
    assert.doesNotMatch(said, /does not contain/);
  });

  it('is no success in a copy whose volume has other files @variant', async () => {
    await inFolder(await addDisk(cluster, 'files-used'), 'touch foreign');
    const { changes } = await restore(site, backup, {
      ...only(VOLUME),
      rename: { 'namespace/files': 'files-used' },
      answers: { storageClass: 'files-used' },
    });
    assert.match(changes?.find(({ id }) => id === VOLUME)?.problem ?? '', /already has files/);
  });

  it('offers no second restore that would load the dump of a copy into the original', async () => {
    const { items } = await planRestore(site, backup, {
      rename: { 'namespace/files': 'files-copy' },
    });
    const line = items.find(({ code }) => code === 'kubernetes.dumps');
    assert.match(line?.detail ?? '', /into the new namespace/);
    assert.equal(line?.afterwards, undefined);
  });

  it('fills a copy with another storage class before its workload starts, and loads the dump', async () => {
    const copy = await addDisk(cluster, 'files-other');
    await restore(site, backup, {
      ...only('namespace/files', 'dump/files'),
      rename: { 'namespace/files': 'files-copy' },
      answers: { storageClass: 'files-other' },
    });
    assert.equal(await filesIn(copy), saved);
    assert.match(await cluster.kubectl(['logs', '-n', 'files-copy', 'deploy/web']), /sparse/);
    assert.match(
      await cluster.kubectl([
        'exec',
        '-n',
        'files-copy',
        'deploy/web',
        '--',
        'wc',
        '-l',
        '/tmp/loaded',
      ]),
      /^200000 /,
    );
  });

  it('fills an empty claim with one pod and one start of restic, and is sent once @variant', async () => {
    const copy = await addDisk(cluster, 'files-empty');
    const { inCluster, here, bytesToPods } = await countedWork(() =>
      restore(site, backup, {
        ...only(VOLUME),
        rename: { 'namespace/files': 'files-empty' },
        answers: { storageClass: 'files-empty' },
      }),
    );
    assert.equal(await filesIn(copy), saved);
    assert.deepEqual({ inCluster, here }, { inCluster: ['pod', 'restore'], here: [] });
    assert.equal(Math.round(bytesToPods / RANDOM_BYTES), 1);
  });

  it('gets one file back without reading another, and starts restic once during the stop', async () => {
    await inFolder(disk, 'echo changed > sub/ab');
    const choices = ['--only', `${VOLUME}/sub/ab`, '--conflict=replace', '--no-safety-backup'];
    const { bytesToPods, ...work } = await countedWork(async () => {
      assert.match(await output('restore', backup.manifest.id, ...choices, '--yes'), /Restored/);
    });
    assert.equal(await inFolder(disk, 'cat sub/ab'), 'other\n');
    assert.deepEqual(work, {
      inCluster: ['pod', 'pod', 'cat', 'scale', 'restore', 'scale'],
      // Only a name that is not UTF-8 needs `ls`.
      here: ['cat', 'cat', 'find', 'ls', 'dump'],
      dumped: ['/data/volume/sub/ab'],
      overwrites: ['always'],
    });
    assert.ok(bytesToPods < RANDOM_BYTES / 10, `${bytesToPods} bytes`);
  });

  it('is kept by the manual’s command for its namespace, and gets a file back by the next one', async () => {
    await inFolder(disk, 'echo changed > sub/ab');
    const values = {
      prod: backup.manifest.id,
      'shop/uploads/2026/a.jpg': 'files/web/sub/ab',
      shop: 'files',
    };
    const [namespace = '', file = ''] = linesOf(
      printedBlock('docs/kubernetes-volumes.md', 'Restore', values),
    );
    await cluster.kubectl(['delete', '-n', 'files', 'deploy/web', '--cascade=foreground']);
    await runPrinted(site.cli, [namespace]);
    await untilReady(cluster, 'files', 'deploy/web');
    assert.equal(await inFolder(disk, 'cat sub/ab'), 'changed\n');
    await runPrinted(site.cli, [file]);
    assert.equal(await inFolder(disk, 'cat sub/ab'), 'other\n');
  });

  it('gets one folder back, and keeps the other changes', async () => {
    await inFolder(
      disk,
      "echo second > plain; echo changed > sub/ab; echo new > newer; mv 'sub/[a]*/one' 'sub/[a]*/two'",
    );
    await restore(site, backup, { ...only(`${VOLUME}/sub/[a]*`), ...REPLACE });
    assert.equal(
      await inFolder(disk, "cat plain sub/ab newer; ls 'sub/[a]*'"),
      'second\nchanged\nnew\none\n',
    );
  });

  it('is replaced while its workload is stopped, after a safety backup', async () => {
    await untilReady(cluster, 'files', 'deploy/web');
    const plan = await planRestore(site, backup, { ...only(VOLUME), ...REPLACE }, true);
    assert.deepEqual(stopsOf(changeOf(plan, VOLUME)).stops, ['Deployment files/web']);
    const { safetyBackup = '' } = await carryOut(site, backup, plan);
    assert.equal(await filesIn(disk), saved);
    assert.deepEqual(actionsOf(await planRestore(site, backup)), { [VOLUME]: 'conflict' });
    assert.match(
      await output('diff', backup.manifest.id, safetyBackup),
      /\+ volume\/files\/web\/newer/,
    );
  });

  it('is compared before the stop if it is large, and again if a change is hidden @variant', async () => {
    await untilReady(cluster, 'files', 'deploy/web');
    await inFolder(disk, 'truncate -s 64M large; echo saved | tee rows log; touch -r large rows');
    const large = await site.backUp();
    for (const [change, overwrite] of [
      ['echo more >> log', 'if-changed'],
      ['echo other > rows; touch -r large rows', 'always'],
    ]) {
      await untilReady(cluster, 'files', 'deploy/web');
      // A file that has just changed is not compared ahead.
      await inFolder(disk, `${change}; sleep 2.1`);
      const plan = await planRestore(site, large, { ...only(VOLUME), ...REPLACE });
      const { inCluster, overwrites } = await countedWork(() => carryOut(site, large, plan));
      assert.match(inCluster.join(), /restore,scale,restore/);
      assert.deepEqual(overwrites, [overwrite]);
      assert.equal(await inFolder(disk, 'cat rows log'), 'saved\nsaved\n');
    }
  });

  it('is not replaced from a damaged repository, and nothing is stopped', async () => {
    await untilReady(cluster, 'files', 'deploy/web');
    const plan = await planRestore(site, backup, { ...only(VOLUME), ...REPLACE });
    const generation = () =>
      cluster.kubectl([
        'get',
        '-n',
        'files',
        'deploy/web',
        '-o',
        'jsonpath={.metadata.generation}',
      ]);
    const before = await generation();
    await inFolder(site.cluster.backupFolder, 'rm prod/restic/*/data/*/*');
    await assert.rejects(carryOut(site, backup, plan), { code: /^restic\./ });
    assert.equal(await generation(), before);
  });
});
