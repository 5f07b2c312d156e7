import assert from 'node:assert/strict';
import { watch } from 'node:fs';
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
/** The nth request of a kind, or the nth new file in a folder of the repository: first of the volume, then of the dump. */
const STEPS = [
  ...[
    'POST jobs 1',
    'waiting 1',
    'exec 1',
    'exec 2',
    'exec 3',
    'locks 1',
    'index 1',
    'snapshots 1',
  ],
  ...['DELETE jobs 1', 'exec 4', 'index 2', 'snapshots 2'],
];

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

  async function killAt(step: string): Promise<void> {
    await inFolder(disk, 'head -c 1M /dev/urandom > changing');
    const known = new Set(await readdir(repository, { recursive: true }));
    const { child, result } = site.cli.start(['create', 'prod'], { env: env() });
    const seen: string[] = [];
    const reach = (kind: string) => {
      seen.push(kind);
      return (
        `${kind} ${seen.filter((one) => one === kind).length}` === step && child.kill('SIGKILL')
      );
    };
    relay.before = ({ pathname, search }, { req: { method = '' } }) => {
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
      if (at > 0) await site.cli.json(['resume', 'prod'], env());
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
      await killAt('locks 1');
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
