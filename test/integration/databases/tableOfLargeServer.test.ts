import assert from 'node:assert/strict';
import { useQuickResticKeys } from '../../programs/storage/restic';
import { countBytesRead } from '../../support/bytesRead';
import { DatabaseMachine } from './support/databaseMachine';
import { sqlIn, type Sql } from './support/postgres';

const DB = 'shop-db-1';
const SHOP = `services:
  db:
    image: postgres:17
    command: -c max_wal_size=32MB -c min_wal_size=32MB -c autovacuum=off
    environment: { POSTGRES_USER: boss, POSTGRES_PASSWORD: secret, POSTGRES_DB: shop }
    volumes: ['db:/var/lib/postgresql/data']
volumes: { db: {} }
`;
/** Bytes that can't be compressed, and differ in each table. 1,000 rows have about 2 MB. */
const randomRows = (
  count: number,
) => `SELECT id, (SELECT string_agg(sha512(salt || int4send(id * 27 + part)), '')
  FROM generate_series(1, 27) part) AS bytes FROM uuid_send(gen_random_uuid()) salt, generate_series(1, ${count}) id`;
const TABLES = `CREATE TABLE customers AS ${randomRows(100)};
  CREATE TABLE orders AS ${randomRows(30_000)};
  CREATE TABLE indexed AS SELECT id FROM generate_series(1, 1000) id;
  CREATE INDEX ON indexed (id) WITH (fillfactor = 10);
  INSERT INTO indexed SELECT generate_series(1001, 500000); DELETE FROM indexed WHERE id > 1000`;

describe('One table of a large PostgreSQL', () => {
  useQuickResticKeys();
  let at: DatabaseMachine;
  let sql: Sql;
  let inFile: string;
  let incremental: string;
  const digestOf = (table: string) =>
    sql('shop', `SELECT count(*), md5(string_agg(md5(t::text), '' ORDER BY id)) FROM ${table} t`);

  /** Returns all that the restore has logged. */
  async function repair(backup: string, table: string): Promise<string> {
    const saved = await digestOf(table);
    await sql('shop', `DELETE FROM ${table} WHERE id % 2 = 0`);
    const path = `dump/${DB}/postgres/shop/${table}`;
    const said = await at.restore(backup, '--only', path, '--conflict=replace', '--verbose');
    assert.equal(await digestOf(table), saved);
    return said;
  }

  async function shrinkLog(): Promise<void> {
    for (const text of ['CHECKPOINT', 'SELECT pg_switch_wal()', 'CHECKPOINT'])
      await sql('shop', text);
  }

  before(async () => {
    at = await DatabaseMachine.make('postgres:17');
    await at.machine.up('shop', SHOP);
    sql = sqlIn(at, DB);
    await sql('shop', TABLES);
    await sql('shop', 'VACUUM indexed');
    await sql('postgres', 'CREATE DATABASE archive');
    await shrinkLog();
    inFile = await at.backUp();
    await sql('archive', `CREATE TABLE invoices AS ${randomRows(30_000)}`);
    await shrinkLog();
    await at.configureIncremental();
    incremental = await at.backUp();
  });
  after(() => at.remove());

  it('comes back without the data of large tables and of other databases', async () => {
    const [bytes = Infinity] = await countBytesRead([at.cli.backupFolder], async () =>
      assert.doesNotMatch(await repair(incremental, 'customers'), /More files/),
    );
    assert.ok(bytes < 60e6, `${bytes} bytes were read`);
  });

  it('comes back from a backup in one file', async () => {
    assert.doesNotMatch(await repair(inFile, 'customers'), /More files/);
  });

  it('comes back with more files if its index is much larger than its rows @variant', async () => {
    assert.match(await repair(incremental, 'indexed'), /More files of .* are restored/);
  });
});
