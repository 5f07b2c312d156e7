import assert from 'node:assert/strict';
import { mkdir, readFile, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { loadDatabaseImages } from '../../../programs/databases/images';
import { SMALL_LOG } from '../../../programs/databases/postgres';
import type { RunningEngine } from '../../../programs/docker/engine';
import { runInNode } from '../../../programs/docker/labNode';
import { importRelayImage } from '../../../programs/docker/nodeImage';
import { startSwarm, type RunningSwarm } from '../../../programs/docker/swarm';
import { temporaryFolder } from '../../../programs/folders';
import { waitFor } from '../../../programs/wait';
import { CliWorkspace } from '../../cli/support/cliWorkspace';
import { outputSchemas } from '../../cli/support/outputSchemas';
import { relayObjects } from '../support/relayObjects';

const PATIENCE = { timeoutMs: 180_000, everyMs: 500 };
const PSQL = 'psql -h 127.0.0.1 -U postgres -XAtq';
/** Each order is counted in the same transaction, so a consistent database has equal numbers. */
const ORDER = 'BEGIN; INSERT INTO orders DEFAULT VALUES; UPDATE total SET n = n + 1; COMMIT;';

const stackFile = (db: RunningEngine, web: RunningEngine, share: string) => `version: '3.8'
services:
  db:
    image: postgres:17
    environment: { POSTGRES_PASSWORD: secret, POSTGRES_INITDB_ARGS: '${SMALL_LOG}' }
    volumes: ['db:/var/lib/postgresql/data', 'media:/media']
    deploy: { endpoint_mode: dnsrr, placement: { constraints: [node.hostname == ${db.hostname}] } }
  web:
    image: shell:1
    command: [sleep, '9999']
    secrets: [key]
    volumes: ['uploads:/uploads', 'media:/media']
    deploy: { endpoint_mode: dnsrr, placement: { constraints: [node.hostname == ${web.hostname}] } }
volumes: { db: {}, uploads: {}, media: { driver_opts: { type: none, o: bind, device: ${share} } } }
secrets: { key: { file: ./key } }
`;

describe('A swarm of which only one manager’s socket is known @repeatable', function () {
  this.timeout(600_000);
  let folder: Awaited<ReturnType<typeof temporaryFolder>>;
  let swarm: RunningSwarm;
  let manager: RunningEngine;
  let cli: CliWorkspace;
  let backup: string;
  let upload: string;
  let ordersBefore: number;
  const exported = () => join(folder.path, 'exported');
  const share = () => join(folder.path, 'share');

  /** The images are on each node, as if in a registry. */
  async function startNewSwarm(): Promise<void> {
    swarm = await startSwarm(3, { workers: 2 });
    manager = swarm.managers[0] ?? assert.fail();
    await importRelayImage(swarm.engines);
    // Each node mounts one folder, as it would mount an NFS export.
    for (const { node } of swarm.engines)
      await runInNode(node, 'mount', '--bind', exported(), share());
    for (const engine of swarm.workers) {
      await engine.importBusybox('shell:1');
      await loadDatabaseImages(engine, 'postgres:17');
    }
  }

  function inService(name: string, script: string): Promise<string> {
    const tryEachWorker = async () => {
      for (const engine of swarm.workers.filter((worker) => worker.pid() !== undefined)) {
        const task = (await engine.docker('ps', '-q', '-f', `name=^shop_${name}`)).trim();
        if (task !== '') return (await engine.docker('exec', task, 'sh', '-c', script)).trim();
      }
      return undefined;
    };
    return waitFor(script, tryEachWorker, PATIENCE);
  }

  const sql = (text: string) => inService('db', `${PSQL} -c '${text}'`);

  async function succeed(...args: string[]): Promise<string> {
    const { code, out, err } = await cli.run(args);
    assert.equal(code, 0, err + out);
    return out;
  }

  async function restoreAsProposed(...answers: string[]): Promise<void> {
    const { out, err } = await cli.run(['restore', backup, '--to', 'prod', '--dry-run']);
    const [, printed] = /To continue, run:\s+cluster-backup (.*)/.exec(out + err) ?? [];
    assert.ok(printed, err + out);
    await succeed(
      ...printed.replace('--dry-run', '--yes').split(' '),
      '--conflict',
      'skip',
      ...answers,
    );
    assert.equal(await sql('SELECT count(*) = (TABLE total) FROM orders'), 't');
    assert.ok(Number(await sql('TABLE total')) >= ordersBefore);
    assert.equal(await inService('web', 'md5sum /uploads/photo'), upload);
    assert.equal(
      await inService('web', 'nc db 5432 </dev/null && cat /run/secrets/key'),
      'made up',
    );
  }

  before(async () => {
    folder = await temporaryFolder('relay');
    cli = new CliWorkspace(join(folder.path, 'operator'), {
      CLUSTER_BACKUP_SECRET_PROD_PASSPHRASE: 'a long passphrase',
    });
    for (const path of [cli.folder, exported(), share()]) await mkdir(path);
    await writeFile(join(exported(), 'saved'), 'saved');
    await startNewSwarm();
    // As Docker advises. The new swarm of the last test has an active manager.
    await manager.docker('node', 'update', '--availability', 'drain', manager.hostname);
    const [db, web] = swarm.workers;
    assert.ok(db && web);
    const file = join(folder.path, 'stack.yaml');
    await writeFile(file, stackFile(db, web, share()));
    await writeFile(join(folder.path, 'key'), 'made up');
    await manager.docker('stack', 'deploy', '--resolve-image=never', '-c', file, 'shop');
    await sql('CREATE TABLE orders (id serial); CREATE TABLE total AS SELECT 0 n');
    await inService(
      'db',
      `(while echo '${ORDER}'; do sleep 0.1; done | ${PSQL}) >/dev/null 2>&1 &`,
    );
    await inService('web', 'head -c 20000000 /dev/urandom >/uploads/photo');
    upload = await inService('web', 'md5sum /uploads/photo');
  });

  after(async () => {
    await swarm.stop();
    await folder.remove();
  });

  it('has the data of its workers in the first backup, and nothing of the relay', async () => {
    const connection = ['--system', 'swarm', '--set', `host=${manager.host}`];
    await succeed('init', 'prod', ...connection, '--encrypt');
    ordersBefore = Number(await sql('TABLE total'));
    const created = await succeed('backup', 'prod', '--no-part', 'images', '--json');
    backup = outputSchemas.create.parse(JSON.parse(created)).backup.manifest.id;
    assert.ok(Number(await sql('TABLE total')) > ordersBefore);
    for (const kind of ['service/', 'secret/', 'network/']) {
      const listed = await succeed('ls', backup, kind);
      assert.match(listed, /shop_/);
      assert.doesNotMatch(listed, /relay/);
    }
    const isGone = async () => (await relayObjects(swarm)).length === 0 || undefined;
    await waitFor('the relay to end', isGone, { timeoutMs: 60_000 });
  });

  it('gets the database of a lost worker back, and keeps the newer files of a share', async () => {
    await swarm.workers[0]?.setCable(false);
    await swarm.workers[0]?.stopDaemon();
    const isDown = async () => (await manager.docker('node', 'ls')).includes('Down') || undefined;
    await waitFor('the worker to be down', isDown, PATIENCE);
    await writeFile(join(exported(), 'newer'), 'newer');
    await restoreAsProposed();
    assert.equal(await inService('db', 'ls /media'), 'newer\nsaved');
  });

  it('comes back in a new swarm whose nodes have other names', async () => {
    const lostHost = manager.host;
    await swarm.stop();
    for (const file of ['saved', 'newer']) await rm(join(exported(), file));
    await startNewSwarm();
    const config = await readFile(cli.config, 'utf8');
    await writeFile(cli.config, config.replace(lostHost, manager.host));
    // Only the user knows that the share's path leads to the right storage on the new nodes.
    await restoreAsProposed('--accept', 'mountedElsewhere');
    assert.equal(await inService('web', 'ls /media'), 'saved');
  });
});
