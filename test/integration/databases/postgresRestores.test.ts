import assert from 'node:assert/strict';
import { useQuickResticKeys } from '../../programs/storage/restic';
import { waitFor } from '../../programs/wait';
import { DatabaseMachine } from './support/databaseMachine';
import { assertTransfers, sqlIn, startTransfers, type Sql } from './support/postgres';

const DB = 'shop-db-1';
const DUMP = `dump/${DB}/postgres`;
const project = (image: string, mount: string, more = '') => `services:
  db:
    image: ${image}
    environment: { POSTGRES_USER: boss, POSTGRES_DB: shop, POSTGRES_PASSWORD: secret }
    volumes: ['${mount}']
    ${more}
volumes: { db: {}, new: {} }
`;
const IN_VOLUME = project('postgres:17', 'db:/var/lib/postgresql/data');

describe('Restores of PostgreSQL', () => {
  useQuickResticKeys();
  let at: DatabaseMachine;
  let sql: Sql;

  /** @returns the number of transactions so far */
  async function start(yaml: string): Promise<string> {
    await at.machine.up('shop', yaml);
    await startTransfers(at, DB, sql);
    return sql('shop', 'SELECT n FROM total');
  }

  beforeEach(async () => {
    at = await DatabaseMachine.make('postgres:17', 'postgres:18');
    sql = sqlIn(at, DB);
  });
  afterEach(() => at.remove());

  it('replace a running server with an open connection and a newer table, from an incremental backup', async () => {
    await at.configureIncremental();
    const committed = await start(IN_VOLUME);
    const backup = await at.backUp();
    const { out } = await at.cli.run(['ls', backup, 'volume/node1/shop_db/']);
    assert.match(out, /PG_VERSION/);
    assert.doesNotMatch(out, /pg_wal/);
    await sql('shop', 'CREATE TABLE later (n int REFERENCES moves)');
    await at.restore(backup, '--conflict', 'replace');
    await assertTransfers(sql, committed);
    assert.equal(await sql('shop', `SELECT to_regclass('later') IS NULL`), 't');
  });

  it('bring back a mounted folder, and the image that unpacks its log', async () => {
    await at.machine.write({ 'shop/data/notes.txt': 'kept' });
    const committed = await start(project('postgres:18', './data:/var/lib/postgresql'));
    const backup = await at.backUpWithImages();
    await at.machine.lose();
    await at.machine.engine.docker('image', 'rm', 'postgres:18');
    await at.restore(backup);
    await assertTransfers(sql, committed);
    assert.equal(await at.machine.sh('cat shop/data/notes.txt'), 'kept');
  });

  it('load a dump into a newer major version, which has another data folder', async () => {
    const committed = await start(IN_VOLUME);
    const backup = await at.backUp();
    await at.machine.compose('shop', ['down']);
    await at.machine.up('shop', project('postgres:18', 'new:/var/lib/postgresql'));
    assert.match(await sql('shop', 'SHOW server_version'), /^18/);
    await at.restore(backup, '--only', DUMP);
    await assertTransfers(sql, committed);
    await at.machine.lose();
    await at.machine.up('shop', project('postgres:18', 'db:/var/lib/postgresql'));
    await sql('shop', 'SELECT 1');
    await at.restore(
      backup,
      '--only',
      'volume/shop_db',
      '--conflict',
      'replace',
      '--no-safety-backup',
    );
    await assertTransfers(sql, committed);
    assert.match(await sql('shop', 'SHOW server_version'), /^18/);
  });

  it('use the files of a pause, and load no dump', async () => {
    const committed = await start(IN_VOLUME);
    const identity = 'SELECT system_identifier FROM pg_control_system()';
    const before = await sql('shop', identity);
    await at.backUp();
    const backup = await at.backUp('--mode', 'consistent');
    assert.doesNotMatch((await at.cli.run(['show', backup, '--json'])).out, /Read live/);
    await at.backUp();
    assert.doesNotMatch((await at.cli.run(['status'])).out, /Emptied/);
    await at.machine.lose();
    await at.restore(backup);
    await assertTransfers(sql, committed);
    assert.equal(await sql('shop', identity), before);
  });

  it('lose nothing if a dump does not load, and can ignore its errors', async () => {
    await start(IN_VOLUME);
    await sql(
      'shop',
      `CREATE FUNCTION helper() RETURNS int IMMUTABLE LANGUAGE sql AS 'SELECT 1';
       CREATE FUNCTION valid(int) RETURNS bool IMMUTABLE LANGUAGE plpgsql AS 'BEGIN RETURN helper() = 1; END';
       CREATE TABLE picky (n int CHECK (valid(n))); INSERT INTO picky VALUES (7)`,
    );
    await at.restore(await at.backUp(), '--only', DUMP);
    // The search path of a load is empty, unless all functions are a superuser's.
    await sql('shop', 'CREATE ROLE clerk; ALTER FUNCTION helper OWNER TO clerk');
    const backup = await at.backUp();
    // A single database lends its functions a search path.
    await sql('shop', 'DELETE FROM picky');
    await at.restore(backup, '--only', `${DUMP}/shop`);
    assert.equal(await sql('shop', 'SELECT sum(n) FROM picky'), '7');
    await sql('shop', 'INSERT INTO picky VALUES (8)');
    const failed = await at.tryRestore(backup, '--only', DUMP);
    assert.notEqual(failed.code, 0);
    assert.match(failed.err, /helper\(\) does not exist[^]*ignoreLoadErrors=yes[^]*--go-back/);
    assert.equal(await at.machine.engine.docker('ps', '--quiet'), '');
    const back = await at.cli.run(['repair', 'shop', '--go-back', '--yes']);
    assert.equal(back.code, 0, back.err);
    assert.equal(await sql('shop', 'SELECT sum(n) FROM picky'), '15');

    await at.restore(backup, '--only', DUMP, '--answer', 'ignoreLoadErrors=yes');
    assert.equal(await sql('shop', 'SELECT sum(n) FROM picky'), '7');
  });

  it('find a server below a folder that another container mounts, with odd names and a tablespace', async () => {
    await at.machine.write({ 'shop/data/base/photo.jpg': 'kept' });
    const app = `  app: { image: 'shell:1', command: sleep 1000, volumes: ['./data:/data'] }\nvolumes:`;
    const yaml = project('postgres:17', `./data/db:/var/lib/postgresql/data', 'new:/space`);
    const committed = await start(yaml.replace('\nvolumes:', `\n${app}`));
    await at.exec(DB, 'chown postgres /space');
    await sql('shop', `CREATE TABLESPACE far LOCATION '/space'`);
    await sql(
      'shop',
      `CREATE DATABASE lat ENCODING LATIN1 LOCALE 'C' TEMPLATE template0 TABLESPACE far`,
    );
    await sql(
      'lat',
      `CREATE TABLE U&"gr\\00F6\\00DFe" AS SELECT 1 n; CREATE TABLE "a\nb" AS SELECT 1 n`,
    );
    const backup = await at.backUp();
    assert.doesNotMatch((await at.cli.run(['status'])).out, /not dumped/);
    const rehearsed = await at.cli.run(['verify', backup, '--restore']);
    assert.equal(rehearsed.code, 0, rehearsed.err);
    await sql('lat', 'CREATE TABLE later AS SELECT 1 n');
    const half = await at.tryRestore(backup, '--only', 'volume/shop_new', '--conflict', 'replace');
    assert.match(half.out + half.err, /database\.split/);
    await at.machine.lose();
    await at.restore(backup);
    await assertTransfers(sql, committed);
    assert.equal(await at.machine.sh('cat shop/data/base/photo.jpg'), 'kept');

    await at.machine.engine.docker('kill', DB, 'shop-app-1');
    await at.backUp();
    const { out } = await at.cli.run(['status']);
    assert.match(out, /have\s+failed/);
    assert.match(out, new RegExp(`^${DUMP} .*${backup}`, 'm'));
    assert.doesNotMatch(out, /--acknowledge\s+dump/);
    assert.notEqual((await at.cli.run(['repair', 'shop', '--acknowledge', DUMP, '--yes'])).code, 0);
    const failed = await at.cli.run(['verify', 'shop', '--restore']);
    assert.equal(failed.code, 3);
    assert.match(failed.err.replace(/\s+/g, ' '), new RegExp(`${DUMP} in backup ${backup}`));
    const plan = await at.cli.run(['restore', 'shop', '--conflict', 'replace', '--dry-run']);
    assert.match(plan.out, /may be damaged \[core\.undumped\]/);
    assert.match((await at.tryRestore(backup, '--only', DUMP, '--dry-run')).out, /no longer uses/);
    const acknowledge = async (id: string) =>
      (await at.cli.run(['repair', 'shop', '--acknowledge', id, '--yes'])).code;
    assert.equal(await acknowledge('folder/*'), 0);
    assert.notEqual(await acknowledge(DUMP), 0);
  });

  it('work for a service of a swarm, with its password in a secret', async () => {
    const { engine } = at.machine;
    await at.machine.initSwarm();
    await at.configure({ system: 'swarm', encryption: { passphrase: { env: 'PASSPHRASE' } } });
    await at.machine.write({ password: 'secret' });
    await engine.docker('secret', 'create', 'password', at.machine.path('password'));
    const variables = ['USER=boss', 'DB=shop', 'PASSWORD_FILE=/run/secrets/password'];
    await engine.docker(
      ...['service', 'create', '--name', 'db', '--quiet', '--detach', '--secret', 'password'],
      ...variables.flatMap((one) => ['--env', `POSTGRES_${one}`]),
      ...[
        '--no-resolve-image',
        '--mount',
        'source=db,target=/var/lib/postgresql/data',
        'postgres:17',
      ],
    );
    const task = () =>
      waitFor(
        'a task',
        async () => (await engine.docker('ps', '-q', '-f', 'name=^db')).trim() || undefined,
        { timeoutMs: 120_000 },
      );
    const first = await task();
    await startTransfers(at, first, sqlIn(at, first));
    const committed = await sqlIn(at, first)('shop', 'SELECT n FROM total');
    const backup = await at.backUp('--part', 'secrets');
    await engine.docker('service', 'rm', 'db');
    await engine.docker('secret', 'rm', 'password');
    await waitFor('no volume', () => engine.docker('volume', 'rm', 'db'), {
      timeoutMs: 120_000,
      everyMs: 500,
    });
    await at.restore(backup);
    await assertTransfers(sqlIn(at, await task()), committed);

    await sqlIn(at, await task())('shop', 'DROP TABLE moves');
    await at.restore(backup, '--only', 'dump/db/postgres/shop');
    await assertTransfers(sqlIn(at, await task()), committed);
  });
});

