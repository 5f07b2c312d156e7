import assert from 'node:assert/strict';
import { postgresLog } from '../../../src/databases/engines/logTypes';
import { FUNCTIONS } from '../../../src/databases/scripts';
import { DatabaseMachine } from './support/databaseMachine';

/** Copies a server whose log has a prepared transaction, at which a replay without the setting for those fails. */
const TRIAL = `cd /tmp
start() { pg_ctl start -s -D $1 -l $1.log -o '-c max_prepared_transactions=5'; }
initdb -N -A trust original >/dev/null && start original
psql -qAt >/dev/null <<'SQL'
SELECT pg_backup_start('trial', true);
\\! cp -a original copy && rm copy/postmaster.pid
BEGIN; CREATE TABLE orders AS SELECT generate_series(1, 700); PREPARE TRANSACTION 'order'; COMMIT PREPARED 'order';
SELECT labelfile FROM pg_backup_stop(false) \\g copy/backup_label
SQL
cp original/pg_wal/0* copy/pg_wal && pg_ctl stop -s -D original
run=/tmp data=/tmp/copy setting_timeline_options=max_prepared_transactions=0
begin_timeline && grep FATAL log && start copy && psql -Atc 'SELECT count(*) FROM orders'`;

/** The second saved row refers to an order that the files lack. */
const UNLOGGED_TRIAL = `cd /tmp
start() { pg_ctl start -s -D $data -l server.log; }
run=/tmp data=/tmp/data setting_timeline_options=max_prepared_transactions=0
initdb -N -A trust $data >/dev/null && start
psql -qc 'CREATE TABLE orders (n int PRIMARY KEY); INSERT INTO orders VALUES (1); CREATE UNLOGGED TABLE carts (n int REFERENCES orders)'
carts=$(psql -Atc "SELECT 'carts'::regclass::oid") && pg_ctl stop -s -D $data
save() { mkdir $data/$saved && printf "5\\t0\\tpostgres\\n5\\t$carts\\t(1)\\n5\\t$carts\\t(2)\\n" >$data/$saved/part-0; }
save && ! fill_unlogged 2>&1 && save && : >$data/$saved/complete && ! fill_unlogged 2>&1 &&
  [ ! -e $data/$saved ] && start && psql -Atc 'SELECT (SELECT count(*) FROM orders), count(*) FROM carts'`;

describe('A PostgreSQL whose load fails halfway', () => {
  let at: DatabaseMachine;
  const run = ['run', '--rm', '--user', 'postgres', 'postgres:17', 'sh', '-c'];
  const outputOf = (trial: string) =>
    at.machine.engine.docker(...run, [FUNCTIONS, postgresLog.script, trial].join('\n'));
  before(async () => (at = await DatabaseMachine.make('postgres:17')));
  after(() => at.remove());

  it('still starts with all rows if its replay for a new timeline fails', async () => {
    assert.match(await outputOf(TRIAL), /prepared transactions reached\n700\n$/);
  });

  it('gets no unlogged rows that are incomplete or break a foreign key, and says so', async () => {
    assert.match(
      await outputOf(UNLOGGED_TRIAL),
      /could not read their rows[^]*carts refers to a row of orders.*\n1\|0\n$/,
    );
  });
});
