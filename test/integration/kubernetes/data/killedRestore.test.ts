import assert from 'node:assert/strict';
import { readdir } from 'node:fs/promises';
import { basename } from 'node:path';
import { resumeInterrupted } from '../../../../src/core/operations/interruptedRuns';
import { valueAt } from '../../../../src/systems/shared/jsonValues';
import { type RunningKubernetes, sharedKubernetes } from '../../../programs/kubernetes/cluster';
import { useQuickResticKeys } from '../../../programs/storage/restic';
import { everyNthStep, pickScenarios } from '../../../support/crash/points';
import { objectOf } from '../../../support/kubernetes/archives';
import { inPhase, itemsAt, urlsIn } from '../restore/support/workloads';
import { startApiRelay } from '../support/apiRelay';
import {
  addDisk,
  claimOf,
  filesIn,
  importRestic,
  inFolder,
  untilReady,
  userOf,
} from '../support/disks';
import { ENCRYPTED, KubernetesSite, onlyNamespaces } from '../support/kubernetesSite';
import { deleteAndWait, waitForObject } from '../support/restoring';

/** A step is a write to the cluster or a command in a pod. `steps` is about as many as a whole run has. */
const SCENARIOS = [
  {
    name: 'killed-new',
    title: 'creates a claim and its workload',
    lost: ['claim', 'workload'],
    steps: 16,
  },
  {
    name: 'killed-waiting',
    title: 'creates a claim that a pod waits for',
    lost: ['claim'],
    steps: 18,
  },
  {
    name: 'killed-replacing',
    title: 'replaces the files of a running workload',
    lost: [],
    steps: 22,
  },
];

