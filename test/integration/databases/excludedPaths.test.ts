import assert from 'node:assert/strict';
import { useQuickResticKeys } from '../../programs/storage/restic';
import { DatabaseMachine } from './support/databaseMachine';
import { sqlIn, type Sql } from './support/postgres';
import { reasonsOf } from './support/sqlite';

const DB = 'shop-db-1';
const SHOP = `services:
  db:
    image: postgres:17
    environment: { POSTGRES_USER: boss, POSTGRES_DB: shop, POSTGRES_PASSWORD: secret, PGDATA: /uploads/db }
    volumes: ['all:/uploads']
volumes: { all: {} }
`;
/** They match the files of tables, and the server's log. */
const FIELDS = { excludeInVolumes: { '*': ['1*', 'pg_*'] } };

describe('Patterns that match the files of a PostgreSQL', () => {
  useQuickResticKeys();
  let at: DatabaseMachine;
  let sql: Sql;

  before(async () => {
    at = await DatabaseMachine.make('postgres:17');
    await at.machine.up('shop', SHOP);
    sql = sqlIn(at, DB);
    await sql('shop', 'CREATE TABLE orders AS SELECT 7 AS n');
  });
  after(() => at.remove());

  for (const configure of ['configure', 'configureIncremental'] as const) {
    const format = configure === 'configure' ? 'in one file' : 'that is incremental';
    it(`leave out only the other files of its volume, in a backup ${format}`, async () => {
      await at[configure](FIELDS);
      await at.exec(DB, 'echo saved | tee /uploads/1 /uploads/2');
      const backup = await at.backUp();
      assert.deepEqual(await reasonsOf(at), []);
      await at.exec(DB, 'echo newer | tee /uploads/1 /uploads/2');
      await sql('shop', 'UPDATE orders SET n = 8; CREATE TABLE later (n int)');
      await at.restore(backup, '--conflict=replace');
      assert.equal(await sql('shop', `SELECT n, to_regclass('later') FROM orders`), '7|');
      assert.equal(await at.exec(DB, 'cat /uploads/1 /uploads/2'), 'newer\nsaved\n');
    });
  }
});
