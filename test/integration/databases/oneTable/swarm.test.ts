import assert from 'node:assert/strict';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { loadDatabaseImages } from '../../../programs/databases/images';
import type { RunningEngine } from '../../../programs/docker/engine';
import { importRelayImage } from '../../../programs/docker/nodeImage';
import { startSwarm, type RunningSwarm } from '../../../programs/docker/swarm';
import { temporaryFolder } from '../../../programs/folders';
import { waitFor } from '../../../programs/wait';
import { CliWorkspace } from '../../cli/support/cliWorkspace';
import { outputSchemas } from '../../cli/support/outputSchemas';

const TABLE = 'dump/shop_db/postgres/shop/customers';
const STACKS = ['shop', 'staging'];
const COUNTS = 'SELECT count(*), (SELECT count(*) FROM orders) FROM customers';
/** It changes with a restart, and with a password. */
const SERVER = `SELECT pg_postmaster_start_time(), rolpassword FROM pg_authid WHERE rolname = 'postgres'`;

const stackFile = (name: string) => `version: '3.8'
services:
  db:
    image: postgres:17
    environment: { POSTGRES_PASSWORD: secret-of-${name}, POSTGRES_DB: shop }
    volumes: ['db:/var/lib/postgresql/data']
    deploy: { endpoint_mode: dnsrr, placement: { constraints: [node.role == worker] } }
volumes: { db: {} }
`;

describe('One table on a worker that only the relay reaches @repeatable', () => {
  let folder: Awaited<ReturnType<typeof temporaryFolder>>;
  let swarm: RunningSwarm;
  let worker: RunningEngine;
  let cli: CliWorkspace;
  let backup: string;
  let servers: string[];

  async function sql(stack: string, text: string): Promise<string> {
    const task = (await worker.docker('ps', '-q', '-f', `name=^${stack}_db`)).trim();
    const client = ['psql', '-h', '127.0.0.1', '-XAtqU', 'postgres', '-c', text, 'shop'];
    return (await worker.docker('exec', task, ...client)).trim();
  }

  const readServers = () => Promise.all(STACKS.map((stack) => sql(stack, SERVER)));

  async function restoreTable(...args: string[]): Promise<void> {
    const { code, out, err } = await cli.run([
      'restore',
      backup,
      '--only',
      TABLE,
      '--yes',
      ...args,
    ]);
    assert.equal(code, 0, err + out);
  }

  before(async () => {
    folder = await temporaryFolder('table');
    swarm = await startSwarm(2, { workers: 1 });
    const manager = swarm.managers[0] ?? assert.fail();
    worker = swarm.workers[0] ?? assert.fail();
    await importRelayImage(swarm.engines);
    await loadDatabaseImages(worker, 'postgres:17');
    for (const stack of STACKS) {
      const file = join(folder.path, `${stack}.yaml`);
      await writeFile(file, stackFile(stack));
      await manager.docker('stack', 'deploy', '--resolve-image=never', '-c', file, stack);
    }
    servers = await waitFor('the databases', readServers, { timeoutMs: 180_000, everyMs: 500 });
    for (const stack of STACKS)
      await sql(stack, 'CREATE TABLE customers (n int PRIMARY KEY); CREATE TABLE orders (n int)');
    await sql('shop', 'INSERT INTO customers SELECT generate_series(1, 100000)');
    cli = new CliWorkspace(folder.path);
    await cli.configure({
      prod: { system: 'swarm', host: manager.host, relay: true },
    });
    const created = await cli.json(['backup', 'prod', '--no-part', 'images']);
    backup = outputSchemas.create.parse(created).backup.manifest.id;
  });
  after(async () => {
    await swarm.stop();
    await folder.remove();
  });

  it('comes back after it was dropped, and the newer rows of others stay', async () => {
    await sql('shop', 'DROP TABLE customers; INSERT INTO orders VALUES (1)');
    await restoreTable();
    assert.equal(await sql('shop', COUNTS), '100000|1');
  });

  it('goes into another stack only', async () => {
    await sql('shop', 'DELETE FROM customers WHERE n > 10');
    await restoreTable('--into', 'staging', '--conflict', 'replace');
    assert.equal(await sql('staging', COUNTS), '100000|0');
    assert.equal(await sql('shop', COUNTS), '10|1');
  });

  it('has restarted no task, and changed no password', async () => {
    assert.deepEqual(await readServers(), servers);
  });
});
