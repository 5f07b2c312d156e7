import assert from 'node:assert/strict';
import { loadDatabaseImages } from '../../programs/databases/images';
import { ensureCompose } from '../../programs/docker/compose';
import { noLog } from '../../programs/log';
import { waitFor } from '../../programs/wait';
import { linesOf, printedBlock } from '../../support/printedCommands';
import { blocksOf } from '../cli/support/pageReader';
import { DatabaseMachine } from './support/databaseMachine';
import { mysqlServer } from './support/mysql';
import { sqlIn, type Sql } from './support/postgres';
import { ask, DB, startServer } from './support/serverTrials';

const DUMP = `dump/${DB}/postgres`;
const OLD_MOUNT = 'db:/var/lib/postgresql/data';
const project = (image: string, mount = '') => `services:
  db: { image: '${image}', volumes: [${mount}] }
volumes: { db: {} }
`;
/** What the manual's example leaves out. */
const REST = `services:
  app: { image: 'shell:1', command: [sleep, '10000'], stop_signal: SIGKILL }
  db:
    environment: { POSTGRES_USER: boss, POSTGRES_DB: shop, POSTGRES_PASSWORD: secret }
    volumes: ['./first:/docker-entrypoint-initdb.d:ro']
`;

describe('The load of a dump into another image', function () {
  this.timeout(600_000);
  let at: DatabaseMachine;
  let sql: Sql;

  async function refusalOf(backup: string, ...args: string[]): Promise<string> {
    const { code, out, err } = await at.tryRestore(backup, '--no-safety-backup', '--only', ...args);
    assert.notEqual(code, 0, err + out);
    return (err + out).replace(/\s+/g, ' ');
  }

  beforeEach(async () => {
    at = await DatabaseMachine.make('postgres:17', 'postgres:18', 'pgvector/pgvector:pg17');
    sql = sqlIn(at, DB);
    await at.machine.write({
      'shop/compose.override.yaml': REST,
      'shop/first/tables.sql': 'CREATE TABLE orders AS SELECT 1 AS n;',
    });
  });
  afterEach(() => at.remove());

  it('goes from 17 to 18 as the manual prints it, and is blocked with the old mount', async () => {
    await at.machine.up('shop', project('postgres:17', OLD_MOUNT));
    await sql('shop', `INSERT INTO orders VALUES (2); CREATE EXTENSION citext`);
    const blocks = await blocksOf('docs/databases.md', {}, 'A new major version');
    const compose = `DOCKER_HOST=${at.machine.engine.host} ${await ensureCompose(noLog)} </dev/null`;
    let backup = '';
    async function follow(commands: string) {
      for (const line of linesOf(commands)) {
        const [program, ...args] = line.replace('BACKUP', backup).split(' ');
        if (line === 'cluster-backup backup shop') backup = await at.backUp();
        else if (program === 'cluster-backup') {
          const { code, out, err } = await at.cli.run([...args, '--yes']);
          assert.equal(code, 0, err + out);
        } else await at.machine.sh(`cd shop; ${line.replace('docker compose', compose)}`);
      }
    }
    await follow(printedBlock('docs/databases.md', 'A new major version'));

    await at.machine.up('shop', project('postgres:18', OLD_MOUNT));
    const advice = /at \/var\/lib\/postgresql instead of \/var\/lib\/postgresql\/data/;
    assert.match(await refusalOf(backup, DUMP), advice);
    assert.match(await refusalOf(backup, 'volume/shop_db', '--conflict', 'replace'), advice);

    await at.machine.write({ 'shop/compose.yaml': blocks('yaml').join('') });
    await follow(printedBlock('docs/databases.md', 'A new major version #2'));
    await at.machine.compose('shop', ['down']);
    await at.machine.compose('shop', ['up', '-d']);
    const state = `SELECT sum(n), 'A'::citext = 'a', current_setting('server_version') FROM orders`;
    assert.match(await sql('shop', state), /^3\|t\|18/);
  });

  it('uses a volume that never had a name, and keeps its data if the image lacks an extension', async () => {
    await at.machine.up('shop', project('pgvector/pgvector:pg17'));
    await sql('shop', 'CREATE EXTENSION vector');
    const backup = await at.backUp();
    await sql('shop', 'DROP EXTENSION vector');
    await at.restore(backup, '--only', DUMP, '--no-safety-backup');
    await sql('shop', 'DROP EXTENSION vector; UPDATE orders SET n = 7');
    await at.machine.up('shop', project('postgres:17'));
    assert.match(await refusalOf(backup, DUMP), /The image lacks the extension vector\./);
    assert.equal(await sql('shop', 'TABLE orders'), '7');
  });

  it('names the plugin that an image of MySQL lacks', async () => {
    const server = mysqlServer();
    await loadDatabaseImages(at.machine.engine, server.image);
    await startServer(at, server);
    // Only this container has the file.
    await at.exec(DB, 'cp /usr/lib/plugin/auth_socket.so /usr/lib/plugin/added.so');
    await ask(at, server, `INSTALL PLUGIN auth_socket SONAME 'added.so'`);
    assert.match(
      await refusalOf(await at.backUp(), `dump/${DB}/mysql`),
      /lacks the library added\.so\./,
    );
    await at.until(DB, server.ready);
  });

  it('names the mount that a service of a swarm has to change', async () => {
    const { engine } = at.machine;
    const docker = (line: string) => engine.docker(...line.split(' '));
    await at.machine.initSwarm();
    await at.configure({ system: 'swarm' });
    const create = (image: string, target: string, replicas: number) =>
      docker(
        `service create --name db -d --no-resolve-image --replicas ${replicas} -e POSTGRES_USER=boss -e POSTGRES_PASSWORD=secret --mount source=db,target=${target} ${image}`,
      );
    await create('postgres:17', '/var/lib/postgresql/data', 1);
    const findTask = async () => (await docker('ps -aq -f name=^db')).trim() || undefined;
    await sqlIn(at, await waitFor('a task', findTask, { timeoutMs: 120_000 }))('boss', 'SELECT 1');
    const backup = await at.backUp();
    const inVolume = (command: string) =>
      docker(`run --rm --network none -v db:/db shell:1 ${command}`);
    await inVolume('touch /db/newer');
    for (const [image, target, advice] of [
      [
        'postgres:18',
        '/var/lib/postgresql/data',
        /Change the mount at \/var\/lib\/postgresql\/data/,
      ],
      [
        'postgres:17',
        '/var/lib/postgresql',
        /Mount your volume at \/var\/lib\/postgresql\/data instead/,
      ],
    ] as const) {
      await docker('service rm db');
      await waitFor('its end', async () => (await findTask()) === undefined || undefined, {
        timeoutMs: 120_000,
      });
      await create(image, target, 0);
      assert.match(await refusalOf(backup, 'dump/db/postgres'), advice);
      // With the image of the backup, a volume gets its files back, and no dump is loaded.
      if (image === 'postgres:18')
        assert.match(await refusalOf(backup, 'volume/db', '--conflict', 'replace'), advice);
      await inVolume('ls /db/newer /db/PG_VERSION');
    }
    await docker('service update -d --no-resolve-image --image postgres:18 db');
    await at.restore(backup, '--only', 'volume/db', '--conflict=replace', '--no-safety-backup');
    await inVolume('ls /db/18/docker/PG_VERSION');
  });
});
