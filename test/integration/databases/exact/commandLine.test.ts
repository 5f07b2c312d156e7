import assert from 'node:assert/strict';
import { importResticImage } from '../../../programs/storage/restic';
import { DatabaseMachine } from '../support/databaseMachine';
import { SHOP_VARIABLES, sqlIn, type Sql } from '../support/postgres';

const DB = 'shop-db-1';
const SHOP = `dump/${DB}/postgres/shop`;

/** As Nix does in Supabase's image, this gives the program another name, and puts a script in its place. */
const WRAPPED = `cd /usr/lib/postgresql/17/bin; mv postgres .postgres-wrapped;
        printf '#!/bin/bash\\nexec -a "$$0" %s "$$@"\\n' "$$PWD/.postgres-wrapped" >postgres; chmod 755 postgres;
        cd /; exec docker-entrypoint.sh postgres -c wal_level=logical`;

const PROJECT = `services:
  db:
    image: postgres:17
    environment: ${JSON.stringify(SHOP_VARIABLES)}
    entrypoint:
      - sh
      - -c
      - |
        ${WRAPPED}
    volumes: ['db:/var/lib/postgresql/data']
volumes: { db: {} }
`;

const TABLES = `CREATE TABLE accounts (id serial PRIMARY KEY, name text);
  CREATE TABLE orders (id int PRIMARY KEY, account int REFERENCES accounts ON DELETE CASCADE);
  CREATE TABLE tickets (id serial PRIMARY KEY, title text)`;

describe('A table of a PostgreSQL whose program has another name', () => {
  let at: DatabaseMachine;
  let sql: Sql;
  let backup: string;
  async function restore(table: string, ...options: string[]) {
    const { code, out, err } = await at.tryRestore(
      backup,
      '--only',
      `${SHOP}/${table}`,
      ...options,
    );
    return { code, text: (out + err).replace(/\s+/g, ' ') };
  }

  before(async () => {
    at = await DatabaseMachine.make('postgres:17');
    await importResticImage(at.machine.engine);
    await at.machine.up('shop', PROJECT);
    sql = sqlIn(at, DB);
    await sql(
      'shop',
      `${TABLES}; INSERT INTO accounts (name) VALUES ('a'), ('b'); INSERT INTO orders VALUES (1, 1), (2, 1), (3, 2);
      INSERT INTO tickets (title) VALUES ('old'), ('old')`,
    );
    assert.equal(await at.exec(DB, 'cat /proc/1/comm'), '.postgres-wrapp\n');
    backup = await at.backUp();
  });
  after(() => at.remove());

  it('names the rows that a deletion took along, and brings only those back with the printed answer', async () => {
    await sql('shop', 'DELETE FROM orders WHERE id = 3; DELETE FROM accounts WHERE id = 1');
    const plan = await restore('accounts', '--conflict', 'add', '--dry-run');
    const [answer = '', value = ''] = /--answer \S+/.exec(plan.text)?.[0].split(' ') ?? [];
    const alone = await restore('accounts', '--conflict', 'add');
    assert.equal(alone.code, 0, alone.text);
    assert.match(alone.text, /Restored "shop".*stay missing.*orders: 2 rows/);

    await sql('shop', 'DELETE FROM accounts WHERE id = 1');
    const together = await restore('accounts', '--conflict', 'add', answer, value);
    assert.equal(together.code, 0, together.text);
    assert.doesNotMatch(together.text, /stay missing/);
    assert.equal(await sql('shop', 'SELECT id FROM orders ORDER BY id'), '1\n2');

    const [, safety = ''] = /restore (\w{26}) --go-back/.exec(together.text) ?? [];
    await at.restore(safety, '--go-back');
    assert.equal(await sql('shop', 'SELECT count(*) FROM orders'), '0');
  });

  it('names a renamed table that has lost rows, and offers no table that the backup lacks @variant', async () => {
    await sql('shop', 'ALTER TABLE orders RENAME TO purchases');
    const plan = await restore('accounts', '--conflict', 'add', '--answer', 'relatedRows=yes');
    assert.equal(plan.code, 0, plan.text);
    assert.match(plan.text, /Restored "shop".*orders, with 2 such rows, was dropped or renamed/);

    await sql('shop', 'INSERT INTO accounts VALUES (9); INSERT INTO purchases VALUES (9, 9)');
    const blocked = await restore('accounts', '--conflict', 'replace');
    assert.match(blocked.text, /BLOCKED.*purchases would refer.*Make a copy/);
    assert.doesNotMatch(blocked.text, /Restore with purchases/);
    await sql('shop', 'ALTER TABLE purchases RENAME TO orders');
  });

  it('says in its result which saved rows stay out, because new rows have their keys', async () => {
    await sql(
      'shop',
      `TRUNCATE tickets RESTART IDENTITY; INSERT INTO tickets (title) VALUES ('new')`,
    );
    const { code, text } = await restore('tickets', '--conflict', 'add');
    assert.equal(code, 0, text);
    assert.match(text, /Restored "shop".*1 saved row does not come back/);
  });

  it('warns that a new table stops a subscriber, and ends with 4 once it has @variant', async () => {
    await sql('postgres', 'CREATE DATABASE reports');
    await sql('reports', TABLES);
    await sql('shop', 'CREATE PUBLICATION everything FOR ALL TABLES');
    await sql('shop', `SELECT pg_create_logical_replication_slot('reports', 'pgoutput')`);
    await sql(
      'reports',
      `CREATE SUBSCRIPTION reports CONNECTION 'dbname=shop user=boss' PUBLICATION everything
        WITH (create_slot = false, copy_data = false, disable_on_error = true)`,
    );
    await at.until(DB, `psql -U boss shop -Atc 'SELECT active FROM pg_replication_slots' | grep t`);
    const { code, text } = await restore('tickets', '--conflict', 'rename');
    assert.equal(code, 4, text);
    assert.match(text, /go to the subscribers.*had 1 subscriber before the restore, and has 0 now/);

    await sql(
      'reports',
      `ALTER SUBSCRIPTION reports DISABLE; ALTER SUBSCRIPTION reports SET (slot_name = NONE); DROP SUBSCRIPTION reports`,
    );
    const whole = await at.tryRestore(backup, '--only', SHOP, '--dry-run');
    assert.match(whole.out + whole.err, /publications are deleted[^]*everything/);
  });
});
