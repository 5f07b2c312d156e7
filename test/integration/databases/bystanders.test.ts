import { recordEngine } from '../../support/bystanders/docker';
import { operationsOnCluster } from '../../support/bystanders/operations';
import { combineRecorders, type Recording } from '../../support/bystanders/watch';
import { DatabaseMachine } from './support/databaseMachine';

const DB = 'shop-db-1';
const SERVER = `dump/${DB}/postgres`;
const DATABASES = ['shop', 'shop_old'];

const PROJECT = `services:
  db:
    image: postgres:17
    environment: { POSTGRES_PASSWORD: secret }
    volumes: ['db:/var/lib/postgresql/data']
volumes: { db: {} }
`;

/** The trigger would add a row to `audit` for each restored order. */
const SCHEMA = `
CREATE TABLE orders (id serial PRIMARY KEY, value text);
CREATE TABLE orders_old (LIKE orders INCLUDING ALL);
CREATE TABLE audit (id serial PRIMARY KEY, value text);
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
UNION ALL SELECT 'counters/' || sequencename, last_value::text FROM pg_sequences
UNION ALL SELECT 'triggers/' || tgname, tgenabled::text FROM pg_trigger WHERE NOT tgisinternal
UNION ALL SELECT 'schemas', string_agg(nspname, ' ' ORDER BY nspname) FROM pg_namespace WHERE nspname !~ '^pg_'
UNION ALL SELECT 'databases', string_agg(datname, ' ' ORDER BY datname) FROM pg_database
UNION ALL SELECT 'slots', count(*)::text FROM pg_replication_slots
UNION ALL SELECT 'roles/' || rolname, role::text FROM pg_authid role WHERE rolname !~ '^pg_'`;

describe('A table beside other tables, databases, views and counters', () => {
  operationsOnCluster(
    async () => {
      const at = await DatabaseMachine.make('postgres:17');
      const { engine } = at.machine;
      const sql = (database: string, text: string) =>
        engine.docker('exec', DB, 'psql', '-U', 'postgres', '-XAtq', '-d', database, '-c', text);
      async function recordDatabase(database: string): Promise<Recording> {
        const query = `SELECT json_object_agg(name, value) FROM (${DESCRIBE}) AS described (name, value)`;
        const values = Object.entries(JSON.parse(await sql(database, query)) as Recording);
        return Object.fromEntries(
          values.map(([name, value]) => [`${SERVER}/${database}/${name}`, value]),
        );
      }

      await at.machine.up('shop', PROJECT);
      await at.until(DB, 'pg_isready -h 127.0.0.1');
      await sql('postgres', 'CREATE ROLE reader');
      for (const database of DATABASES) {
        await sql('postgres', `CREATE DATABASE ${database}`);
        await sql(database, SCHEMA);
      }
      return {
        entry: { system: 'docker', host: engine.host, databases: true },
        record: combineRecorders(
          () => recordEngine(engine, ['shop_db']),
          ...DATABASES.map((database) => () => recordDatabase(database)),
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
