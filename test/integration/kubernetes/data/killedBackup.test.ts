import assert from 'node:assert/strict';
import { existsSync, watch } from 'node:fs';
import { readdir } from 'node:fs/promises';
import { join } from 'node:path';
import { type RunningKubernetes, sharedKubernetes } from '../../../programs/kubernetes/cluster';
import { useQuickResticKeys } from '../../../programs/storage/restic';
import { waitFor } from '../../../programs/wait';
import { pickScenarios, testsAllCrashes } from '../../../support/crash/points';
import { objectOf } from '../../../support/kubernetes/archives';
import { type ApiRelay, startApiRelay } from '../support/apiRelay';
import { addBoundClaim } from '../support/boundClaim';
import { importRestic, inFolder, untilReady, userOf } from '../support/disks';
import {
  ENCRYPTED,
  KubernetesSite,
  onlyNamespaces,
  type SiteBackup,
} from '../support/kubernetesSite';

const NAME = 'killed-backup';
const FIELDS = { ...ENCRYPTED, ...onlyNamespaces(NAME), incremental: true };
/** A step is the nth request of a kind, or the nth new file in a folder of the repository. */
const DUMP_STEPS = ['exec 1', 'locks 1', 'index 1', 'snapshots 1'];
const VOLUME_STEPS = [
  'POST jobs 1',
  'waiting 1',
  'exec 2',
  'exec 3',
  'exec 4',
  'locks 2',
  'index 2',
  'snapshots 2',
  'DELETE jobs 1',
];
const STEPS = [...DUMP_STEPS, ...VOLUME_STEPS];
/** The mark of a restic on this machine, with its process ID. See `markProcess`. */
const LOCAL_RESTIC_MARK = /^process\.\d+\.[0-9a-f]+\.(\d+)\.[0-9a-f]+$/;

describe('A backup of Kubernetes claims that is killed', function () {
  this.timeout(1_800_000);
  useQuickResticKeys();
  let cluster: RunningKubernetes;
  let relay: ApiRelay;
  let site: KubernetesSite;
  let first: SiteBackup;
  let disk: string;
  let repository: string;
  let firstRequests: string[];
  const kubectl = (line: string) => cluster.kubectl([...line.split(' '), '-n', NAME]);
  const env = () => ({ PATH: process.env['PATH'] ?? '' });
  const untilNoHelper = () =>
    waitFor(
      'the helpers to be deleted',
      async () => (await kubectl('get jobs,pods,secrets -l !app -o name')) === '' || undefined,
      { timeoutMs: 600_000, everyMs: 1000 },
    );

  before(async () => {
    cluster = await sharedKubernetes();
    await importRestic(cluster);
    await cluster.create(objectOf('Namespace', NAME));
    disk = await addBoundClaim(cluster, NAME, 'web');
    await inFolder(disk, 'printf first > changing');
    await cluster.create(userOf(NAME, 'web', { 'cluster-backup.dump': 'head -c 99 /dev/urandom' }));
    await untilReady(cluster, NAME, 'deploy/web');
    relay = await startApiRelay(cluster);
    site = await KubernetesSite.make(relay, { ...FIELDS, claims: { parallel: 1 } });
    first = await site.backUp();
    assert.equal(first.manifest.gaps, undefined);
    firstRequests = [...relay.requests];
    const name = first.manifest.incremental?.repositories[0]?.name ?? '';
    repository = join(site.cli.backupFolder, 'prod', 'restic', name);
  });
  after(async () => {
    relay.close();
    await kubectl(`delete ns ${NAME} --wait=false`);
    await site.remove();
  });

  async function isLocalResticRunning(): Promise<boolean> {
    const marks = await readdir(join(repository, 'runs'));
    const pids = marks.flatMap((mark) => LOCAL_RESTIC_MARK.exec(mark)?.[1] ?? []);
    return pids.some((pid) => existsSync(`/proc/${pid}`));
  }

  async function untilLocalRestic(state: 'runs' | 'has ended'): Promise<void> {
    const isReached = async () => (await isLocalResticRunning()) === (state === 'runs');
    await waitFor(`a restic that ${state}`, async () => (await isReached()) || undefined, {
      timeoutMs: 60_000,
    });
  }

  async function killAt(step: string): Promise<void> {
    await inFolder(disk, 'head -c 1M /dev/urandom > changing');
    const known = new Set(await readdir(repository, { recursive: true }));
    const { child, result } = site.cli.start(['backup', 'prod'], { env: env() });
    const seen: string[] = [];
    const reach = (kind: string) => {
      seen.push(kind);
      const count = seen.filter((seenKind) => seenKind === kind).length;
      return `${kind} ${count}` === step && child.kill('SIGKILL');
    };
    relay.before = async ({ pathname, search }, { req: { method = '' } }) => {
      // The dump starts together with its restic. Until that has a mark, its lock is deleted only after 30 minutes.
      if (step === 'exec 1' && pathname.endsWith('/exec')) await untilLocalRestic('runs');
      const isKilled =
        (pathname.endsWith('/exec') && reach('exec')) ||
        (pathname.includes('/jobs') && reach(`${method} jobs`)) ||
        (search.includes('job-name') && reach('waiting'));
      if (isKilled) throw new Error('cut off');
    };
    const watchers = ['locks', 'index', 'snapshots'].map((folder) =>
      watch(join(repository, folder), (_, name) => {
        const path = join(folder, name ?? '');
        if (name?.length === 64 && !known.has(path)) reach(folder);
        known.add(path);
      }),
    );
    const { code, err } = await result;
    for (const watcher of watchers) watcher.close();
    relay.before = undefined;
    assert.equal(code, null, `${step}: ${err}`);
    // The dump's restic outlives the killed run, and its lock must stay for that long.
    await untilLocalRestic('has ended');
  }

  it('has one order of steps, because "parallel" is 1', () => {
    // Nothing waits for the deletion of an idle helper.
    assert.match(
      firstRequests.flatMap((request) => /^DELETE|exec/.exec(request)?.[0] ?? []).join(' '),
      /^exec exec exec (DELETE exec|exec DELETE)$/,
    );
  });

  it('at any step loses no earlier backup, and the next run leaves no Job, pod or lock', async () => {
    for (const [at, step] of pickScenarios(STEPS).entries()) {
      if (at > 0) await site.cli.json(['repair', 'prod', '--clean-up'], env());
      assert.equal(await kubectl('get jobs -o name'), '', `before ${step}`);
      await killAt(step);
    }
    assert.equal((await site.backUp()).manifest.gaps, undefined);
    assert.equal(await kubectl('get jobs -o name'), '');
    assert.deepEqual(await readdir(join(repository, 'locks')), []);
    const file = `volume/${NAME}/web/changing`;
    assert.equal((await site.cli.run(['cat', first.manifest.id, file], env())).out, 'first');
    await untilNoHelper();
  });

  // It takes over two minutes.
  if (testsAllCrashes()) {
    it('loses its helper at the deadline without a next run, while a running backup keeps its own', async () => {
      await killAt('locks 2');
      assert.notEqual(await kubectl('get jobs -o name'), '');
      const claims = { startSeconds: 135, resources: { requests: { cpu: '9999' } } };
      const other = await KubernetesSite.make(cluster, { ...FIELDS, claims });
      const { manifest } = await other.backUp().finally(() => other.remove());
      assert.match(
        manifest.gaps?.[0]?.text ?? '',
        /not start within 135 seconds.*Insufficient cpu/,
      );
      await untilNoHelper();
    });
  }
});
