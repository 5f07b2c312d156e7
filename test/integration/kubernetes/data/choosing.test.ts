import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { type RunningKubernetes, sharedKubernetes } from '../../../programs/kubernetes/cluster';
import { useQuickResticKeys } from '../../../programs/storage/restic';
import { waitFor } from '../../../programs/wait';
import { objectOf } from '../../../support/kubernetes/archives';
import { type ApiRelay, startApiRelay } from '../support/apiRelay';
import { addBoundClaim } from '../support/boundClaim';
import { importRestic, inFolder, lastWriterOf, untilReady, userOf } from '../support/disks';
import {
  ENCRYPTED,
  KubernetesSite,
  onlyNamespaces,
  type SiteBackup,
} from '../support/kubernetesSite';
import { carryOut, changeOf, only, planRestore, restore } from '../support/restoring';

const NAME = 'choosing';
const PATIENT = { timeoutMs: 240_000, everyMs: 200 };

describe('What is read of a Kubernetes claim, and how', function () {
  this.timeout(900_000);
  useQuickResticKeys();
  let cluster: RunningKubernetes;
  let relay: ApiRelay;
  let site: KubernetesSite;
  const env = () => ({ PATH: process.env['PATH'] ?? '' });
  const kubectl = (...args: string[]) => cluster.kubectl(['-n', NAME, ...args]);
  const output = async (...args: string[]) => {
    const { out, err } = await site.cli.run(args, env());
    return out + err;
  };
  const choose = (claim: string, claims: object = {}) =>
    site.configure({ claims: { include: [`${NAME}/${claim}`], ...claims } });
  const volumeOf = async (backup: SiteBackup) => (await site.read(backup)).data?.volumes[0];
  const statesOf = ({ manifest }: SiteBackup) =>
    manifest.inventory?.databases?.map(({ state }) => state);

  before(async () => {
    cluster = await sharedKubernetes();
    await importRestic(cluster);
    await cluster.create(objectOf('Namespace', NAME));
    relay = await startApiRelay(cluster);
    site = await KubernetesSite.make(relay, {
      ...ENCRYPTED,
      ...onlyNamespaces(NAME),
      incremental: true,
    });
  });
  afterEach(() => (relay.before = undefined));
  after(async () => {
    relay.close();
    await kubectl('delete', 'ns', NAME, '--wait=false');
    await site.remove();
  });

  describe('with paths that are left out', () => {
    const ID = `volume/${NAME}/paths`;
    let disk: string;
    let backup: SiteBackup;
    const files = () => inFolder(disk, "find . -type f -printf '%P\\n' | LC_ALL=C sort | xargs");

    before(async () => {
      disk = await addBoundClaim(cluster, NAME, 'paths');
      await inFolder(
        disk,
        'mkdir cache pg .snapshot; for f in a a.log cache/x pg/PG_VERSION pg/1.log app.db app.db-wal .snapshot/own; do echo 1 > $f; done',
      );
      const excludePaths = { [`${NAME}/pa*`]: ['cache/', '*.log', '*-wal', '/typo'] };
      await choose('paths', { excludePaths });
      backup = await site.backUp();
    });

    it('stores the rest and whole databases, and says what it left out', async () => {
      const { id, version, notes } = backup.manifest;
      const listed = (await output('ls', id, `${ID}/`)) + (await output('ls', id, `${ID}/pg/`));
      for (const name of ['pg/1.log', 'app.db-wal', '.snapshot/'])
        assert.ok(listed.includes(name), listed);
      assert.doesNotMatch(listed, /cache|a\.log/);
      assert.equal(backup.manifest.incremental?.contents[0]?.files, 6);
      assert.deepEqual([version, (await site.read(backup)).header.version], [9, 5]);
      assert.match(notes?.join() ?? '', /do not apply to the files of the databases.*paths\/pg/);
      const status = await output('status', 'prod', '--verbose');
      assert.match(status, /match nothing: "\/typo"/);
      assert.match(status, /path\/choosing\/paths\/\*\.log +left out/);
      assert.match(await output('show', backup.path, '--contents'), /LEFT OUT[^]*cache\/ \*\.log/);
    });

    it('keeps them when the claim is replaced, and saves all before', async () => {
      await inFolder(
        disk,
        'mkdir new; for f in a b cache/y new/b.log new/c pg/2.log app.db-journal; do echo 2 > $f; done',
      );
      const named = await planRestore(site, backup, {
        ...only(`${ID}/a.log`, `${ID}/cache`),
        conflict: 'replace',
      });
      for (const name of ['a.log', 'cache'])
        assert.match(changeOf(named, name).reason ?? '', /left it out/);
      const plan = await planRestore(site, backup, { ...only(ID), conflict: 'replace' }, true);
      const { safetyBackup = '' } = await carryOut(site, backup, plan);
      assert.equal(
        await files(),
        '.snapshot/own a a.log app.db app.db-wal cache/x cache/y new/b.log pg/1.log pg/PG_VERSION\n',
      );
      assert.equal(await output('cat', safetyBackup, `${ID}/cache/y`), '2\n');
      const differences = await output('diff', backup.manifest.id, safetyBackup);
      assert.match(differences, /\+ volume\/choosing\/paths\/pg\/2\.log/);
      assert.doesNotMatch(differences, /cache|[ab]\.log/);
    });

    it('is at risk when a pattern is removed, until the next backup', async () => {
      await choose('paths');
      assert.match(await output('status', 'prod'), /you have changed "claims.excludePaths/);
    });

    it("leaves a filer's snapshots alone, also if the backup is from another disk", async () => {
      const filer = await addBoundClaim(cluster, NAME, 'filer');
      await inFolder(filer, 'echo 1 > file');
      await choose('filer');
      const earlier = await site.backUp();
      await inFolder(filer, 'mkdir .snapshot');
      const later = await site.backUp();
      assert.match(later.manifest.notes?.join() ?? '', /filer\/\.snapshot is left out/);
      for (const made of [earlier, later]) {
        await inFolder(
          filer,
          'mkdir -p .snapshot/hourly; echo 1 | tee newer > .snapshot/hourly/file',
        );
        await restore(site, made, { ...only(`volume/${NAME}/filer`), conflict: 'replace' });
        assert.equal(
          await inFolder(filer, 'find . -type f | LC_ALL=C sort | xargs'),
          './.snapshot/hourly/file ./file\n',
        );
      }
    });

    it('reads the claim again if the connection to its helper is cut', async () => {
      let hasCut = false;
      relay.before = ({ search }, { req }) => {
        if (hasCut || !search.includes('backup') || !search.includes('--json')) return;
        hasCut = true;
        const { socket } = req;
        const sent = socket.bytesWritten;
        void waitFor(
          'the upgrade',
          () => Promise.resolve(socket.bytesWritten > sent || undefined),
          { ...PATIENT, everyMs: 5 },
        ).then(() => socket.destroy());
      };
      const { manifest } = await site.backUp();
      assert.deepEqual([hasCut, manifest.gaps, manifest.version], [true, undefined, 9]);
    });
  });

  describe('with commands in its pod', () => {
    let disk: string;
    const annotate = (before: string, after: string) =>
      kubectl(
        'annotate',
        'pod',
        '-l',
        'app=hooks',
        '--overwrite',
        `cluster-backup.before=${before}`,
        `cluster-backup.after=${after}`,
      );
    const state = () => readFile(join(disk, 'state'), 'utf8');
    const PAUSE = 'echo paused > /files/state';
    const GO = 'echo running > /files/state';

    before(async () => {
      disk = await addBoundClaim(cluster, NAME, 'hooks');
      await inFolder(disk, 'echo 17 > PG_VERSION; echo running > state');
      await cluster.create(userOf(NAME, 'hooks'));
      await untilReady(cluster, NAME, 'deploy/hooks');
      await choose('hooks');
    });

    it('is read between them, and its database counts as safe', async () => {
      await annotate(PAUSE, GO);
      const backup = await site.backUp();
      assert.deepEqual([backup.manifest.gaps, backup.manifest.notes], [undefined, undefined]);
      assert.equal(
        await output('cat', backup.manifest.id, `volume/${NAME}/hooks/state`),
        'paused\n',
      );
      assert.equal(await state(), 'running\n');
      assert.deepEqual(
        [(await volumeOf(backup))?.pausedBy, statesOf(backup)],
        ['commands', ['quiet']],
      );
    });

    it('counts as in use if the writes go on', async () => {
      await annotate(
        '(while [ ! -e /tmp/end ]; do date > /files/busy; sleep 0.2; done) >/dev/null 2>&1 &',
        'touch /tmp/end',
      );
      const backup = await site.backUp();
      assert.match(backup.manifest.notes?.join() ?? '', /Read while in use/);
      assert.deepEqual(statesOf(backup), ['live']);
    });

    it('is not green if one fails, and runs the second anyway', async () => {
      await annotate(PAUSE, 'echo no such table >&2; exit 8');
      const said = await output('backup', 'prod');
      assert.match(said, /: no such table/);
      assert.doesNotMatch(said, /no longer has/);
      await annotate(`${PAUSE}; exit 7`, `${GO}; exit 8`);
      const backup = await site.backUp();
      assert.match(
        backup.manifest.gaps?.[0]?.text ?? '',
        /has the files.*after.*exited with 8.*before.*exited with 7/,
      );
      assert.deepEqual([await state(), (await volumeOf(backup))?.wasInUse], ['running\n', true]);
    });

    for (const signal of ['SIGINT', 'SIGKILL'] as const)
      it(`runs the second after ${signal}`, async () => {
        await annotate(PAUSE, GO);
        const { child, result } = site.cli.start(['backup', 'prod'], { env: env() });
        let seen: string | undefined;
        relay.before = async ({ search }) => {
          if (!decodeURIComponent(search).includes('touch+/tmp/paused')) return;
          seen = await state();
          child.kill(signal);
        };
        await result;
        assert.equal(seen, 'paused\n');
        await waitFor(
          'the second command',
          async () => (await state()) === 'running\n' || undefined,
          PATIENT,
        );
      });
  });

  describe('with a stop', () => {
    const ID = `volume/${NAME}/stop`;
    const replicas = () =>
      kubectl('get', 'deploy/stop', '-o', 'jsonpath={.spec.replicas}{.metadata.labels}');

    /** Starts a backup, and signals it at its first request after the stop. Polling could miss a short stop. */
    async function signalAtStop(signal: NodeJS.Signals) {
      const earlier = relay.requests.length;
      const isScaling = (request: string) => /^(PATCH|PUT) .*\/deployments\/stop/.test(request);
      const { child, result } = site.cli.start(['backup', 'prod'], { env: env() });
      const signalled = new Promise<void>((resolve) => {
        relay.before = async () => {
          if (!relay.requests.slice(earlier).some(isScaling)) return;
          if (!(await replicas()).startsWith('0') || child.killed) return;
          relay.before = undefined;
          child.kill(signal);
          resolve();
        };
      });
      assert.equal(await Promise.race([signalled, result]), undefined);
      return { child, result };
    }

    before(async () => {
      const disk = await addBoundClaim(cluster, NAME, 'stop');
      const second = await addBoundClaim(cluster, NAME, 'stop-alone', {
        accessModes: ['ReadWriteOncePod'],
      });
      await inFolder(disk, 'echo 17 > PG_VERSION');
      await inFolder(second, 'echo alone > file');
      const workload = lastWriterOf(NAME, 'stop');
      const { spec } = workload.spec.template;
      spec.volumes.push({ name: 'alone', persistentVolumeClaim: { claimName: 'stop-alone' } });
      spec.containers[0]?.volumeMounts.push({ name: 'alone', mountPath: '/alone' });
      await cluster.create(workload);
      await choose('stop*', { stop: [`${NAME}/stop*`] });
    });
    beforeEach(() => untilReady(cluster, NAME, 'deploy/stop'));

    it('has the last write and a ReadWriteOncePod claim, from one stop', async () => {
      const backup = await site.backUp();
      const { id, gaps, notes } = backup.manifest;
      assert.deepEqual([gaps, notes, statesOf(backup)], [undefined, undefined, ['quiet']]);
      assert.equal(await output('cat', id, `${ID}/last`), 'order\n');
      assert.equal(await output('cat', id, `${ID}-alone/file`), 'alone\n');
      assert.equal(await replicas(), '1');
      // Each change of the replicas is a generation.
      assert.equal(
        await kubectl('get', 'deploy/stop', '-o', 'jsonpath={.metadata.generation}'),
        '3',
      );
    });

    it('starts the workload after a cancel, and shows it after a kill until it is started', async () => {
      for (const signal of ['SIGINT', 'SIGKILL'] as const) {
        await untilReady(cluster, NAME, 'deploy/stop');
        const { result } = await signalAtStop(signal);
        await result;
        assert.equal((await replicas())[0], signal === 'SIGINT' ? '1' : '0');
      }
      const NAMED = /Stopped by a backup or a restore: Deployment choosing\/stop/;
      const status = await site.cli.run(['status', 'prod', '--timeout', '120'], env());
      assert.match(status.out, NAMED);
      assert.equal(status.code, 4);
      assert.match(await output('diff', 'prod'), /deployments.apps\/stop is stopped/);
      const listed = await output('status', '--timeout', '120');
      assert.match(listed, NAMED);
      await output(...(/"cluster-backup (repair[^"]*)"/.exec(listed)?.[1]?.split(' ') ?? []));
      assert.equal(await replicas(), '1');
    });

    describe('whose machine sleeps', () => {
      const LEASE = 'cluster-backup/stopped-until';
      let other: KubernetesSite;
      const onOther = async (...args: string[]) => {
        const { out, err } = await other.cli.run(args, env());
        return out + err;
      };
      const setLease = (value: string) =>
        kubectl('label', '--overwrite', 'deploy/stop', `${LEASE}=${value}`);

      before(async () => {
        await kubectl('delete', 'pod/bare', '--ignore-not-found');
        other = await KubernetesSite.make(relay, {
          ...ENCRYPTED,
          ...onlyNamespaces(NAME),
          incremental: true,
        });
      });
      after(() => other.remove());

      it('is ended by another machine after its deadline, is not green, and keeps a later stop', async () => {
        const { child, result } = await signalAtStop('SIGSTOP');
        try {
          const lease = /stopped-until":"(\d+)\.(\w+)/;
          const [, until, id] = lease.exec(await replicas()) ?? assert.fail('No deadline is set.');
          await setLease(`${until}0.${id}`);
          const listed = await onOther('status', '--timeout', '120');
          const repair = /"cluster-backup (repair[^"]*)"/.exec(listed)?.[1]?.split(' ');
          assert.ok(repair, listed);
          await onOther(...repair);
          assert.match(await replicas(), /^0/);
          await setLease(`1.${id}`);
          await onOther(...repair);
          assert.equal(await replicas(), '1');
          await kubectl('scale', 'deploy/stop', '--replicas=0');
          await kubectl('label', 'deploy/stop', 'cluster-backup/replicas=1', `${LEASE}=1.later`);
        } finally {
          child.kill('SIGCONT');
        }
        const { code, err } = await result;
        assert.match(
          err,
          /stay stopped if this machine sleeps[^]*(ended before everything was read|began to use it)/,
        );
        assert.equal(code, 4);
        assert.match(await replicas(), /^0.*"1\.later"/);
        await onOther('repair', 'prod', '--clean-up');
        assert.equal(await replicas(), '1');
      });
    });

    it('does not stop a workload whose new pods would be refused', async () => {
      const LEVEL = 'pod-security.kubernetes.io/enforce';
      const pods = () => kubectl('get', 'pods', '-l', 'app=stop', '-o', 'name');
      const before = await pods();
      await kubectl('label', 'ns', NAME, `${LEVEL}=restricted`);
      const { code, err } = await site.cli
        .run(['backup', 'prod'], env())
        .finally(() => kubectl('label', 'ns', NAME, `${LEVEL}-`));
      assert.match(err, /Deployment choosing\/stop would not start again.*PodSecurity/);
      assert.doesNotMatch(err, /no longer has|Add it to/);
      assert.match(err, /incomplete/i);
      assert.deepEqual([code, await pods()], [4, before]);
    });

    it('says first that a workload does not run again', async () => {
      const disk = await addBoundClaim(cluster, NAME, 'once');
      await inFolder(disk, 'echo 1 > file');
      const workload = lastWriterOf(NAME, 'once');
      const [container] = workload.spec.template.spec.containers;
      container?.command.splice(2, 1, `[ ! -e /files/last ] || exit 3; ${container.command[2]}`);
      await cluster.create(workload);
      await untilReady(cluster, NAME, 'deploy/once');
      await choose('once', { stop: [`${NAME}/once`] });
      const { code, err } = await site.cli.run(['backup', 'prod'], env());
      await kubectl('delete', 'deploy/once');
      assert.match(/^Warning: .*/m.exec(err)?.[0] ?? err, /choosing\/once does not run again/);
      assert.equal(code, 4);
      assert.match(await output('status', 'prod'), /At risk[^]*does not run again/);
    });

    it("reads a claim whose pod can't be stopped while it is in use, and is not green", async () => {
      const { spec } = userOf(NAME, 'stop').spec.template;
      await cluster.create({ ...objectOf('Pod', `${NAME}/bare`), spec });
      await kubectl('wait', '--for=condition=Ready', '--timeout=5m', 'pod/bare');
      await choose('stop', { stop: [`${NAME}/stop`] });
      const backup = await site.backUp();
      assert.match(backup.manifest.gaps?.[0]?.text ?? '', /stop has failed\. The pod bare uses it/);
      assert.deepEqual([(await volumeOf(backup))?.wasInUse, await replicas()], [true, '1']);
    });
  });
});
