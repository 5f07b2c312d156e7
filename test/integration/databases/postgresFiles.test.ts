import assert from 'node:assert/strict';
import { useQuickResticKeys } from '../../programs/storage/restic';
import { waitFor } from '../../programs/wait';
import { DatabaseMachine } from './support/databaseMachine';
import { sqlIn, startTransfers, assertTransfers, type Sql } from './support/postgres';
import { reasonsOf } from './support/sqlite';

const DB = 'shop-db-1';
const REPLICA = 'shop-replica-1';
const SHOP = `services:
  db:
    image: postgres:17
    environment: { POSTGRES_USER: boss, POSTGRES_DB: shop, POSTGRES_PASSWORD: secret }
    volumes: ['db:/var/lib/postgresql/data', 'socket:/var/run/postgresql', 'a_uploads:/uploads']
  replica:
    image: postgres:17
    environment: { POSTGRES_USER: boss }
    entrypoint: [sh, -c, 'until [ -e /log/ready ]; do sleep 0.2; done; exec gosu postgres postgres']
    volumes: ['replica:/var/lib/postgresql/data', 'socket:/primary', 'log:/log']
volumes: { db: {}, replica: {}, log: {}, socket: {}, a_uploads: {} }
`;
const OURS = `SELECT (SELECT count(*) FROM pg_replication_slots) +
  (SELECT count(*) FROM pg_stat_activity WHERE application_name = 'cluster-backup')`;
/** What the server shows about the backup's session. */
const STEPS = {
  'during the checkpoint': `wait_event LIKE 'Checkpoint%'`,
  'after the start': `state = 'idle' AND query ~ '^SELECT .(start|end)'`,
  'while it reads the log': `query ~ '^SELECT .end'`,
};
/** Keeps a backup from reading the log, and so from ending. */
const HOLD_BACKUP = `printf '%s\\n' '#!/bin/sh' 'case $1 in */pg_wal/*) while [ -e "$0" ]; do sleep 0.1; done ;; esac' \\
  'exec /usr/bin/cat "$@"' >/usr/local/bin/cat && chmod 755 /usr/local/bin/cat`;

/** In the middle of its work, it may hold a lock that keeps the backup from getting as far as its own checkpoint. */
function freezeIdleCheckpointer(pid: string): string {
  const waitEvent = `timeout 5 psql -U boss shop -Atc 'SELECT wait_event FROM pg_stat_activity WHERE pid = ${pid}'`;
  return `until kill -STOP ${pid} && ${waitEvent} | grep CheckpointerMain; do kill -CONT ${pid}; sleep 0.1; done`;
}

/** As a careful program does: first the file, then its row. */
function startUploads(at: DatabaseMachine) {
  const upload = `n=0; while sleep 0.05; do n=$((n + 1)); : >/uploads/$n; echo "INSERT INTO uploads VALUES ($n);"; done`;
  return at.machine.engine.docker('exec', '-d', DB, 'sh', '-c', `${upload} | psql -U boss shop`);
}

describe('The files of a busy PostgreSQL', () => {
  useQuickResticKeys();
  let at: DatabaseMachine;
  let sql: Sql;

  before(async () => {
    at = await DatabaseMachine.make('postgres:17');
    await at.machine.up('shop', SHOP);
    sql = sqlIn(at, DB);
    await startTransfers(at, DB, sql);
  });
  after(() => at.remove());

  for (const [step, state] of Object.entries(STEPS)) {
    it(`keep no slot or session of a backup that is killed ${step}`, async () => {
      const checkpointer = await sql(
        'shop',
        `SELECT pid FROM pg_stat_activity WHERE backend_type = 'checkpointer'`,
      );
      await at.exec(DB, HOLD_BACKUP);
      if (step.includes('checkpoint')) await at.exec(DB, freezeIdleCheckpointer(checkpointer));
      const { child, result } = at.cli.start(['backup', 'shop', '--no-part', 'images']);
      const isReached = `SELECT 1 FROM pg_stat_activity WHERE application_name = 'cluster-backup' AND ${state}`;
      await at.until(DB, `psql -U boss shop -Atc "${isReached}" | grep .`);
      assert.equal(await sql('shop', OURS), '2');
      child.kill('SIGKILL');
      await result;
      await at.exec(DB, `rm /usr/local/bin/cat; kill -CONT ${checkpointer}`);
      await waitFor('no slot', async () => (await sql('shop', OURS)) === '0' || undefined, {
        timeoutMs: 60_000,
      });
      await at.exec(DB, '[ ! -e $PGDATA/backup_label ]');
      assert.doesNotMatch(await at.exec(DB, 'ls $PGDATA/pg_replslot'), /\w/);
    });
  }

  it('come back without a dump or a pause, with each upload, and so do those of a replica with its log apart', async () => {
    await at.exec(
      REPLICA,
      `chown postgres /log $PGDATA && chmod 700 $PGDATA &&
      gosu postgres pg_basebackup -h /primary -U boss -c fast -R -D $PGDATA --waldir /log/wal && touch /log/ready`,
    );
    await sql('shop', 'CREATE TABLE uploads (n int); CREATE UNLOGGED TABLE cache AS SELECT 7');
    await startUploads(at);
    const inReplica = sqlIn(at, REPLICA);
    const committed = await inReplica('shop', 'SELECT n FROM total');
    await at.configureIncremental({
      pause: false,
      databases: { 'shop/db': { filesOnly: true } },
      excludeVolumes: ['shop_socket'],
    });
    const backup = await at.backUp();
    assert.deepEqual(await reasonsOf(at), []);
    assert.equal(await sql('shop', OURS), '0');
    const rehearsed = await at.cli.run(['verify', backup, '--restore']);
    assert.match(rehearsed.out, /shop-replica-1: started from/, rehearsed.err);

    await at.machine.lose();
    assert.doesNotMatch(await at.restore(backup), /unlogged/i);
    await assertTransfers(sql, committed);
    assert.equal(await sql('shop', 'TABLE cache'), '7');
    await assertTransfers(inReplica, committed);
    assert.equal(await at.exec(REPLICA, 'readlink $PGDATA/pg_wal'), '/log/wal\n');
    await at.exec(DB, `[ -f /uploads/${await sql('shop', 'SELECT max(n) FROM uploads')} ]`);
  });
});

