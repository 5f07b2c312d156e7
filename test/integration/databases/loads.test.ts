import assert from 'node:assert/strict';
import { DatabaseMachine } from './support/databaseMachine';
import { mariadbServer, mysqlServer } from './support/mysql';
import { sqlIn } from './support/postgres';
import { ask, DB, startServer } from './support/serverTrials';

const POSTGRES = `services:
  db:
    image: postgres:17
    command: [postgres, -c, default_statistics_target=77]
    environment: { POSTGRES_USER: boss, POSTGRES_DB: shop, POSTGRES_PASSWORD: secret }
    volumes: ['db:/var/lib/postgresql/data', './words:/words:ro']
volumes: { db: {} }
`;

/** Each table can be created and filled only while its setting is off. */
const MYSQL_CASES = [
  {
    server: mysqlServer(),
    setting: 'restrict_fk_on_non_standard_key',
    table: `CREATE TABLE depots (n INT, KEY (n)); INSERT INTO depots VALUES (1);
      CREATE TABLE parcels (n INT, FOREIGN KEY (n) REFERENCES depots (n))`,
  },
  {
    server: mariadbServer(),
    setting: 'check_constraint_checks',
    table: 'CREATE TABLE parcels (n INT CHECK (n > 5))',
  },
];

describe('The load of a dump', () => {
  let at: DatabaseMachine;
  afterEach(() => at.remove());

  it('has the settings and mounts of PostgreSQL, replaces a subscriber, and reports skipped errors', async () => {
    at = await DatabaseMachine.make('postgres:17');
    const sql = sqlIn(at, DB);
    await at.machine.write({ 'shop/words': 'known' });
    await at.machine.up('shop', POSTGRES);
    await sql(
      'shop',
      `CREATE TABLE picky (word text CHECK (word = pg_read_file('/words')),
        CHECK (current_setting('default_statistics_target') = '77'));
      INSERT INTO picky VALUES ('known');
      CREATE SUBSCRIPTION feed CONNECTION 'host=127.0.0.1' PUBLICATION feed WITH (connect = false)`,
    );
    const backup = await at.backUp();
    await sql('shop', 'DELETE FROM picky');
    await at.restore(backup, '--only', `dump/${DB}/postgres/shop`);
    assert.equal(await sql('shop', 'TABLE picky'), 'known');

    await at.machine.write({ 'shop/words': 'other' });
    // As after an upgrade from version 15.
    await at.exec(
      DB,
      'echo vacuum_defer_cleanup_age = 5 | tee -a $PGDATA/postgresql.auto.conf $PGDATA/postgresql.conf',
    );
    const lenient = ['--only', `dump/${DB}/postgres`, '--answer', 'ignoreLoadErrors=yes'];
    const { code, out, err } = await at.tryRestore(backup, ...lenient);
    assert.equal(code, 4, err + out);
    assert.equal(await sql('shop', 'SELECT count(*) FROM picky'), '0');
  });

  for (const { server, setting, table } of MYSQL_CASES) {
    it(`has the settings of ${server.image}`, async () => {
      at = await DatabaseMachine.make(server.image);
      await startServer(at, server);
      await ask(at, server, `SET GLOBAL ${setting} = OFF, GLOBAL autocommit = OFF`);
      await ask(at, server, `${table}; INSERT INTO parcels VALUES (1); COMMIT`);
      await at.restore(
        await at.backUp(),
        '--only',
        `dump/${DB}/${server.type}`,
        '--no-safety-backup',
      );
      await at.until(DB, server.ready);
      assert.equal(await ask(at, server, 'SELECT n FROM parcels'), '1');
    });
  }
});
