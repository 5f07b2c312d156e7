import assert from 'node:assert/strict';
import { type RunningKubernetes, sharedKubernetes } from '../../../programs/kubernetes/cluster';
import { useQuickResticKeys } from '../../../programs/storage/restic';
import { objectOf } from '../../../support/kubernetes/archives';
import { linesOf, printedBlock } from '../../../support/printedCommands';
import { runPrinted } from '../../cli/support/docsCommands';
import { addDisk, importRestic, untilReady } from '../support/disks';
import { ENCRYPTED, KubernetesSite, onlyNamespaces } from '../support/kubernetesSite';
import { importDatabase, postgresIn, postgresVariables, sqlIn } from '../support/postgres';

const DATABASE = 'dump/kiosk/db-0/postgres/shop';
const NAMESPACES = ['kiosk', 'preview'];
const COUNTS = 'SELECT count(*), (SELECT count(*) FROM orders) FROM customers';
/** It changes with a restart, and with a password. */
const SERVER = `SELECT pg_postmaster_start_time(), rolpassword FROM pg_authid WHERE rolname = 'boss'`;

describe('Tables and single databases on Kubernetes @repeatable', function () {
  this.timeout(900_000);
  useQuickResticKeys();
  let cluster: RunningKubernetes;
  let site: KubernetesSite;
  let backup: string;
  let servers: string[];
  const production = (query: string) => sqlIn(cluster, 'kiosk', query);
  const staging = (query: string) => sqlIn(cluster, 'preview', query);

  async function restore(...args: string[]): Promise<string> {
    const { code, out, err } = await site.cli.run(['restore', ...args, '--yes']);
    assert.equal(code, 0, err + out);
    return err + out;
  }

  before(async () => {
    cluster = await sharedKubernetes();
    await Promise.all([importRestic(cluster), importDatabase(cluster, 'postgres:17')]);
    for (const name of NAMESPACES) {
      await addDisk(cluster, name);
      const env = postgresVariables({ POSTGRES_PASSWORD: `secret-of-${name}` });
      await cluster.create(objectOf('Namespace', name), postgresIn(name, { env }));
    }
    for (const name of NAMESPACES) await untilReady(cluster, name, 'sts/db');
    await production(`CREATE TABLE customers (n int PRIMARY KEY); CREATE TABLE orders (n int);
      INSERT INTO customers SELECT generate_series(1, 100000)`);
    site = await KubernetesSite.make(cluster, {
      ...ENCRYPTED,
      ...onlyNamespaces('kiosk'),
      incremental: true,
      databases: true,
    });
    backup = (await site.backUp()).manifest.id;
    servers = [await production(SERVER), await staging(SERVER)];
  });
  after(async () => {
    await cluster.kubectl(['delete', 'ns', ...NAMESPACES, '--wait=false', '--ignore-not-found']);
    await site.remove();
  });

  it('brings a dropped table back, and keeps the newer rows of others', async () => {
    await production('DROP TABLE customers; INSERT INTO orders VALUES (1)');
    const [, , table = ''] = linesOf(
      printedBlock('docs/kubernetes-volumes.md', 'Restore', { 'dump/shop': 'dump/kiosk' }),
    );
    await runPrinted(site.cli, [table]);
    assert.equal(await production(COUNTS), '100000|1');
  });

  it('loads a database into a renamed namespace that is not backed up, and goes back', async () => {
    await staging('CREATE TABLE drafts AS SELECT 7');
    const printed = await restore(
      backup,
      '--only',
      DATABASE,
      '--rename',
      'namespace/kiosk=preview',
    );
    assert.equal(await staging(COUNTS), '100000|0');
    const [, safetyBackup = ''] =
      /restore\s+(\S+)\s+(--\S+\s+\S+\s+)*--go-back/.exec(printed) ?? [];
    await restore(safetyBackup, '--go-back');
    assert.equal(await staging('TABLE drafts'), '7');
    assert.equal(await production(COUNTS), '100000|1');
  });

  it('has restarted no server, and changed no password', async () => {
    assert.deepEqual([await production(SERVER), await staging(SERVER)], servers);
  });

  it('loads staging in a cluster that lacks the namespace, and backs up no databases', async () => {
    await cluster.kubectl(['delete', 'ns', 'kiosk']);
    await site.configure({ databases: false });
    await restore(backup, '--only', DATABASE, '--into', 'preview');
    assert.equal(await staging(COUNTS), '100000|0');
  });
});