describe('A PostgreSQL in the volume of its uploads', () => {
  let at: DatabaseMachine;
  after(() => at.remove());

  it('comes back without a pause, and each row has its upload', async () => {
    at = await DatabaseMachine.make('postgres:17');
    await at.machine.up(
      'shop',
      `services:
  db:
    image: postgres:17
    environment: { POSTGRES_USER: boss, POSTGRES_DB: shop, POSTGRES_PASSWORD: secret, PGDATA: /uploads/db }
    volumes: ['all:/uploads', 'old:/old']
volumes: { all: {}, old: {} }
`,
    );
    const sql = sqlIn(at, DB);
    await sql('shop', 'CREATE TABLE uploads (n int)');
    await startUploads(at);
    await at.until(DB, '[ -f /uploads/2 ]');
    await at.configure({ pause: false });
    const backup = await at.backUp();
    assert.deepEqual(await reasonsOf(at), []);
    assert.equal(await sql('shop', OURS), '0');
    assert.match(
      (await at.cli.run(['verify', backup, '--restore'])).out,
      /shop-db-1: started from/,
    );
    await at.machine.lose();
    assert.doesNotMatch(await at.restore(backup), /Loaded from a dump/);
    await at.exec(DB, `[ -f /uploads/${await sql('shop', 'SELECT max(n) FROM uploads')} ]`);
  });

  it('has each upload also with a tablespace in another volume @variant', async () => {
    const sql = sqlIn(at, DB);
    await at.exec(DB, 'chown postgres /old; rm /uploads/[0-9]*');
    await sql('shop', `CREATE TABLESPACE old LOCATION '/old'`);
    await sql('shop', 'DROP TABLE uploads; CREATE TABLE uploads (n int) TABLESPACE old');
    await startUploads(at);
    await at.until(DB, '[ -f /uploads/2 ]');
    await at.configure({});
    const backup = await at.backUp();
    assert.deepEqual(await reasonsOf(at), []);
    await at.machine.lose();
    assert.doesNotMatch(await at.restore(backup), /Loaded from a dump/);
    await at.exec(DB, `[ -f /uploads/${await sql('shop', 'SELECT max(n) FROM uploads')} ]`);
  });
});

describe('A PostgreSQL with a tablespace in another volume, and a limit for idle sessions @variant', () => {
  let at: DatabaseMachine;
  after(() => at.remove());

  it('is rehearsed from its files and its dump, and comes back', async () => {
    at = await DatabaseMachine.make('postgres:17');
    await at.machine.up(
      'shop',
      `services:
  db:
    image: postgres:17
    environment: { POSTGRES_USER: boss, POSTGRES_DB: shop, POSTGRES_PASSWORD: secret }
    volumes: ['db:/var/lib/postgresql/data', 'old:/old']
volumes: { db: {}, old: {} }
`,
    );
    const sql = sqlIn(at, DB);
    await at.exec(DB, 'chown postgres /old');
    await sql('shop', `CREATE TABLESPACE old LOCATION '/old'`);
    await sql('shop', 'CREATE TABLE orders TABLESPACE old AS SELECT generate_series(1, 700)');
    await sql('shop', 'ALTER DATABASE template1 SET idle_session_timeout = 1');
    const backup = await at.backUp();
    const { out, err } = await at.cli.run(['verify', backup, '--restore']);
    assert.match(out, /shop-db-1: started from .* 700 rows/, err);
    assert.doesNotMatch(out + err, /not started from its files|from its dump/);
    await at.machine.lose();
    await at.restore(backup);
    assert.equal(await sql('shop', 'SELECT count(*) FROM orders'), '700');
  });
});
