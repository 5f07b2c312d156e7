import assert from 'node:assert/strict';
import { type RunningKubernetes, sharedKubernetes } from '../../../programs/kubernetes/cluster';
import { useQuickResticKeys } from '../../../programs/storage/restic';
import { waitFor } from '../../../programs/wait';
import { addDisk, claimOf, importRestic, untilReady, userOf } from '../support/disks';
import { ENCRYPTED, KubernetesSite, onlyNamespaces } from '../support/kubernetesSite';
import { importDatabase } from '../support/postgres';

describe('One database of a Redis in a Kubernetes pod @repeatable', function () {
  this.timeout(900_000);
  useQuickResticKeys();
  let cluster: RunningKubernetes;
  let site: KubernetesSite;

  async function cli(...args: string[]): Promise<string> {
    const { out, err, code } = await site.cli.run(args, { PATH: process.env['PATH'] ?? '' });
    assert.equal(code, 0, out + err);
    return out + err;
  }

  async function redis(database: number, ...words: string[]): Promise<string> {
    await untilReady(cluster, 'queue', 'deploy/app');
    const client = ['redis-cli', '-e', '-n', String(database), ...words];
    const command = ['exec', '-n', 'queue', 'deploy/app', '--', ...client];
    return (await waitFor('Redis', () => cluster.kubectl(command), { timeoutMs: 300_000 })).trim();
  }

  before(async () => {
    cluster = await sharedKubernetes();
    await Promise.all([importRestic(cluster), importDatabase(cluster, 'redis:8')]);
    await addDisk(cluster, 'queue');
    const app = userOf('queue', 'app');
    const { spec } = app.spec.template;
    const own = { image: 'redis:8', command: ['redis-server', '--dir', '/files'] };
    spec.containers = spec.containers.map((container) => ({ ...container, ...own }));
    spec.terminationGracePeriodSeconds = 30;
    const namespace = { apiVersion: 'v1', kind: 'Namespace', metadata: { name: 'queue' } };
    await cluster.create(namespace, claimOf('queue', 'app', 'queue'), app);
    site = await KubernetesSite.make(cluster, {
      ...ENCRYPTED,
      ...onlyNamespaces('queue'),
      context: 'test',
      incremental: true,
      databases: true,
    });
  });
  after(async () => {
    await cluster.kubectl(['delete', 'ns', 'queue', '--wait=false']);
    await site.remove();
  });

  it('is restored, and goes back alone', async () => {
    await redis(1, 'set', 'job', 'saved');
    const { manifest } = await site.backUp();
    await redis(1, 'set', 'job', 'newer');
    const printed = await cli('restore', manifest.id, '--only', 'dump/queue/app/redis/1', '--yes');
    assert.equal(await redis(1, 'get', 'job'), 'saved');
    await redis(0, 'set', 'other', 'kept');
    const [, safetyBackup] = /restore (\S+) --go-back/.exec(printed) ?? [];
    assert.ok(safetyBackup, printed);
    await cli('restore', safetyBackup, '--go-back', '--yes');
    assert.equal(await redis(1, 'get', 'job'), 'newer');
    assert.equal(await redis(0, 'get', 'other'), 'kept');
  });
});