describe('Other images of PostgreSQL', () => {
  let at: DatabaseMachine;
  afterEach(() => at.remove());

  it('come back with their extensions', async () => {
    at = await DatabaseMachine.make('pgvector/pgvector:pg17');
    const sql = sqlIn(at, DB);
    await at.machine.up('shop', project('pgvector/pgvector:pg17', 'db:/var/lib/postgresql/data'));
    await sql('shop', `CREATE EXTENSION vector; CREATE TABLE v AS SELECT '[1,2]'::vector(2) AS v`);
    const backup = await at.backUp();
    await at.machine.lose();
    await at.restore(backup);
    assert.equal(await sql('shop', `SELECT v <-> '[1,5]' FROM v`), '3');
  });

  it('need a password on the socket, and have a user without a name', async () => {
    at = await DatabaseMachine.make('bitnami/postgresql:17');
    const sql = sqlIn(at, DB);
    await at.machine.up(
      'shop',
      `services:
  db:
    image: bitnami/postgresql:17
    environment:
      { POSTGRESQL_USERNAME: boss, POSTGRESQL_DATABASE: shop, POSTGRESQL_PASSWORD: secret,
        POSTGRESQL_POSTGRES_PASSWORD: first, ADMIN: second }
    volumes: ['db:/bitnami/postgresql']
volumes: { db: {} }
`,
    );
    await sql('shop', 'CREATE TABLE t AS SELECT 5 AS n');
    const backup = await at.backUp();
    await at.machine.lose();
    await at.restore(backup);
    assert.equal(await sql('shop', 'SELECT n FROM t'), '5');

    await at.exec(
      DB,
      `PGPASSWORD=first psql -U postgres -c "ALTER ROLE postgres PASSWORD 'second'"`,
    );
    const create = () => at.cli.run(['backup', 'shop', '--no-part', 'images']);
    assert.match(
      (await create()).err,
      /set "user" and "passwordVariable" or "passwordFile" for "shop\/db"/,
    );
    await at.configure({
      databases: { 'shop/db': { user: 'postgres', passwordVariable: 'ADMIN' } },
    });
    assert.match((await at.cli.run(['ls', await at.backUp(), 'dump/shop-db-1/'])).out, /postgres/);
  });
});
