import assert from 'node:assert/strict';
import { text } from 'node:stream/consumers';
import { postgresEngine as engine } from '../../../src/databases/engines/postgres/live/engine';
import type { ServerConnection } from '../../../src/databases/serverConnection';
import type { LoadRequest } from '../../../src/databases/liveEngine';
import { DatabaseMachine } from './support/databaseMachine';
import { cutAfter, extractOf, LivePostgres, requestOf, withInput } from './support/livePostgres';
import { withSafety } from './support/memoryExtract';

const SHOP = String.raw`
  CREATE TYPE mood AS ENUM ('calm', 'angry');
  CREATE TABLE customers (id int GENERATED ALWAYS AS IDENTITY PRIMARY KEY, mail text NOT NULL UNIQUE, mood mood,
    score float8, born date, extra json, loud text GENERATED ALWAYS AS (upper(mail)) STORED);
  CREATE TABLE orders (id serial PRIMARY KEY, customer int REFERENCES customers ON DELETE CASCADE ON UPDATE CASCADE);
  CREATE TABLE audit (what text);
  INSERT INTO customers (mail, mood, score, born, extra) VALUES ('first', 'calm', 0.1::float8 + 0.2, '2001-02-03', '{"a":  1}'),
    ('second', NULL, -1, NULL, NULL), (E'ü\n\\.\n', 'angry', 'NaN', 'infinity', 'null');
  INSERT INTO orders (customer) VALUES (1), (2);
  ALTER TABLE customers ADD CONSTRAINT positive CHECK (score >= 0) NOT VALID;
  CREATE FUNCTION note() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN INSERT INTO public.audit VALUES (TG_NAME); RETURN NULL; END';
  CREATE TRIGGER usual AFTER INSERT OR UPDATE OR DELETE ON customers FOR EACH ROW EXECUTE FUNCTION note();
  CREATE TRIGGER constant AFTER INSERT OR UPDATE OR DELETE ON customers EXECUTE FUNCTION note();
  CREATE TRIGGER copied AFTER INSERT OR UPDATE OR DELETE ON customers FOR EACH ROW EXECUTE FUNCTION note();
  CREATE TRIGGER cascaded AFTER DELETE ON orders EXECUTE FUNCTION note();
  CREATE RULE noted AS ON DELETE TO customers DO ALSO INSERT INTO audit VALUES ('rule');
  ALTER TABLE customers ENABLE ALWAYS TRIGGER constant, ENABLE REPLICA TRIGGER copied, ENABLE ROW LEVEL SECURITY;
  CREATE POLICY calm ON customers USING (mood = 'calm');
  CREATE INDEX ON customers (lower(mail));
  CREATE VIEW buyers AS SELECT mail FROM customers c JOIN orders ON customer = c.id;
  CREATE MATERIALIZED VIEW total AS SELECT count(*) FROM buyers;
  GRANT SELECT ON customers, buyers TO pg_monitor;
  COMMENT ON COLUMN customers.mail IS 'Unique';
  COMMENT ON CONSTRAINT orders_customer_fkey ON orders IS 'Who pays';`;
const EVENTS = `
  CREATE TABLE kinds (id int PRIMARY KEY); INSERT INTO kinds VALUES (1);
  CREATE TABLE events (id serial PRIMARY KEY, kind int REFERENCES kinds) PARTITION BY RANGE (id);
  CREATE TABLE early PARTITION OF events FOR VALUES FROM (1) TO (3);
  CREATE TABLE late PARTITION OF events DEFAULT;
  CREATE INDEX ON events (kind);
  INSERT INTO events (kind) SELECT 1 FROM generate_series(1, 5);`;
const CUSTOMERS = 'public.customers';
const LEFTOVERS = "SELECT count(*) FROM pg_database WHERE datname ~ '^cluster_backup'";