describe('A restore of Kubernetes volumes that is killed', function () {
  this.timeout(3_600_000);
  useQuickResticKeys();
  let cluster: RunningKubernetes;
  const cleanups: (() => unknown)[] = [];

  before(async () => {
    cluster = await sharedKubernetes();
    await importRestic(cluster);
  });
  after(() => Promise.all(cleanups.map((cleanUp) => cleanUp())));

  for (const { name, title, lost, steps } of pickScenarios<{
    name: string;
    title: string;
    lost: string[];
    steps: number;
  }>(SCENARIOS)) {
    it(`while it ${title} is completed by the next`, async () => {
      const url = urlsIn(name);
      const web = url('deployments.apps/web');
      const claim = url('persistentvolumeclaims/web');
      const relay = await startApiRelay(cluster);
      const site = await KubernetesSite.make(relay, {
        ...ENCRYPTED,
        ...onlyNamespaces(name),
        incremental: true,
      });
      cleanups.push(
        () => relay.close(),
        () => site.remove(),
        () => cluster.request('DELETE', `/api/v1/namespaces/${name}`),
      );
      let disk = await addDisk(cluster, name);
      await inFolder(disk, 'seq 9999 > orders');
      await cluster.create(
        objectOf('Namespace', name),
        claimOf(name, 'web', name),
        userOf(name, 'web'),
      );
      await untilReady(cluster, name, 'deploy/web');
      const saved = await filesIn(disk);
      const { id } = (await site.backUp()).manifest;
      const isNew = lost.includes('claim');
      const args = [
        'restore',
        id,
        '--only',
        `namespace/${name}`,
        '--yes',
        '--no-safety-backup',
        '--conflict',
        isNew ? 'skip' : 'replace',
      ];
      const env = { PATH: process.env['PATH'] ?? '' };
      const replicas = async () =>
        valueAt((await cluster.request('GET', web)).body, 'spec', 'replicas') ?? 0;

      let damaged = '';
      async function damage(): Promise<void> {
        await inFolder(disk, 'echo wrong > orders; touch newer');
        if (!isNew) {
          damaged = await filesIn(disk);
          return;
        }
        if (lost.includes('workload')) await deleteAndWait(cluster, web);
        await cluster.request('DELETE', claim);
        await cluster.request('DELETE', url('pods'));
        for (const path of [claim, `/api/v1/persistentvolumes/${basename(disk)}`])
          await deleteAndWait(cluster, path);
        disk = await addDisk(cluster, name);
      }

      /** Returns whether there would have been another step. */
      async function killAfter(count: number): Promise<boolean> {
        const { child, result } = site.cli.start(args, { env });
        let seen = 0;
        relay.before = ({ pathname, searchParams }, { req }) => {
          const isWrite = req.method !== 'GET' && !searchParams.has('dryRun');
          if (!(isWrite || pathname.endsWith('/exec')) || ++seen <= count) return;
          child.kill('SIGKILL');
          throw new Error('killed');
        };
        const { code, out, err } = await result;
        relay.before = undefined;
        assert.equal(code, seen > count ? null : 0, out + err);
        return seen > count;
      }

      async function assertNoEarlyStart(when: string): Promise<void> {
        const canStart =
          (await replicas()) !== 0 && (await cluster.request('GET', claim)).status === 200;
        if (canStart) assert.ok([saved, damaged].includes(await filesIn(disk)), when);
      }

      const { first, stride } = everyNthStep(steps);
      for (let count = first; count === first || stride === 1; count++) {
        const when = `after ${count} steps`;
        await damage();
        if (!(await killAfter(count))) break;
        await assertNoEarlyStart(when);
        // Another operation may clean up before the user restores again.
        if (count % 2 === 0) {
          await site.withDependencies((deps) => resumeInterrupted(deps, site.context()));
          await assertNoEarlyStart(when);
        }
        const finished = await site.cli.run(
          ['repair', 'prod', '--finish', '--yes', '--no-safety-backup'],
          env,
        );
        assert.equal(finished.code, 0, `${when}: ${finished.out}${finished.err}`);
        const { code, out, err } = await site.cli.run(args, env);
        if (!err.includes('none of the chosen objects'))
          assert.equal(code, 0, `${when}: ${out}${err}`);
        assert.equal(await filesIn(disk), saved, when);
        assert.equal(await replicas(), 1, when);
        await waitForObject(
          cluster,
          url('pods'),
          (pods) => !JSON.stringify(pods).includes('cluster-backup/'),
        );
        for (const kind of ['jobs.batch', 'secrets'])
          assert.deepEqual(await itemsAt(cluster, url(kind)), [], when);
        for (const path of [web, claim, url('configmaps')])
          assert.doesNotMatch(
            JSON.stringify(await cluster.get(path)),
            /"cluster-backup\/(?!filled-from)/,
            when,
          );
        assert.deepEqual(
          await site.withDependencies(async ({ adapter }) => adapter.interrupted?.()),
          [],
          when,
        );
        const files = await readdir(site.cli.backupFolder, { recursive: true });
        assert.deepEqual(
          files.filter((path) => /\/locks\/[0-9a-f]{64}/.test(path)),
          [],
          when,
        );
      }
      await untilReady(cluster, name, 'deploy/web');
    });
  }

  it('keeps the newer files of a retained volume when it is finished', async () => {
    const name = 'killed-retained';
    const namespace = `/api/v1/namespaces/${name}`;
    const relay = await startApiRelay(cluster);
    const site = await KubernetesSite.make(relay, {
      ...ENCRYPTED,
      ...onlyNamespaces(name),
      incremental: true,
    });
    cleanups.push(
      () => relay.close(),
      () => site.remove(),
      () => cluster.request('DELETE', namespace),
    );
    const disk = await addDisk(cluster, name);
    await inFolder(disk, 'echo older > orders');
    await cluster.create(
      objectOf('Namespace', name),
      claimOf(name, 'web', name),
      userOf(name, 'web'),
    );
    await untilReady(cluster, name, 'deploy/web');
    const { id } = (await site.backUp()).manifest;
    await inFolder(disk, 'echo newer > orders; touch invoice');
    const newer = await filesIn(disk);
    await deleteAndWait(cluster, namespace);
    await inPhase(cluster, `/api/v1/persistentvolumes/${basename(disk)}`, 'Released');

    const env = { PATH: process.env['PATH'] ?? '' };
    const finish = ['repair', 'prod', '--finish', '--yes'];
    const runs = [
      { args: ['restore', id, '--only', `namespace/${name}`, '--yes'], killedAt: 'claims' },
      // By then, the claim exists.
      { args: finish, killedAt: '/exec' },
    ];
    for (const { args, killedAt } of runs) {
      const { child, result } = site.cli.start(args, { env });
      relay.before = ({ pathname, searchParams }, { req }) => {
        const isWrite = req.method === 'POST' && !searchParams.has('dryRun');
        if (!pathname.endsWith(killedAt) || !(isWrite || killedAt === '/exec')) return;
        child.kill('SIGKILL');
        throw new Error('killed');
      };
      const { code, out, err } = await result;
      relay.before = undefined;
      assert.equal(code, null, out + err);
      const unfinished = await site.operations.unfinished(
        { cluster: site.cluster },
        site.context(),
      );
      assert.deepEqual(
        unfinished.map(({ halfRestored, unseen }) => ({ halfRestored, unseen })),
        [{ halfRestored: [], unseen: [`volume/${name}/web`] }],
      );
    }
    const { code, out, err } = await site.cli.run(finish, env);
    assert.equal(code, 0, out + err);
    assert.match(out + err, /already has files/);
    assert.equal(await filesIn(disk), newer);
    await untilReady(cluster, name, 'deploy/web');
    assert.deepEqual(
      await site.operations.unfinished({ cluster: site.cluster }, site.context()),
      [],
    );
  });
});
