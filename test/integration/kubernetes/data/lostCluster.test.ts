import assert from 'node:assert/strict';
import { exists } from '../../../programs/folders';
import { type RunningKubernetes, startKubernetes } from '../../../programs/kubernetes/cluster';
import { NODE_ADDRESS } from '../../../programs/kubernetes/credentials';
import { startRelay } from '../../../programs/relay';
import { type RunningMinio, startMinio } from '../../../programs/storage/minio';
import { waitFor } from '../../../programs/wait';
import { objectOf } from '../../../support/kubernetes/archives';
import { CLI } from '../../cli/support/cliWorkspace';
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
import { ENCRYPTED, KubernetesSite } from '../support/kubernetesSite';
import { importDatabase, postgresIn, sqlIn } from '../support/postgres';
import { run } from '../../../programs/processes';

const FIRST_ROWS = 20_000;
const WRITE = `do $$ begin loop
insert into orders select max(n) + 1, md5(random()::text) from orders; commit; perform pg_sleep(0.02);
end loop; end $$`;

describe('A Kubernetes cluster that is lost with its disks @repeatable', function () {
  this.timeout(1_800_000);
  let minio: RunningMinio;
  let cluster: RunningKubernetes;
  let site: KubernetesSite;
  const running: { stop: () => Promise<void> }[] = [];

  const sql = (query: string) => sqlIn(cluster, 'shop', query);
  const countRows = async () => Number(await sql('select count(*) from orders'));

  /** Runs in the node's network, so that the bucket has the same address as for the pods. */
  function cli(...args: string[]): Promise<string> {
    const env = site.cli.environment({ ...minio.env, PATH: process.env['PATH'] ?? '' });
    return run(
      'nsenter',
      ['-t', String(cluster.node.pid), '--net', process.execPath, CLI, ...args],
      { env },
    );
  }

  /** @returns the empty disk for the files */
  async function startCluster(): Promise<string> {
    running.push((cluster = await startKubernetes({ parts: 'node' })));
    const inside = { network: cluster.node.pid, address: '0.0.0.0', port: 9000 };
    running.push(
      await startRelay(cluster.folder, inside, { port: Number(new URL(minio.endpoint).port) }),
    );
    await importRestic(cluster);
    await importDatabase(cluster, 'postgres:17');
    await site.configure({ kubeconfig: cluster.kubeconfig });
    await addDisk(cluster, 'shop');
    return addDisk(cluster, 'uploads');
  }

  async function deleteCluster(): Promise<void> {
    for (const part of running.splice(0).reverse()) await part.stop();
  }

  before(async () => {
    minio = await startMinio();
    site = await KubernetesSite.make(
      { kubeconfig: 'none-yet' },
      {
        ...ENCRYPTED,
        namespaces: { include: ['shop'] },
        databases: true,
        incremental: {
          repository: `s3://${minio.bucket}/data?endpoint=http://${NODE_ADDRESS}:9000`,
        },
      },
    );
  });
  after(() => Promise.all([deleteCluster(), minio.stop(), site.remove()]));

  it('comes back from a bucket with its pods, files and rows, with default options', async () => {
    const oldDisk = await startCluster();
    await inFolder(oldDisk, UNUSUAL_FILES);
    await cluster.create(
      objectOf('Namespace', 'shop'),
      postgresIn('shop'),
      claimOf('shop', 'uploads', 'uploads'),
      userOf('shop', 'uploads'),
    );
    for (const name of ['sts/db', 'deploy/uploads']) await untilReady(cluster, 'shop', name);
    await sql(`create table orders (n int primary key, item text);
      insert into orders select n, md5(random()::text) from generate_series(1, ${FIRST_ROWS}) n;
      create unlogged table carts as select 'in no log' as item`);
    // It ends with the cluster.
    const writer = sql(WRITE).catch(() => undefined);
    await waitFor('new rows', async () => (await countRows()) > FIRST_ROWS || undefined, {
      timeoutMs: 300_000,
    });
    const files = await filesIn(oldDisk);
    const committed = await countRows();

    await cli('backup', 'prod');
    const dump = await cli('cat', 'prod', 'dump/shop/db-0/postgres');
    const dumped = dump.match(/^\d+\t\w{32}$/gm) ?? [];
    assert.ok(committed <= dumped.length && dumped.length < (await countRows()));
    assert.match(await minio.mc('ls', '-r', `minio/${minio.bucket}/data`), /snapshots\//);
    await deleteCluster();
    await writer;
    assert.equal(await exists(oldDisk), false);

    const newDisk = await startCluster();
    await cli('restore', 'prod', '--yes');

    for (const name of ['sts/db', 'deploy/uploads']) await untilReady(cluster, 'shop', name);
    assert.equal(await filesIn(newDisk), files);
    assert.match(await cluster.kubectl(['logs', '-n', 'shop', 'deploy/uploads']), /sparse/);
    // The files are newer than the dump.
    const restored = new Set((await sql('copy orders to stdout')).split('\n'));
    assert.ok(dumped.every((row) => restored.has(row)));
    assert.equal((await sql('table carts')).trim(), 'in no log');
    assert.match(dump, /^in no log$/m);
    assert.equal(await cluster.kubectl(['get', 'jobs,secrets', '-n', 'shop', '-o', 'name']), '');
  });
});
