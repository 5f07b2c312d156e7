import assert from 'node:assert/strict';
import { DatabaseMachine } from './support/databaseMachine';
import { SHOP_VARIABLES, sqlIn } from './support/postgres';

const DB = 'shop-db-1';
const STOPPED = /loaded while their servers are stopped/;
const FILL = `CREATE TABLE customers (name char(3) PRIMARY KEY); INSERT INTO customers VALUES ('old')`;
const CHANGE = `UPDATE customers SET name = 'new'`;
const NAME = 'SELECT name FROM customers';

describe("A database that can't go into a running PostgreSQL", () => {
  const database = `dump/${DB}/postgres/shop`;
  let at: DatabaseMachine;
  let backup: string;
  const sql = (text: string, name = 'shop') => sqlIn(at, DB)(name, text);
  const otherSql = (text: string) => sqlIn(at, 'shop-other-1')('shop', text);

  before(async () => {
    at = await DatabaseMachine.make('postgres:17');
    const serviceOn = (volume: string) => ({
      image: 'postgres:17',
      environment: SHOP_VARIABLES,
      volumes: [`${volume}:/var/lib/postgresql/data`],
    });
    const services = { db: serviceOn('db'), other: serviceOn('other') };
    await at.machine.up('shop', JSON.stringify({ services, volumes: { db: {}, other: {} } }));
    await sql(FILL);
    await otherSql(FILL);
    backup = await at.backUp();
  });
  after(() => at.remove());

  it('comes back together with a whole dump', async () => {
    await sql(CHANGE);
    await otherSql(CHANGE);
    const whole = '--only=dump/shop-other-1/postgres';
    assert.match(await at.restore(backup, '--only', database, whole), STOPPED);
    assert.deepEqual([await sql(NAME), await otherSql(NAME)], ['old', 'old']);
    const refused = await at.tryRestore(backup, '--only', `${database}/customers`, whole);
    assert.match(refused.err, /can't be restored together/);
  });

  it('stops no server because of an obstacle @variant', async () => {
    const rename = `--rename=${database}=template1`;
    const { out, err } = await at.tryRestore(backup, '--only', database, rename);
    assert.match(out + err, /template1 is restored only with its server/);
    assert.doesNotMatch(out + err, STOPPED);
  });

  it('stops no server because of a held lock, and says how to wait longer @variant', async () => {
    await sql(CHANGE);
    const holder = [
      'psql',
      '-U',
      'boss',
      'shop',
      '-c',
      'LOCK customers IN SHARE MODE; SELECT pg_sleep(900)',
    ];
    await at.machine.engine.docker('exec', '-d', DB, ...holder);
    await at.until(DB, `psql -U boss shop -c 'TABLE pg_stat_activity' | grep PgSleep`);
    const choices = ['--conflict=replace', '--answer=lockSeconds=1'];
    const { err } = await at.tryRestore(backup, '--only', `${database}/customers`, ...choices);
    await sql(
      `SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE wait_event = 'PgSleep'`,
    );
    assert.match(err, /not complete[^]*pg_stat_activity[^]*lockSeconds/);
  });

  it('is refused for a stopped server with a choice that would be ignored', async () => {
    await sql(CHANGE);
    await at.machine.engine.docker('stop', DB);
    for (const choice of ['--conflict=skip', '--conflict=rename', '--answer=intoDatabase=copy']) {
      const { code, out, err } = await at.tryRestore(backup, '--only', database, choice);
      assert.notEqual(code, 0);
      assert.match(out + err, /No running database server/);
    }
  });

  it('comes back into a stopped server under another name', async () => {
    const rename = `--rename=${database}=tuesday`;
    assert.match(await at.restore(backup, '--only', database, rename), STOPPED);
    await at.machine.engine.docker('start', DB);
    assert.deepEqual([await sql(NAME), await sql(NAME, 'tuesday')], ['new', 'old']);
  });

  it('is planned for a stopped server if it has a mock of pg_cron @variant', async () => {
    const shared = await sql(`SELECT setting FROM pg_config WHERE name = 'SHAREDIR'`);
    await at.exec(DB, `cd ${shared}/extension && cp plpgsql.control pg_cron.control`);
    await sql(`UPDATE pg_extension SET extname = 'pg_cron' WHERE extname = 'plpgsql'`);
    const plan = await at.restore(await at.backUp(), '--only', database, '--dry-run');
    assert.match(plan, STOPPED);
    assert.match(plan, /pg_cron/);
  });
});

describe("A database that can't go into a running MariaDB", () => {
  const database = `dump/${DB}/mariadb/shop`;
  let at: DatabaseMachine;
  let backup: string;

  async function sql(text: string, password = 'secret'): Promise<string> {
    const client = `mariadb -h 127.0.0.1 -uroot -p${password} -N shop -e`;
    await at.until(DB, `${client} 'DO 1'`);
    return (await at.exec(DB, `${client} "${text}"`)).trim();
  }

  before(async () => {
    at = await DatabaseMachine.make('mariadb:11');
    const db = {
      image: 'mariadb:11',
      environment: {
        MARIADB_ROOT_PASSWORD: 'secret',
        MARIADB_DATABASE: 'shop',
        MARIADB_USER: 'reader',
        MARIADB_PASSWORD: 'secret',
      },
      volumes: ['db:/var/lib/mysql'],
    };
    await at.machine.up('shop', JSON.stringify({ services: { db }, volumes: { db: {} } }));
    await sql(FILL);
    backup = await at.backUp();
  });
  after(() => at.remove());

  it('comes back into a stopped server', async () => {
    await sql(CHANGE);
    await at.machine.engine.docker('stop', DB);
    assert.match(await at.restore(backup, '--only', database), STOPPED);
    await at.machine.engine.docker('start', DB);
    assert.equal(await sql(NAME), 'old');
  });

  it('comes back if the only known login may not write @variant', async () => {
    await sql(`${CHANGE}; CREATE OR REPLACE USER reader IDENTIFIED BY 'secret';
      GRANT SELECT, SHOW VIEW, TRIGGER, EVENT, LOCK TABLES, RELOAD, PROCESS ON *.* TO reader;
      ALTER USER IF EXISTS root IDENTIFIED BY 'unknown', root@localhost IDENTIFIED BY 'unknown'`);
    const printed = await at.restore(backup, '--only', database);
    assert.match(printed, STOPPED);
    assert.match(printed, /reader\S* may not/);
    assert.equal(await sql(NAME, 'unknown'), 'old');
  });
});
