import assert from 'node:assert/strict';
import { SMALL_LOG } from '../../programs/databases/postgres';
import { execIn } from '../../programs/docker/exec';
import { recordEngine } from '../../support/bystanders/docker';
import { operationsOnCluster } from '../../support/bystanders/operations';
import { combineRecorders, type Recording } from '../../support/bystanders/watch';
import { DatabaseMachine } from './support/databaseMachine';

const DB = 'shop-db-1';
const REPLICA = 'shop-replica-1';
const WRITER = 'shop-writer-1';
const SERVER = `dump/${DB}/postgres`;
const DATABASES = ['shop', 'shop_old'];

/** The writer has one connection, prints the number of each confirmed row, and ends at its first error. */
const WRITES =
  'while echo "INSERT INTO busy.visits DEFAULT VALUES RETURNING id;"; do sleep 0.1; done';

const PROJECT = `services:
  db:
    image: postgres:17
    environment: { POSTGRES_PASSWORD: secret, POSTGRES_INITDB_ARGS: '${SMALL_LOG}' }
    volumes: ['db:/var/lib/postgresql/data']
  replica:
    image: postgres:17
    profiles: [later]
    user: postgres
    environment: { PGPASSWORD: secret }
    entrypoint: [sh, -ec, 'pg_basebackup -h db -c fast -R -C -S replica -D $$PGDATA; chmod 700 $$PGDATA; exec postgres']
    volumes: ['replica:/var/lib/postgresql/data']
  writer:
    image: postgres:17
    profiles: [later]
    environment: { PGPASSWORD: secret }
    entrypoint: [sh, -c, '${WRITES} | psql -h db -U postgres -XAtq -v ON_ERROR_STOP=1 shop']
    tmpfs: [/var/lib/postgresql/data]
volumes: { db: {}, replica: {} }
`;

/** The trigger would add a row to `audit` for each restored order. */
const SCHEMA = `
CREATE TABLE orders (id serial PRIMARY KEY, value text);
CREATE TABLE orders_old (LIKE orders INCLUDING ALL);
CREATE TABLE audit (id serial PRIMARY KEY, value text);
CREATE SCHEMA busy CREATE TABLE visits (id serial);
CREATE VIEW recent AS SELECT * FROM orders;
CREATE FUNCTION note() RETURNS trigger LANGUAGE plpgsql
  AS 'BEGIN INSERT INTO audit (value) VALUES (TG_OP); RETURN NULL; END';
CREATE TRIGGER note AFTER INSERT OR DELETE ON orders FOR EACH ROW EXECUTE FUNCTION note();
GRANT SELECT ON orders, recent TO reader;`;

/** Each row is a name and a value. Only the rows of a table have the table's own name. */
const DESCRIBE = `
SELECT relname, query_to_xml(format('SELECT * FROM %s t ORDER BY t', oid::regclass), true, true, '')::text
  FROM pg_class WHERE relkind = 'r' AND relnamespace = 'public'::regnamespace
UNION ALL SELECT 'relations/' || oid::regclass, concat_ws(' ', relkind, relowner, relacl, pg_get_viewdef(oid))
  FROM pg_class WHERE relnamespace > 16383 OR relnamespace = 'public'::regnamespace
UNION ALL SELECT 'counters/' || sequencename, last_value::text FROM pg_sequences WHERE schemaname <> 'busy'
UNION ALL SELECT 'triggers/' || tgname, tgenabled::text FROM pg_trigger WHERE NOT tgisinternal
UNION ALL SELECT 'schemas', string_agg(nspname, ' ' ORDER BY nspname) FROM pg_namespace WHERE nspname !~ '^pg_'
UNION ALL SELECT 'databases', string_agg(datname, ' ' ORDER BY datname) FROM pg_database
UNION ALL SELECT 'slots', count(*)::text FROM pg_replication_slots
UNION ALL SELECT 'roles/' || rolname, role::text FROM pg_authid role WHERE rolname !~ '^pg_'`;

function sqlIn(at: DatabaseMachine, container: string, database: string, text: string) {
  const client = ['psql', '-U', 'postgres', '-XAtq', '-d', database];
  return execIn(at.machine.engine, container, ...client, '-c', text);
}

/** What the replica has is recorded below each path of the primary, because it must follow what a plan shows. */
async function recordDatabases(at: DatabaseMachine): Promise<Recording> {
  const position = (await sqlIn(at, DB, 'shop', 'SELECT pg_current_wal_lsn()')).trim();
  await at.until(
    REPLICA,
    `psql -XAtc "SELECT pg_last_wal_replay_lsn() >= '${position}'" | grep -x t`,
  );
  const query = `SELECT json_object_agg(name, value) FROM (${DESCRIBE}) AS described (name, value)`;
  const recording: Recording = {};
  for (const container of [DB, REPLICA])
    for (const database of DATABASES) {
      const described = JSON.parse(await sqlIn(at, container, database, query)) as Recording;
      for (const [name, value] of Object.entries(described))
        recording[`${SERVER}/${database}/${name}/${container}`] = value;
    }
  const orders = `${SERVER}/shop/orders`;
  assert.equal(recording[`${orders}/${REPLICA}`], recording[`${orders}/${DB}`]);
  return recording;
}

/** Waits for a further write, and records how many confirmed rows are missing. */
async function recordWriter(at: DatabaseMachine): Promise<Recording> {
  const confirmed = Number(await at.machine.engine.docker('logs', '--tail', '1', WRITER));
  const missing = `SELECT ${confirmed} - count(*) FILTER (WHERE id <= ${confirmed}) FROM busy.visits HAVING max(id) > ${confirmed}`;
  return { lostWrites: await at.until(DB, `psql -U postgres -XAtc '${missing}' shop | grep .`) };
}

describe('A table beside other tables, databases, views, counters, a replica and a writer', () => {
  operationsOnCluster(
    async () => {
      const at = await DatabaseMachine.make('postgres:17');
      const { engine } = at.machine;
      const sql = (database: string, text: string) => sqlIn(at, DB, database, text);
      await at.machine.up('shop', PROJECT);
      await at.until(DB, 'pg_isready -h 127.0.0.1');
      await sql('postgres', 'CREATE ROLE reader');
      for (const database of DATABASES) {
        await sql('postgres', `CREATE DATABASE ${database}`);
        await sql(database, SCHEMA);
      }
      await at.exec(DB, 'echo host replication all all md5 >>$PGDATA/pg_hba.conf');
      await sql('postgres', 'SELECT pg_reload_conf()');
      await at.machine.compose('shop', ['--profile', 'later', 'up', '-d']);
      await at.until(REPLICA, 'pg_isready');
      return {
        entry: { system: 'docker', host: engine.host },
        record: combineRecorders(
          () => recordEngine(engine, ['shop_db', 'shop_replica']),
          () => recordDatabases(at),
          () => recordWriter(at),
        ),
        async write(value) {
          const inserts = ['orders', 'orders_old'].map(
            (table) => `INSERT INTO ${table} (value) VALUES ('${value}');`,
          );
          const password = `ALTER ROLE reader PASSWORD '${value}';`;
          for (const database of DATABASES) await sql(database, inserts.join('') + password);
        },
        stop: () => at.remove(),
      };
    },
    { selection: [`${SERVER}/shop/orders`], backupArgs: ['--no-part', 'images'] },
  );
});
