import assert from 'node:assert/strict';
import { copyFile, readFile, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { type RunningEngine, startEngine } from '../../../programs/docker/engine';
import { repositoryRoot, temporaryFolder } from '../../../programs/folders';
import { loadDatabaseImages } from '../../../programs/databases/images';
import { waitFor } from '../../../programs/wait';
import { outputSchemas } from '../../cli/support/outputSchemas';
import { CliWorkspace } from '../../cli/support/cliWorkspace';
import { ensureCompose } from '../../../programs/docker/compose';
import { noLog } from '../../../programs/log';
import { run } from '../../../programs/processes';

const POSTGRES = 'psql -U postgres -XAtq -v ON_ERROR_STOP=1';
const MARIADB = 'MYSQL_PWD="$(cat /run/secrets/db_password)" mariadb -u root -NB';

/** Commands to run in each example's container, by its heading on the page. */
const EXAMPLES = {
  MariaDB: {
    service: 'mariadb_db',
    fill: `healthcheck.sh --connect && ${MARIADB} -e 'CREATE DATABASE shop; CREATE TABLE shop.orders (n INT); INSERT INTO shop.orders VALUES (3), (4)'`,
    lose: `${MARIADB} -e 'DROP TABLE shop.orders'`,
    read: `${MARIADB} -e 'SELECT sum(n) FROM shop.orders'`,
    expected: '7\n',
  },
  Redis: {
    service: 'redis_cache',
    fill: 'redis-cli SET orders 12',
    lose: 'redis-cli DEL orders',
    read: 'redis-cli GET orders',
    expected: '12\n',
  },
};

const COMPOSE = {
  service: 'shop-db-1',
  // The temporary server of the first start listens only on the socket.
  fill: `pg_isready -h 127.0.0.1 && ${POSTGRES} -c 'CREATE DATABASE shop' && ${POSTGRES} -d shop -c 'CREATE TABLE orders AS SELECT n FROM generate_series(1, 2000) n'`,
  lose: `${POSTGRES} -d shop -c 'DROP TABLE orders'`,
  read: `${POSTGRES} -d shop -c 'SELECT sum(n) FROM orders'`,
  expected: '2001000\n',
};
const ALL = { ...EXAMPLES, PostgreSQL: COMPOSE };

async function exampleFor(database: string): Promise<string> {
  const title = `Example for ${database}`;
  const text = await readFile(join(repositoryRoot, 'docs/databases.md'), 'utf8');
  const section = text.split(/\n#+ /).find((one) => one.startsWith(`${title}\n`)) ?? '';
  return /```yaml\n([^]*?)```/.exec(section)?.[1] ?? '';
}

describe('The examples of databases in the documentation @repeatable', function () {
  this.timeout(300_000);
  let engine: RunningEngine;
  let folder: Awaited<ReturnType<typeof temporaryFolder>>;
  let at: CliWorkspace;
  let id: string;

  const containerOf = async (service: string) =>
    (await engine.docker('ps', '-q', '--filter', `name=^${service}(\\.|$)`)).trim();
  const inService = async (service: string, command: string) =>
    engine.docker('exec', await containerOf(service), 'sh', '-c', command);
  const load = async (service: string, ...options: string[]) => {
    const only = `dump/${service}/dump`;
    const args = ['restore', id, '--to', 'prod', '--only', only, ...options, '--yes'];
    const loaded = await at.run([...args, '--no-safety-backup']);
    assert.equal(loaded.code, 0, loaded.err + loaded.out);
  };

  before(async () => {
    folder = await temporaryFolder('database-examples');
    engine = await startEngine();
    await engine.docker('swarm', 'init', '--advertise-addr', engine.address);
    await loadDatabaseImages(engine, 'postgres:17', 'mariadb:11', 'redis:8');
    const password = join(folder.path, 'password');
    await writeFile(password, 'a-password');
    await engine.docker('secret', 'create', 'db_password', password);
    const project = join(folder.path, 'compose.yaml');
    await writeFile(project, await exampleFor('PostgreSQL'));
    await run(
      await ensureCompose(noLog),
      ['--project-name', 'shop', '--file', project, 'up', '-d'],
      {
        env: { PATH: process.env['PATH'], HOME: engine.folder, DOCKER_HOST: engine.host },
      },
    );
    for (const [title, { service }] of Object.entries(EXAMPLES)) {
      const file = join(folder.path, `${title}.yaml`);
      await writeFile(file, await exampleFor(title));
      const [stack = ''] = service.split('_');
      await engine.docker(
        'stack',
        'deploy',
        '--detach=true',
        '--resolve-image',
        'never',
        '-c',
        file,
        stack,
      );
    }
    for (const { service, fill } of Object.values(ALL)) {
      await waitFor(service, () => inService(service, fill), { timeoutMs: 120_000 });
    }
    at = new CliWorkspace(join(folder.path, 'work'));
    await at.configure({ prod: { system: 'swarm', host: engine.host } });
    const made = await at.json(['backup', 'prod', '--no-part', 'volumes']);
    ({ id } = outputSchemas.create.parse(made).backup.manifest);
    for (const { service, lose } of Object.values(ALL)) await inService(service, lose);
  });
  after(async () => {
    await engine.stop();
    await folder.remove();
  });

  for (const title of ['MariaDB', 'PostgreSQL'] as const) {
    it(`write and load a dump of ${title}`, async () => {
      const { service, read, expected } = ALL[title];
      await load(service);
      assert.equal(await inService(service, read), expected);
    });
  }

  it('write a dump of Redis, which is restored as the page says', async () => {
    const { service, read, expected } = EXAMPLES.Redis;
    await load(service, '--answer', `dumpTo=${folder.path}`);
    await engine.docker('service', 'scale', '--detach', `${service}=0`);
    const isGone = async () => (await containerOf(service)) === '' || undefined;
    await waitFor('the end of Redis', isGone, { timeoutMs: 60_000 });
    const volume = join(engine.dataRoot, 'volumes', service, '_data');
    await rm(join(volume, 'appendonlydir'), { recursive: true });
    await copyFile(join(folder.path, `${service}.dump`), join(volume, 'appendonly.aof'));
    await engine.docker('service', 'scale', '--detach', `${service}=1`);
    const answer = await waitFor('Redis', () => inService(service, read), { timeoutMs: 60_000 });
    assert.equal(answer, expected);
  });
});