describe('Loads into a running PostgreSQL', () => {
  let at: DatabaseMachine;
  let server: LivePostgres;
  let newer: LivePostgres;
  const sql = (statements: string) => server.sql('shop', `SET ROLE app; ${statements}`);
  const saved = (...tables: string[]) => extractOf(server.own, 'shop', tables);
  async function obstaclesOf(request: LoadRequest, to = server.own) {
    return (await engine.examine(to, request)).flatMap(({ obstacles }) => obstacles);
  }
  async function restore(request: LoadRequest, to = server.own) {
    const findings = await engine.examine(to, request);
    assert.deepEqual(
      findings.flatMap(({ obstacles }) => obstacles),
      [],
    );
    const loads = request.loads.map((load, index) =>
      findings[index]?.exists ? load : { ...load, mode: 'create' as const },
    );
    return engine.load(to, withSafety({ ...request, loads }));
  }

  before(async () => {
    at = await DatabaseMachine.make('postgres:17', 'postgres:18');
    server = await LivePostgres.start(at, 'postgres:17');
    newer = await LivePostgres.start(at, 'postgres:18');
    await newer.sql('postgres', 'CREATE ROLE staging; CREATE ROLE reports');
    await server.sql(
      'postgres',
      `CREATE ROLE app LOGIN PASSWORD 'secret'; CREATE DATABASE shop OWNER app;
      ALTER DATABASE shop SET extra_float_digits = -3; ALTER DATABASE shop SET DateStyle = 'SQL, DMY';
      ALTER ROLE app IN DATABASE shop SET search_path = "$user", public, "a b";
      REVOKE TEMP ON DATABASE shop FROM PUBLIC; COMMENT ON DATABASE shop IS 'Sells'`,
    );
  });
  beforeEach(() =>
    server.sql('shop', `DROP SCHEMA public CASCADE; SET ROLE app; CREATE SCHEMA public; ${SHOP}`),
  );
  after(() => at.remove());

  const logins: Record<string, () => ServerConnection> = {
    'a superuser': () => server.own,
    'the owner': () => server.networkAs('app'),
  };
  for (const [who, connect] of Object.entries(logins)) {
    it(`brings back a dropped table with all that went with it, as ${who}`, async () => {
      const before = await server.dump('shop');
      const extract = await extractOf(connect(), 'shop', [CUSTOMERS]);
      await sql('DROP TABLE customers CASCADE');
      assert.deepEqual(await restore(requestOf(extract, 'create'), connect()), [{ rows: 3 }]);
      assert.deepEqual(await server.dump('shop'), before);
      await assert.rejects(engine.load(connect(), requestOf(extract, 'create')), /already exists/);
    });

    it(`replaces rows without a trigger, a rule or a cascade, as ${who}`, async () => {
      const before = await server.dump('shop');
      const request = requestOf(await saved(CUSTOMERS), 'replace');
      await sql(`UPDATE customers SET score = 0.3; DELETE FROM customers WHERE id = 3;
        INSERT INTO customers (id, mail) OVERRIDING SYSTEM VALUE VALUES (9, 'new'); TRUNCATE audit`);
      const [finding] = await engine.examine(connect(), request);
      assert.deepEqual(finding?.rows, { saved: 3, now: 3, missing: 1, changed: 2, newer: 1 });
      assert.match(finding.notes.join(), /materialized view total keeps its rows/);
      await engine.load(connect(), request);
      assert.deepEqual(await server.dump('shop'), before);

      await sql(`UPDATE customers SET mail = id, score = 1;
        UPDATE customers SET mail = (ARRAY['second', 'first', 'third'])[id]; TRUNCATE audit`);
      await engine.load(connect(), request);
      assert.deepEqual(await server.dump('shop'), before);
    });

    it(`refuses to break a foreign key, and names the other table, as ${who}`, async () => {
      const both = requestOf(await saved('public.orders', CUSTOMERS), 'replace');
      await sql(`INSERT INTO customers (mail) VALUES ('new'); INSERT INTO orders (customer) VALUES (4);
        DELETE FROM customers WHERE id = 1`);
      for (const [index, other] of [CUSTOMERS, 'public.orders'].entries()) {
        const single = { ...both, loads: both.loads.slice(index, index + 1) };
        const text =
          '1 row of orders would refer to missing rows of customers (foreign key orders_customer_fkey).';
        assert.deepEqual(await obstaclesOf(single, connect()), [
          { code: 'foreignKeys', text, tables: [other] },
        ]);
        await assert.rejects(engine.load(connect(), single), /1 row of orders would refer/);
      }
      assert.deepEqual(await restore(both, connect()), [{ rows: 2 }, { rows: 3 }]);
      assert.equal(await sql("SELECT nextval('orders_id_seq')"), '4');
    });
  }

  it('adds only missing rows, unless they repeat a unique value', async () => {
    const request = requestOf(await saved(CUSTOMERS), 'add');
    await sql(
      "TRUNCATE customers RESTART IDENTITY CASCADE; INSERT INTO customers (mail) VALUES ('second')",
    );
    assert.equal((await obstaclesOf(request))[0]?.code, 'duplicates');
    await sql("UPDATE customers SET mail = 'kept'");
    assert.deepEqual(await restore(request), [{ rows: 3 }]);
    assert.equal(
      await sql("SELECT mail, nextval('customers_id_seq') FROM customers WHERE id = 1"),
      'kept|4',
    );
  });

  it('makes a copy of a table whose columns have changed', async () => {
    const request = requestOf(await saved(CUSTOMERS), 'replace');
    await sql('ALTER TABLE customers RENAME born TO birthday');
    assert.match((await obstaclesOf(request))[0]?.text ?? '', /born may have been renamed/);
    await restore({ ...request, loads: [{ table: CUSTOMERS, mode: 'create', copyAs: 'Old' }] });
    assert.equal(await sql('SELECT loud, born FROM "Old" WHERE id = 1'), 'FIRST|03/02/2001');
  });

  it('restores a table with odd names, no key and another encoding', async () => {
    const [database, table] = [`o'dd "db`, String.raw`"a.b"."C* ""d'.\:e %s $$ ü"`];
    const name = String.raw`a.b.C* "d'.\:e %s $$ ü`;
    await server.run(['createdb', '-T', 'template0', '-E', 'LATIN1', '-l', 'C', database]);
    await server.sql(
      database,
      `CREATE SCHEMA "a.b"; CREATE TABLE ${table} ("%I s" text, t point); INSERT INTO ${table} VALUES ('é'), ('é')`,
    );
    const before = await server.dump(database);
    const extract = await extractOf(server.own, database, [name]);
    assert.equal((await obstaclesOf(requestOf(extract, 'add')))[0]?.code, 'noKey');
    for (const accident of [`INSERT INTO ${table} VALUES ('é')`, `DROP TABLE ${table}`]) {
      await server.sql(database, accident);
      await restore(requestOf(extract, 'replace'));
      assert.deepEqual(await server.dump(database), before);
    }
    await restore(requestOf(await extractOf(server.own, database), 'replace'));
    assert.equal(
      await text(engine.print(server.own, { database, name }, 'csv')),
      '%I s,t\né,\né,\n',
    );
    assert.match(
      await text(engine.print(server.own, { database, name }, 'sql')),
      /CREATE TABLE.*é/s,
    );
  });

  it('restores partitions and their parent', async () => {
    await sql(EVENTS);
    const before = await server.dump('shop');
    const both = requestOf(await saved('public.early', 'public.events'), 'replace');
    const leaf = { ...both, loads: both.loads.slice(0, 1) };
    const parent = { ...both, loads: both.loads.slice(1) };
    await sql('DROP TABLE early');
    assert.deepEqual((await obstaclesOf(parent))[0]?.tables, ['public.early']);
    await restore(leaf);
    assert.deepEqual(await server.dump('shop'), before);
    await sql('DROP TABLE events');
    assert.deepEqual((await obstaclesOf(leaf))[0]?.tables, ['public.events']);
    assert.deepEqual(await restore(both), [{ rows: 2 }, { rows: 5 }]);
    await sql('UPDATE events SET id = id + 10');
    await restore(parent);
    assert.deepEqual(await server.dump('shop'), before);
  });

  it('keeps the rows of a table that inherits', async () => {
    await sql("CREATE TABLE more () INHERITS (audit); INSERT INTO audit VALUES ('saved')");
    const request = requestOf(await saved('public.audit'), 'replace');
    await sql("DELETE FROM audit; INSERT INTO more VALUES ('newer')");
    await restore(request);
    assert.equal(await sql('TABLE audit'), 'saved\nnewer');
  });

  it('reports a foreign key and a view that no longer fit', async () => {
    const request = requestOf(await saved(CUSTOMERS), 'create');
    await sql('DROP TABLE customers CASCADE; INSERT INTO orders (customer) VALUES (77)');
    assert.match(
      (await engine.examine(server.own, request))[0]?.notes.join() ?? '',
      /only for new rows/,
    );
    assert.match((await engine.load(server.own, request))[0]?.problem ?? '', /only for new rows/);
    assert.equal(await sql("SELECT nextval('customers_id_seq')"), '78');
    await sql('DROP TABLE customers, orders CASCADE');
    assert.match(
      (await restore(request))[0]?.problem ?? '',
      /view public.buyers did not come back/,
    );
  });

  it('says what the server lacks', async () => {
    const request = requestOf(await saved(CUSTOMERS), 'create');
    await assert.rejects(saved('public.nothing'), { code: 'database.notFound' });
    assert.match(
      (await obstaclesOf({ ...request, database: 'none' }))[0]?.text ?? '',
      /no database none/,
    );
    await sql('DROP TABLE customers CASCADE; DROP FUNCTION note CASCADE');
    assert.match(
      (await obstaclesOf(request))[0]?.text ?? '',
      /function public.note\(\) does not exist\. Create that first/,
    );
    await sql('DROP TYPE mood');
    assert.match(
      (await obstaclesOf(request))[0]?.text ?? '',
      /type "public.mood" does not exist\. Create that first/,
    );
  });

  it('brings back the functions, policies and publications that depend on a table', async () => {
    await sql(`CREATE FUNCTION recent() RETURNS SETOF orders LANGUAGE sql AS 'TABLE public.orders';
      CREATE POLICY recent ON orders USING (EXISTS (SELECT FROM recent()));
      CREATE POLICY busy ON audit USING (EXISTS (TABLE orders));
      CREATE STATISTICS pairs ON id, customer FROM orders; CREATE PUBLICATION sales FOR TABLE orders`);
    const before = await server.dump('shop');
    const extract = await extractOf(server.temporary, 'shop', ['public.orders']);
    await sql('DROP TABLE orders CASCADE');
    assert.deepEqual(await restore(requestOf(extract, 'create')), [{ rows: 2 }]);
    assert.deepEqual(await server.dump('shop'), before);
    await sql('DROP PUBLICATION sales');
  });

  it('gives a table only the privileges that it had', async () => {
    await sql('GRANT SELECT (id), DELETE ON orders TO pg_monitor');
    await server.sql(
      'shop',
      'ALTER DEFAULT PRIVILEGES IN SCHEMA public GRANT SELECT ON TABLES TO PUBLIC',
    );
    const before = await server.dump('shop');
    const request = requestOf(await saved('public.orders'), 'create');
    await sql('DROP TABLE orders CASCADE');
    await restore(request);
    assert.deepEqual(await server.dump('shop'), before);
  });

  it('refuses a table with a mock of a chunk of TimescaleDB', async () => {
    await sql('CREATE TABLE _hyper_1_1_chunk () INHERITS (audit)');
    await assert.rejects(saved('public.audit'), /TimescaleDB manages the rows/);
  });

  it('reads from a replica, but does not load into one', async () => {
    const clone = `pg_basebackup -D /tmp/replica -c fast -N -R &&
      "$(dirname "$(readlink /proc/1/exe)")"/pg_ctl start -D /tmp/replica -l /tmp/replica.log -o '-p 5433'`;
    await server.run(['gosu', 'postgres', 'sh', '-c', clone]);
    const replica = server.networkAs('app', 5433);
    const request = requestOf(await extractOf(replica, 'shop', [CUSTOMERS]), 'replace');
    assert.match((await obstaclesOf(request, replica))[0]?.text ?? '', /is a replica/);
    await server.run(['sh', '-c', 'kill -QUIT "$(head -n 1 /tmp/replica/postmaster.pid)"']);
  });

  it('never saves only the rows that a policy shows', async () => {
    await sql('ALTER TABLE customers FORCE ROW LEVEL SECURITY');
    await assert.rejects(
      extractOf(server.networkAs('app'), 'shop', [CUSTOMERS]),
      /row-level security/,
    );
  });

  it('changes no table if its input ends early', async () => {
    const request = requestOf(await saved(CUSTOMERS, 'public.orders'), 'replace');
    await sql('DROP TABLE customers CASCADE; DELETE FROM orders');
    const before = await server.dump('shop');
    for (const last of [
      'FIRST\n',
      'CREATE POLICY calm ON public.customers',
      "write_tables()']);",
      '\\; COMMI',
    ]) {
      await assert.rejects(engine.load(cutAfter(server.own, last), request));
      assert.deepEqual(await server.dump('shop'), before, last);
    }
  });

  it('knows the outcome only if the server has refused the load', async () => {
    const request = requestOf(await saved('public.orders'), 'replace');
    await sql('DELETE FROM orders');
    const ending = withInput(server.own, (input) =>
      input.replace('\\; COMMIT;', '$& SELECT pg_terminate_backend(pg_backend_pid());'),
    );
    const refusing = withInput(server.own, (input) =>
      input.replace('\\; COMMIT;', '\\; SELECT 1 / 0;'),
    );
    await assert.rejects(engine.load(refusing, request), { code: 'database.failed' });
    assert.equal(await sql('SELECT count(*) FROM orders'), '0');
    await assert.rejects(engine.load(ending, request), { code: 'database.outcomeUnknown' });
    assert.equal(await sql('SELECT count(*) FROM orders'), '2');
  });

  for (const tables of [['public.orders'], undefined]) {
    it(`holds only the writers of ${tables ? 'a table' : 'a database'}, and releases them if the safety backup fails`, async () => {
      const request = requestOf(await extractOf(server.own, 'shop', tables), 'replace');
      await sql('DELETE FROM orders');
      let writing: Promise<string> | undefined;
      const failing = withSafety(request, async () => {
        writing = sql('INSERT INTO orders DEFAULT VALUES');
        await server.until("SELECT 1 FROM pg_stat_activity WHERE wait_event = 'relation'");
        await server.sql(
          tables ? 'shop' : 'postgres',
          'CREATE TABLE free (n int); INSERT INTO free VALUES (1); DROP TABLE free',
        );
        assert.equal(await sql('SELECT count(*) FROM orders'), '0');
        throw new Error('The disk is full.');
      });
      await assert.rejects(engine.load(server.own, failing), /The disk is full/);
      await writing;
      assert.equal(await sql(`SELECT count(*), (${LEFTOVERS}) FROM orders`), '1|0');
    });
  }

  it('waits for a lock up to the limit, and lets others write meanwhile', async () => {
    const request = requestOf(await saved(CUSTOMERS), 'create');
    await sql('DROP TABLE customers CASCADE');
    const commit = await server.begin('shop', 'INSERT INTO orders (customer) VALUES (1)');
    await assert.rejects(
      restore({ ...request, lockSeconds: 1 }),
      /kept a lock in shop for more than 1 second/,
    );
    const loading = engine.load(server.own, request);
    await server.until("SELECT 1 FROM pg_stat_activity WHERE wait_event = 'PgSleep'");
    await sql('INSERT INTO orders (customer) VALUES (2)');
    assert.equal(await commit(), '');
    assert.deepEqual(await loading, [{ rows: 3 }]);
  });

  it('replaces rows that a transaction refers to, but deletes none of them', async () => {
    const request = requestOf(await saved('public.orders'), 'replace');
    await sql('CREATE TABLE items (n int REFERENCES orders); UPDATE orders SET customer = 3');
    const commitFirst = await server.begin('shop', 'INSERT INTO items VALUES (1)');
    await restore(request);
    assert.equal(await commitFirst(), '');

    await sql('INSERT INTO orders DEFAULT VALUES');
    const commit = await server.begin('shop', 'INSERT INTO items VALUES (3)');
    const refused = assert.rejects(engine.load(server.own, request), /1 row of items would refer/);
    await server.until("SELECT 1 FROM pg_stat_activity WHERE wait_event = 'PgSleep'");
    assert.equal(await commit('UPDATE orders SET customer = 1'), '');
    await refused;
  });

  it('swaps a database that is in use, creates its missing role, and drops what a kill has left', async () => {
    await server.sql(
      'shop',
      "CREATE ROLE clerk LOGIN PASSWORD 'x'; GRANT SELECT ON orders TO clerk; CREATE EXTENSION citext",
    );
    const account = "SELECT rolcanlogin, rolpassword FROM pg_authid WHERE rolname = 'clerk'";
    const state = async () => [
      await server.dump('shop', '--create'),
      await server.sql('shop', account),
    ];
    const before = await state();
    const request = requestOf(await extractOf(server.own, 'shop'), 'replace');
    await server.sql('shop', 'DROP TABLE orders CASCADE; DROP ROLE clerk');
    await assert.rejects(engine.load(cutAfter(server.own, '{"a":  1}\n'), request));
    assert.equal(await sql(`SELECT (${LEFTOVERS}), to_regclass('orders')`), '1|');
    await sql('CREATE TABLE later ()');
    const [finding] = await engine.examine(server.own, request);
    assert.match(finding?.notes.join() ?? '', /backup lacks them: public.later\./);
    const commit = await server.begin('shop', 'DELETE FROM audit');
    assert.deepEqual(await restore(request), [{ rows: 5 }]);
    assert.match(await commit(), /connection/);
    assert.deepEqual(await state(), before);
    assert.equal(await sql(LEFTOVERS), '0');
  });

  it('loads a database whose functions need a search path or the rows of other tables', async () => {
    await sql(`CREATE EXTENSION unaccent;
      CREATE FUNCTION slug(v text) RETURNS text LANGUAGE plpgsql IMMUTABLE AS 'BEGIN RETURN unaccent(v); END';
      CREATE FUNCTION inlined(text) RETURNS text LANGUAGE sql IMMUTABLE AS 'SELECT slug($1)';
      CREATE FUNCTION known(int) RETURNS bool LANGUAGE sql AS 'SELECT $1 IN (SELECT id FROM orders)';
      CREATE TABLE posts (name text, short text GENERATED ALWAYS AS (inlined(name)) STORED);
      CREATE INDEX ON posts (slug(name));
      CREATE TABLE bills (id int CONSTRAINT known CHECK (known(id))) PARTITION BY LIST (id);
      CREATE TABLE all_bills PARTITION OF bills DEFAULT; COMMENT ON CONSTRAINT known ON bills IS 'Ordered';
      INSERT INTO posts VALUES ('é'); INSERT INTO bills VALUES (1)`);
    const before = await server.dump('shop');
    const request = requestOf(await extractOf(server.own, 'shop'), 'replace');
    assert.deepEqual(await restore(request), [{ rows: 7 }]);
    assert.equal(await sql(LEFTOVERS), '0');
    assert.deepEqual(await server.dump('shop'), before);
    await sql('DELETE FROM orders');
    const [loaded] = await restore(requestOf(await extractOf(server.own, 'shop'), 'replace'));
    assert.match(loaded?.problem ?? '', /only for new rows: known of public.bills/);
  });

  it('keeps a database whose extract does not load, and can ignore the errors', async () => {
    await sql(`CREATE MATERIALIZED VIEW share AS SELECT 1 / count(*) FROM orders; TRUNCATE orders`);
    const request = requestOf(await extractOf(server.own, 'shop'), 'replace');
    await assert.rejects(engine.load(server.own, request), { next: /ignoreLoadErrors=yes/ });
    const [loaded] = await restore({ ...request, isLenient: true });
    assert.match(loaded?.problem ?? '', /Errors were ignored.*division by zero/);
    assert.match(loaded?.note ?? '', /failed a trial.*division by zero/);
    const [kept = 'none'] = /shop_before_\w+/.exec(loaded?.note ?? '') ?? [];
    assert.equal(await server.sql(kept, 'TABLE share'), '0');
  });

  it("brings back a table's schema, and another table's default", async () => {
    await sql(`CREATE SCHEMA sales; GRANT USAGE ON SCHEMA sales TO pg_monitor WITH GRANT OPTION;
      CREATE TABLE sales.offers (id serial); CREATE TABLE drafts (id int DEFAULT nextval('sales.offers_id_seq'));
      ALTER DEFAULT PRIVILEGES IN SCHEMA sales GRANT SELECT ON TABLES TO pg_monitor`);
    const before = await server.dump('shop');
    const table = 'sales.offers';
    const request = requestOf(await saved(table), 'create');
    await sql('DROP SCHEMA sales CASCADE');
    assert.deepEqual(await restore(request), [{ rows: 0 }]);
    assert.deepEqual(await server.dump('shop'), before);
    await sql('DROP SCHEMA sales CASCADE');
    const copy = requestOf(request.extract, 'create', {
      loads: [{ table, mode: 'create', copyAs: 'old' }],
    });
    await restore(copy, server.networkAs('app'));
    await sql('TABLE sales.old; DROP SCHEMA sales CASCADE');
  });

  it('names the renamed table that has kept a name', async () => {
    const request = requestOf(await saved('public.orders'), 'create');
    await sql('ALTER TABLE orders RENAME TO former');
    assert.match((await obstaclesOf(request))[0]?.text ?? '', /belongs to public.former\. Rename/);
  });

  it('gives a copy of a database no subscription', async () => {
    await server.sql(
      'postgres',
      "CREATE SUBSCRIPTION feed CONNECTION 'host=127.0.0.1' PUBLICATION feed WITH (connect = false)",
    );
    await restore(
      requestOf(await extractOf(server.own, 'postgres'), 'create', { database: 'copy' }),
    );
    assert.equal(await server.sql('copy', 'SELECT count(*) FROM pg_subscription'), '1');
  });

  it('loads into a newer server, whose own accounts can use the data', async () => {
    await sql(
      "CREATE POLICY own ON customers TO app USING (true); SELECT lo_from_bytea(0, 'large')",
    );
    await newer.sql('postgres', 'CREATE DATABASE shop OWNER staging');
    await newer.sql(
      'shop',
      'SET ROLE staging; ALTER DEFAULT PRIVILEGES GRANT SELECT ON TABLES TO reports; CREATE TABLE orders ()',
    );
    const accounts = await newer.sql('shop', 'TABLE pg_authid');
    for (const extract of [await extractOf(server.own, 'shop'), await saved(CUSTOMERS)]) {
      await restore(requestOf(extract, 'replace', { isOtherServer: true }), newer.own);
      assert.equal(await newer.sql('shop', 'TABLE pg_authid'), accounts);
      const uses = `SET ROLE reports; SELECT mail FROM customers; SET ROLE staging;
        INSERT INTO customers (mail) VALUES ('new') RETURNING id; DROP TABLE customers CASCADE`;
      assert.equal(await newer.sql('shop', uses), 'first\n4');
    }
    await newer.sql(
      'shop',
      'SET ROLE staging; CREATE TABLE later (); SET ROLE reports; TABLE later',
    );
  });

  it('names an extension that the image lacks', async () => {
    await newer.sql('postgres', 'CREATE EXTENSION pg_logicalinspect');
    const request = requestOf(await extractOf(newer.own, 'postgres'), 'replace');
    assert.match(
      (await obstaclesOf(request))[0]?.text ?? '',
      /lacks these extensions: pg_logicalinspect/,
    );
  });
});
