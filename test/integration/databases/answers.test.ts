import assert from 'node:assert/strict';
import type { RestoreResult } from '../../../src/core/operations/restore/preparedRestore';
import { DatabaseMachine } from './support/databaseMachine';
import { sqlIn } from './support/postgres';
import { APP, sqliteProject } from './support/sqlite';

const DB = 'shop-db-1';
const POSTGRES = `services:
  db:
    image: postgres:17
    environment: { POSTGRES_USER: boss, POSTGRES_DB: shop, POSTGRES_PASSWORD: secret }
    volumes: ['db:/var/lib/postgresql/data']
volumes: { db: {} }
`;
const MONGO = `services:
  db:
    image: mongo:8
    command: [--replSet, shop, --setParameter, shutdownTimeoutMillisForSignaledShutdown=0]
    volumes: ['db:/data/db']
volumes: { db: {} }
`;

describe('A restored database', () => {
  let at: DatabaseMachine;
  afterEach(() => at.remove());

  async function loseAndRestore(expected = 4) {
    const backup = await at.backUp();
    await at.machine.lose();
    const { code, out, err } = await at.tryRestore(backup, '--json');
    const { databases = [] } = JSON.parse(out) as RestoreResult;
    assert.equal(code, expected, err + JSON.stringify(databases));
    return databases[0];
  }

  it('ends with 4 if a replica no longer follows PostgreSQL, whose large table is only estimated', async () => {
    at = await DatabaseMachine.make('postgres:17');
    await at.machine.up('shop', POSTGRES);
    const sql = sqlIn(at, DB);
    await sql(
      'shop',
      `CREATE TABLE orders AS SELECT repeat('x', 1000) FROM generate_series(1, 30000); ANALYZE orders`,
    );
    await at.exec(
      DB,
      `gosu postgres pg_basebackup -U boss -c fast -NR -D /tmp/replica &&
      gosu postgres pg_ctl -D /tmp/replica -o '-p 5433' -l /tmp/replica/log start`,
    );
    await at.until(DB, `psql -U boss shop -c 'TABLE pg_stat_replication' | grep streaming`);
    const { answer, found } = (await loseAndRestore()) ?? {};
    assert.match(answer?.text ?? '', /had 1 replica in the backup, and has 0 now/);
    const rows = Number(await sql('shop', 'SELECT count(*) FROM orders'));
    assert.deepEqual(found, { tables: 1, rows: { rows, isEstimate: true } });
  });

  it('has the rows of a SQLite file that its program opens', async () => {
    at = await DatabaseMachine.make('sqlite-app:1');
    const program = `(echo "CREATE TABLE IF NOT EXISTS orders (n);"; sleep 1000) | sqlite3 /data/app.db`;
    await at.machine.up('shop', sqliteProject(undefined, `entrypoint: [sh, -c, '${program}']`));
    await at.until(APP, `sqlite3 /data/app.db 'INSERT INTO orders VALUES (1), (2)'`);
    const { answer, found } = (await loseAndRestore(0)) ?? {};
    const rows = Number(await at.exec(APP, `sqlite3 /data/app.db 'SELECT count(*) FROM orders'`));
    assert.deepEqual([answer?.works, found], ['yes', { tables: 1, rows: { rows } }]);
  });

  it('ends with 4 if the name of a member of MongoDB is gone', async () => {
    at = await DatabaseMachine.make('mongo:8');
    await at.machine.up('shop', MONGO);
    await at.until(
      DB,
      `echo '127.0.0.1 old-name' >> /etc/hosts
      HOME=/tmp mongosh --quiet 'mongodb://127.0.0.1/shop?directConnection=true&serverSelectionTimeoutMS=60000' --eval '
        rs.initiate({ _id: "shop", members: [{ _id: 0, host: "old-name:27017" }] });
        while (!db.hello().isWritablePrimary) sleep(100);
        db.orders.insertOne({})'`,
    );
    const text = (await loseAndRestore())?.answer?.text ?? '';
    assert.match(text, /rs\.reconfig/);
  });
});
