/* What the engine for single tables and databases must pass, with a real MySQL and a real MariaDB. */
import assert from 'node:assert/strict';
import { Readable } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import { readCatalog } from '../../../../src/databases/engines/mysql/live/catalog';
import { mysqlEngine } from '../../../../src/databases/engines/mysql/live/mysqlEngine';
import type { ServerConnection } from '../../../../src/databases/serverConnection';
import type { Load, LoadRequest } from '../../../../src/databases/liveEngine';
import { waitFor } from '../../../programs/wait';
import { memoryExtract, withSafety } from './memoryExtract';
import { useMysqlSite } from './mysqlSite';

const ODD = "it's `ö` $& ;\\x";
const ODD_SQL = "`it's ``ö`` $& ;\\x`";

const SHOP = String.raw`
CREATE TABLE customers (id INT AUTO_INCREMENT PRIMARY KEY, mail VARCHAR(40) UNIQUE, boss INT, CHECK (mail <> ''),
  FOREIGN KEY (boss) REFERENCES customers (id));
CREATE TABLE orders (id INT AUTO_INCREMENT PRIMARY KEY, customer INT,
  CONSTRAINT buyer FOREIGN KEY (customer) REFERENCES customers (id) ON DELETE CASCADE);
CREATE TABLE audit (note VARCHAR(40));
INSERT INTO customers VALUES (1, 'a', NULL), (2, 'b', 1), (3, 'c', 2);
INSERT INTO orders VALUES (1, 1), (2, 2);
CREATE TRIGGER welcome AFTER INSERT ON customers FOR EACH ROW INSERT INTO audit VALUES ('it''s ö\\');
CREATE TRIGGER again AFTER INSERT ON customers FOR EACH ROW SET @seen = 1;
CREATE TRIGGER farewell AFTER DELETE ON customers FOR EACH ROW INSERT INTO audit VALUES ('gone');
CREATE VIEW mails AS SELECT mail FROM customers;`;

const VALUES = String.raw`
SET sql_mode = 'NO_AUTO_VALUE_ON_ZERO';
CREATE TABLE ${ODD_SQL} (id INT AUTO_INCREMENT PRIMARY KEY, f FLOAT, d DOUBLE, n DECIMAL(30, 10), t TEXT, old CHAR(5) CHARSET latin1,
  wide VARCHAR(5) CHARSET utf16, b LONGBLOB, bits BIT(64), e ENUM('2', '1'), s SET('x', 'y'), j JSON, g GEOMETRY, y YEAR,
  at TIMESTAMP(6) NULL, day DATE NOT NULL, twice DOUBLE AS (d * 2) STORED, hidden INT INVISIBLE);
INSERT INTO ${ODD_SQL} (id, f, d, n, t, old, wide, b, bits, e, s, j, g, y, at, day, hidden) VALUES
  (0, 1234567.9, 0.1e0 + 0.2e0, 12345678901234567890.0123456789, 'a\r\n\t''"\\ 😀\0', 'é', 'ö''', 0x00ff275ce25c0d0ac3271af0, ~0, '1', 'x,y',
    '{"ö": [1.0, "\\n"]}', POINT(1, 2), 0, '2020-10-25 02:30:00.123456', 0, 7),
  (1, NULL, NULL, NULL, 'NULL', '', NULL, REPEAT(0xfe, 300000), 0, 'none', '', NULL, NULL, NULL, NULL, '2020-01-01', NULL);
CREATE TABLE plain (n INT, f FLOAT) ENGINE = MyISAM;
INSERT INTO plain VALUES (1, 1), (1, 1), (NULL, 1234567.9);`;

const PROGRAMS = String.raw`
CREATE FUNCTION seven() RETURNS INT DETERMINISTIC RETURN 7;
CREATE VIEW lengths AS SELECT LENGTH(mail) + seven() n FROM mails;
CREATE VIEW above AS SELECT SUM(n) n FROM lengths;
CREATE EVENT nightly ON SCHEDULE EVERY 1 DAY STARTS '2037-01-01' DO DELETE FROM audit;
SET sql_mode = 'ANSI_QUOTES,NO_BACKSLASH_ESCAPES';
DELIMITER //
CREATE PROCEDURE slash() BEGIN
  -- It's a comment;
  SELECT '\', "mail" FROM customers;
END//`;

const DAMAGE = `UPDATE customers SET mail = 'A' WHERE id = 1; DELETE FROM customers WHERE id = 3;
  INSERT INTO customers VALUES (9, 'new', NULL);`;
const MAILS = 'SELECT GROUP_CONCAT(mail ORDER BY id) FROM customers';
const WHOLE: Load[] = [{ mode: 'replace' }];

const replacing = (...tables: string[]) =>
  tables.map((table): Load => ({ table, mode: 'replace' }));
const adding = (table: string): Load[] => [{ table, mode: 'add' }];

export function mysqlEngineTrials(type: 'mysql' | 'mariadb'): void {
  const { own, network, sql, dump, openSession, crashAndStart } = useMysqlSite(type);

  /** A plan creates what is missing. */
  async function asPlanned(request: LoadRequest): Promise<LoadRequest> {
    const { collation, tables } = await readCatalog(own, request.database);
    const exists = ({ table }: Load) =>
      table ? tables.some(({ name }) => name === table) : collation;
    const loads = request.loads.map((load): Load =>
      exists(load) ? load : { ...load, mode: 'create' },
    );
    return { ...request, loads };
  }

  async function save(tables?: string[], from = own) {
    const selection = { database: 'shop', tables };
    const extract = await memoryExtract(selection, (store) =>
      mysqlEngine.extract(from, selection, store),
    );
    const usual = { extract, database: 'shop', isOtherServer: false, lockSeconds: 60 };
    return {
      examine: async (loads: Load[], more: Partial<LoadRequest> = {}) =>
        (await mysqlEngine.examine(from, { ...usual, loads, ...more }))[0] ?? assert.fail(),
      load: async (loads: Load[], more: Partial<LoadRequest> = {}, to = from) => {
        const request = await asPlanned({ ...usual, loads, ...more });
        const loaded = await mysqlEngine.load(to, { ...withSafety(request), ...more });
        return loaded.map(({ rows, problem }) => problem ?? rows);
      },
    };
  }

  /** Returns a connection that changes the input of the session that writes. */
  const intercepted = (change: (input: Buffer) => Buffer | Promise<Buffer>): ServerConnection => ({
    type,
    async *run(script, variables, input) {
      if (!input || !variables?.clean_up) return yield* own.run(script, variables, input);
      const changed = await change(await buffer(Readable.from(input.chunks)));
      yield* own.run(script, variables, {
        ...input,
        bytes: changed.length,
        chunks: Readable.from([changed]),
      });
    },
  });

  beforeEach(() =>
    sql(
      `SET foreign_key_checks = 0; DROP DATABASE IF EXISTS other; DROP DATABASE shop; CREATE DATABASE shop; USE shop; ${SHOP}`,
    ),
  );

  it('replaces rows without a cascade or a trigger, and keeps the definitions and the counter', async () => {
    const saved = await save(['customers']);
    await sql(DAMAGE);
    const others = () => Promise.all([dump('shop orders audit'), dump('--no-data shop')]);
    const before = await others();
    assert.deepEqual(await saved.examine(replacing('customers')), {
      exists: true,
      rows: { saved: 3, now: 3, missing: 1, changed: 1, newer: 1 },
      obstacles: [],
      notes: [],
    });
    assert.deepEqual(await saved.load(replacing('customers')), [3]);
    assert.equal(await sql(MAILS), 'a,b,c');
    assert.deepEqual(await others(), before);
  });

  it('brings dropped and emptied tables back as they were, and deletes leftovers', async () => {
    await sql('ALTER TABLE orders AUTO_INCREMENT = 50');
    const before = await dump('shop');
    const saved = await save(['customers', 'orders']);
    for (const loss of ['DROP TABLE customers, orders', 'DROP TABLE customers; TRUNCATE orders']) {
      await sql(`SET foreign_key_checks = 0; ${loss}; CREATE TABLE cluster_backup_stage_7 (n INT)`);
      assert.deepEqual((await saved.examine(replacing('orders'))).obstacles[0]?.tables, [
        'customers',
      ]);
      assert.deepEqual(await saved.load(replacing('orders', 'customers')), [2, 3]);
      assert.equal(await dump('shop'), before);
      await assert.rejects(sql('INSERT INTO orders VALUES (7, 7)'), /foreign key/);
      await sql('BEGIN; INSERT INTO orders VALUES (7, 3); UPDATE customers SET boss = 1; ROLLBACK');
    }
  });

  it('keeps each value exactly, also in a copy and in a file', async () => {
    await sql(VALUES);
    const state = () =>
      Promise.all([
        dump('--ignore-table=shop.plain shop'),
        sql(`SELECT f + 0e0, hidden FROM ${ODD_SQL}; SELECT f + 0e0 FROM plain ORDER BY 1`),
      ]);
    const before = await state();
    const saved = await save([ODD, 'plain']);
    assert.equal((await saved.examine(replacing(ODD))).rows.changed, 0);
    await sql(
      `SET sql_mode = ''; UPDATE ${ODD_SQL} SET f = 1234568; UPDATE plain SET n = 5 LIMIT 1`,
    );
    assert.deepEqual((await saved.examine(replacing('plain'))).rows, {
      saved: 3,
      now: 3,
      missing: 1,
      changed: 0,
      newer: 1,
    });
    for (const loss of ['DO 0', `DROP TABLE ${ODD_SQL}, plain`]) {
      await sql(loss);
      await saved.load(replacing(ODD, 'plain'));
      assert.deepEqual(await state(), before);
    }
    const print = (format: 'sql' | 'csv') =>
      buffer(Readable.from(mysqlEngine.print(own, { database: 'shop', name: ODD }, format)));
    assert.match(
      String(await print('csv')),
      /^id,f,.*\n0,1234567.875,.*"a\r\n\t'""\\ 😀\0",é,ö',0x00ff27.*,1,"x,y".*\n1,,,,NULL,"",/,
    );
    await sql(Buffer.concat([Buffer.from(`DROP TABLE ${ODD_SQL};\n`), await print('sql')]));
    assert.deepEqual(await state(), before);
    const copy: Load[] = [{ table: ODD, mode: 'create', copyAs: 'copy' }];
    await saved.load(copy);
    assert.equal(await sql('SELECT * FROM copy'), await sql(`SELECT *, hidden FROM ${ODD_SQL}`));
    await assert.rejects(saved.load(copy), /copy exists/);
  });

  it('adds only the missing rows, unless they repeat a unique value', async () => {
    const saved = await save(['customers', 'audit']);
    await sql(`${DAMAGE} UPDATE customers SET mail = 'C' WHERE id = 9`);
    assert.equal((await saved.examine(adding('audit'))).obstacles[0]?.code, 'noKey');
    assert.equal((await saved.examine(adding('customers'))).obstacles[0]?.code, 'duplicates');
    await assert.rejects(saved.load(adding('customers')), /unique key mail/);
    await sql(`UPDATE customers SET mail = 'new' WHERE id = 9; DELETE FROM customers WHERE id = 2`);
    assert.deepEqual(await saved.load(adding('customers')), [4]);
    assert.equal(await sql(`${MAILS}; SELECT COUNT(*) FROM audit`), 'A,b,c,new\n3');
  });

  it('names what prevents a load', async () => {
    const saved = await save(['customers', 'orders']);
    const obstacleAfter = async (statements: string, table = 'customers') => {
      await sql(statements);
      return (await saved.examine(replacing(table))).obstacles
        .map((obstacle) => obstacle.text)
        .join();
    };
    assert.equal(
      await obstacleAfter('SET foreign_key_checks = 0; INSERT INTO orders VALUES (5, 77)'),
      '',
    );
    const orphan = '1 row of orders would refer to rows that customers lacks.';
    assert.equal(await obstacleAfter(`${DAMAGE} INSERT INTO orders VALUES (9, 9)`), orphan);
    await assert.rejects(saved.load(replacing('customers')), /Rows of orders/);
    assert.equal(await obstacleAfter('DELETE FROM customers WHERE id = 2', 'orders'), orphan);
    assert.deepEqual(await saved.load(replacing('customers', 'orders')), [3, 2]);
    assert.match(await obstacleAfter('SET GLOBAL read_only = 1'), /read-only/);
    assert.match(
      await obstacleAfter(
        'SET GLOBAL read_only = 0; ALTER TABLE customers RENAME COLUMN boss TO chief',
      ),
      /boss may have been renamed/,
    );
    assert.match(await obstacleAfter('RENAME TABLE customers TO former'), /Another table.*welcome/);
    await assert.rejects(save(['customers']), { code: 'database.notFound' });
  });

  it('changes nothing if the input is cut, or a statement fails', async () => {
    await sql('CREATE TABLE plain (n INT) ENGINE = MyISAM; INSERT INTO plain VALUES (1)');
    const tables = await save(['plain', 'customers', 'orders']);
    const whole = await save();
    const loads = replacing('plain', 'customers', 'orders');
    await sql(`${DAMAGE} UPDATE plain SET n = 2; DROP TABLE orders`);
    const state = () => Promise.all([dump('shop'), sql('SHOW DATABASES')]);
    const before = await state();
    const cutAt = (words: string) =>
      intercepted((input) => input.subarray(0, input.lastIndexOf(words) + words.length));
    for (const words of ["_binary'b", 'DELETE FROM `customers`', 'UNLOCK TABLES'])
      await assert.rejects(tables.load(loads, {}, cutAt(words)), { code: 'database.failed' });
    for (const words of ["_binary'b", 'RENAME TABLE'])
      await assert.rejects(whole.load(WHOLE, {}, cutAt(words)), { code: 'database.failed' });
    const instead = (statement: string) =>
      intercepted((input) => Buffer.from(String(input).replace('\nCOMMIT', statement)));
    await assert.rejects(tables.load(loads, {}, instead('DO nothing')), /nothing/);
    await assert.rejects(tables.load(replacing('customers'), {}, instead('KILL CONNECTION_ID()')), {
      code: 'database.outcomeUnknown',
    });
    assert.deepEqual(await state(), before);
    const withNewTrigger = intercepted(async (input) => {
      await sql('CREATE TRIGGER late BEFORE INSERT ON customers FOR EACH ROW DELETE FROM audit');
      return input;
    });
    await assert.rejects(tables.load(loads, {}, withNewTrigger), /changed the definition/);
  });

  it('holds only the writers of what it replaces, and releases them if the safety backup fails', async () => {
    await sql('CREATE TABLE free (n INT); CREATE DATABASE other; CREATE TABLE other.free (n INT)');
    const waiting = `SELECT 1 FROM information_schema.processlist WHERE state LIKE '%metadata lock'`;
    for (const tables of [['customers'], undefined]) {
      const saved = await save(tables);
      const mail = `held by ${tables ? 'table' : 'database'}`;
      let writing: Promise<string> | undefined;
      const failing = async () => {
        writing = sql(`INSERT INTO customers (mail) VALUES ('${mail}')`);
        await waitFor('the writer to wait', async () => (await sql(waiting)) || undefined, {
          timeoutMs: 60_000,
        });
        await sql(`INSERT INTO ${tables ? 'shop' : 'other'}.free VALUES (1)`);
        throw new Error('The disk is full.');
      };
      await sql(`UPDATE customers SET mail = CONCAT('later ', id) WHERE id = 1`);
      const loads = tables ? replacing(...tables) : WHOLE;
      await assert.rejects(saved.load(loads, { save: failing }), /The disk is full/);
      await writing;
      assert.equal(
        await sql(`SELECT COUNT(*) FROM customers WHERE mail IN ('${mail}', 'later 1')`),
        '2',
      );
      assert.doesNotMatch(await sql('SHOW DATABASES; SHOW TABLES'), /cluster_backup/);
    }
  });

  it('plans and saves beside an open transaction, and gives up waiting for its lock', async () => {
    const saved = await save(['customers']);
    await sql(DAMAGE);
    const before = await dump('shop');
    const session = await openSession(`BEGIN; UPDATE customers SET mail = 'held' WHERE id = 1`);
    try {
      const whole = await save();
      assert.equal((await saved.examine(replacing('customers'))).rows.changed, 1);
      await assert.rejects(saved.load(replacing('customers'), { lockSeconds: 1 }), /locked/);
      await assert.rejects(whole.load(WHOLE, { lockSeconds: 1 }), /locked/);
    } finally {
      await session.end('ROLLBACK');
    }
    assert.equal(await dump('shop'), before);
  });

  it('lets a transaction on related tables end while it waits for them', async () => {
    const saved = await save(['customers']);
    const writes = ['INSERT INTO orders (customer) VALUES (1)', `INSERT INTO audit VALUES ('own')`];
    for (const [first = '', second] of [writes, [...writes].reverse()]) {
      await sql(DAMAGE);
      const session = await openSession(`BEGIN; ${first}`);
      const loading = saved.load(replacing('customers'));
      const waiting = `SELECT 1 FROM information_schema.processlist WHERE state = 'User sleep'`;
      let isLoaded = false;
      const waited = waitFor(
        'the load to wait',
        async () => isLoaded || (await sql(waiting)) || undefined,
        { timeoutMs: 60_000 },
      );
      await Promise.all([
        waited.finally(() => session.end(`${second}; COMMIT`)),
        loading.finally(() => (isLoaded = true)),
      ]);
    }
    assert.equal(await sql(`${MAILS}; SELECT COUNT(*) FROM orders`), 'a,b,c\n4');
  });

  it('never waits for one of several tied tables, and ignores a transaction on another table', async () => {
    await sql('CREATE TABLE apart (n INT)');
    const saved = await save(['customers']);
    const apart = await openSession('BEGIN; INSERT INTO apart VALUES (1)');
    await sql(`DELIMITER //
      CREATE PROCEDURE linger() WHILE IS_FREE_LOCK('ended') AND NOT EXISTS (
        SELECT 1 FROM information_schema.processlist WHERE state LIKE 'Waiting for table%' AND info NOT LIKE '%NOWAIT%'
      ) DO DO SLEEP(0.05); END WHILE//`);
    const buyer = await openSession('BEGIN; INSERT INTO orders (customer) VALUES (1)');
    const givenUp = assert.rejects(
      saved.load(replacing('customers'), { lockSeconds: 2 }),
      /locked/,
    );
    const [signal] = await Promise.all([
      givenUp.then(() => openSession(`DO GET_LOCK('ended', 60)`)),
      buyer.end(`CALL linger(); UPDATE customers SET mail = 'paid' WHERE id = 1; COMMIT`),
    ]);
    await signal.end('');
    assert.equal(await sql(MAILS), 'paid,b,c');
    assert.deepEqual(await saved.load(replacing('customers')), [3]);
    await apart.end('COMMIT');
  });

  /** Kills the server when a load has come to the last statement that begins with these words. */
  async function crashAt(words: string, load: (to: ServerConnection) => Promise<unknown>) {
    const pausing = intercepted((input) => {
      const at = input.lastIndexOf(words);
      return Buffer.concat([
        input.subarray(0, at),
        Buffer.from('DO SLEEP(600);'),
        input.subarray(at),
      ]);
    });
    const paused = `SELECT 1 FROM information_schema.processlist WHERE info LIKE 'DO SLEEP(600)%'`;
    const waited = waitFor('the load to pause', async () => (await sql(paused)) || undefined, {
      timeoutMs: 60_000,
    });
    await Promise.all([
      assert.rejects(load(pausing), { code: 'database.outcomeUnknown' }),
      waited.then(crashAndStart),
    ]);
  }

  it('brings back the triggers that a crash of the server has lost', async () => {
    const saved = await save(['customers']);
    await sql(
      `${DAMAGE} CREATE TRIGGER newer AFTER INSERT ON customers FOR EACH ROW SET @seen = 2`,
    );
    const before = await dump('shop');
    const safety = await save(['customers', 'audit']);
    await crashAt('COMMIT', (to) => saved.load(replacing('customers'), {}, to));
    assert.equal(await sql(`${MAILS}; SHOW TRIGGERS`), 'A,b,new');
    await safety.load(replacing('audit'));
    const finding = await safety.examine(replacing('customers'));
    assert.ok(finding.isUnfinished);
    assert.match(String(finding.promises), /gets back the triggers/);
    await save(['customers']);
    assert.deepEqual(await safety.load(replacing('customers')), [3]);
    assert.equal(await dump('shop'), before);
  });

  it('says that a crash of the server has left a database half restored, until it is restored', async () => {
    const state = () => Promise.all([dump('shop'), sql('SHOW DATABASES')]);
    const before = await state();
    const saved = await save();
    await crashAt('RENAME TABLE', (to) => saved.load(WHOLE, {}, to));
    assert.match(String((await saved.examine(WHOLE)).promises), /half restored/);
    assert.match((await saved.examine(replacing('audit'))).notes.join(), /half restored/);
    await save();
    await saved.load(WHOLE);
    assert.deepEqual(await state(), before);
  });

  it('loads many rows beside a writer, whose writes neither fail nor miss a trigger', async () => {
    await sql(`INSERT INTO customers (mail)
        WITH RECURSIVE counter (n) AS (SELECT 1 UNION ALL SELECT n + 1 FROM counter WHERE n < 150)
        SELECT CONCAT(high.n, '@', low.n) FROM counter high, counter low;
      CREATE TABLE ending (n INT);
DELIMITER //
      CREATE PROCEDURE writer() WHILE NOT EXISTS (SELECT 1 FROM ending) DO
        INSERT INTO orders (customer) VALUES (1); INSERT INTO customers () VALUES (); DO SLEEP(0.02);
      END WHILE//`);
    const saved = await save(['customers']);
    await sql('UPDATE customers SET boss = 1');
    assert.deepEqual(await saved.load(replacing('customers')), [22_503]);
    await sql('DELETE FROM customers WHERE id > 9000; TRUNCATE audit');
    const loading = saved
      .load(adding('customers'))
      .finally(() => sql('INSERT INTO ending VALUES (1)'));
    await Promise.all([sql('CALL writer()'), loading]);
    const counts = `SELECT COUNT(mail), SUM(mail IS NULL) - (SELECT COUNT(*) FROM audit),
      (SELECT COUNT(*) FROM orders) - SUM(mail IS NULL) FROM customers`;
    assert.equal(await sql(counts), '22503\t0\t2');
  });

  it('replaces a whole database with its programs, and keeps the foreign keys to it', async () => {
    await sql(VALUES + PROGRAMS);
    await sql(
      'CREATE DATABASE other; CREATE TABLE other.cards (id INT, FOREIGN KEY (id) REFERENCES shop.customers (id))',
    );
    const before = await dump('--databases shop other');
    const saved = await save();
    await sql(
      `${DAMAGE} CREATE TABLE added (n INT); DROP VIEW mails; INSERT INTO other.cards VALUES (9)`,
    );
    await save();
    assert.match((await saved.examine(WHOLE)).obstacles[0]?.text ?? '', /1 row of other.cards/);
    await sql('DELETE FROM other.cards');
    assert.deepEqual(await saved.load(WHOLE), [10]);
    assert.equal(
      await dump('--databases shop other'),
      before.replace('AUTO_INCREMENT=4', 'AUTO_INCREMENT=10'),
    );
    await sql('INSERT INTO other.cards VALUES (3); INSERT INTO orders VALUES (3, 3)');
  });

  it('copies a database without its triggers and events, and replaces a definer that would not work', async () => {
    await sql(`CREATE USER leaver; GRANT ALL ON shop.* TO leaver; SET NAMES latin1;
      CREATE DEFINER = leaver VIEW theirs AS SELECT 'é' n FROM orders LIMIT 1;
      CREATE FUNCTION accent() RETURNS TEXT DETERMINISTIC RETURN 'é'; ${PROGRAMS}`);
    const query = 'SELECT *, accent() FROM theirs, above';
    const before = await sql(query);
    const saved = await save();
    await saved.load(WHOLE, { database: 'other' });
    assert.equal(await sql(`USE other; ${query}`), before);
    await sql('DROP USER leaver; DROP DATABASE shop; CREATE DATABASE shop');
    assert.match(
      (await saved.examine(WHOLE)).notes.join(),
      /theirs will run with the privileges of root/,
    );
    assert.deepEqual(await saved.load(WHOLE, { database: 'other' }), [5]);
    assert.equal(await sql(`USE other; ${query}; SHOW TRIGGERS; SHOW EVENTS`), before);
    await assert.rejects(saved.load(WHOLE, { database: 'mysql' }), /belongs to the server/);
  });

  it('notes the tables that a database loses, and who can read its copy', async () => {
    const saved = await save();
    await sql('CREATE TABLE added (n INT)');
    assert.match((await saved.examine(WHOLE)).notes.join(), /backup lacks them: added\./);
    const copy = await saved.examine(WHOLE, { database: 'other' });
    assert.match(copy.notes.join(), /Privileges on shop do not apply to other/);
  });

  it('notes that a writable server is a replica', async () => {
    const saved = await save(['customers']);
    const source =
      type === 'mysql'
        ? `REPLICATION SOURCE TO SOURCE_HOST = '127.0.0.1', SOURCE_USER = 'nobody', SOURCE_PORT`
        : `MASTER TO MASTER_HOST = '127.0.0.1', MASTER_USER = 'nobody', MASTER_PORT`;
    await sql(`CHANGE ${source} = ${await sql('SELECT @@port')}; START REPLICA`);
    try {
      assert.match((await saved.examine(replacing('customers'))).notes.join(), /is a replica/);
    } finally {
      await sql('STOP REPLICA; RESET REPLICA ALL');
    }
  });

  it('goes back to a database with broken keys, checks, triggers and views', async () => {
    await sql(`CREATE DATABASE other; CREATE TABLE other.towns (id INT PRIMARY KEY);
      CREATE TABLE shops (town INT, gone INT, FOREIGN KEY (town) REFERENCES other.towns (id));
      CREATE TABLE other.cards (id INT, FOREIGN KEY (id) REFERENCES shop.orders (id));
      CREATE TABLE other.notes (id INT, FOREIGN KEY (id) REFERENCES shop.customers (id));
      INSERT INTO other.notes VALUES (3)`);
    const backup = await save();
    await sql(`SET foreign_key_checks = 0; INSERT INTO shops VALUES (7, 7); DROP TABLE orders;
      DELETE FROM customers WHERE id = 3; UPDATE customers SET boss = 77;
      SET @unused = 0 /*M! , check_constraint_checks = 0 */; UPDATE customers SET boss = 78 /*M! , mail = '' */ WHERE id = 1;
      CREATE TRIGGER stale BEFORE INSERT ON shops FOR EACH ROW SET NEW.gone = 1;
      CREATE VIEW broken AS SELECT gone FROM shops; ALTER TABLE shops DROP gone`);
    const state = () => sql('SELECT * FROM shops, customers, mails ORDER BY 2, 5');
    const before = await state();
    const safety = await save();
    await backup.load(WHOLE);
    const goingBack = { isSafetyBackup: true };
    assert.deepEqual((await safety.examine(WHOLE, goingBack)).obstacles, []);
    assert.match((await safety.load(WHOLE, goingBack)).join(), /did not create stale.*broken/);
    assert.equal(await state(), before);
  });

  it('works over the network, as the owner of one database', async () => {
    const saved = await save(['customers'], network);
    assert.match(
      (await saved.examine(replacing('customers'))).obstacles[0]?.text ?? '',
      /lacks the privilege/,
    );
    await sql(
      'SET GLOBAL log_bin_trust_function_creators = 1; SET foreign_key_checks = 0; DROP TABLE customers',
    );
    assert.deepEqual(await saved.load(replacing('customers')), [3]);
    await sql(DAMAGE);
    assert.deepEqual(await saved.load(replacing('customers')), [3]);
    assert.equal(await sql(`${MAILS}; SELECT COUNT(*) FROM audit`), 'a,b,c\n2');
  });

  it('writes rows to the binary log, and nothing for a plan', async () => {
    const saved = await save(['customers']);
    const logs = await sql(`${DAMAGE} FLUSH LOCAL BINARY LOGS; SHOW BINARY LOGS`);
    const events = () => sql(`SHOW BINLOG EVENTS IN '${logs.split('\n').at(-1)?.split('\t')[0]}'`);
    await saved.examine(replacing('customers'));
    assert.doesNotMatch(await events(), /\tQuery\t/);
    await saved.load(replacing('customers'));
    assert.match(await events(), /DROP TRIGGER.*Delete_rows.*Write_rows.*TRIGGER `welcome`/s);
    assert.doesNotMatch(await events(), /TEMPORARY/);
  });

  if (type === 'mysql') return;

  it('keeps sequences, and the history of system-versioned tables', async () => {
    await sql(`CREATE SEQUENCE tickets;
      CREATE TABLE seats (id INT DEFAULT NEXTVAL(tickets) PRIMARY KEY, n INT, u UUID DEFAULT UUID()) WITH SYSTEM VERSIONING;
      INSERT INTO seats (n) VALUES (1); UPDATE seats SET n = 2`);
    const before = await dump('--dump-history shop');
    const table = await save(['seats']);
    const whole = await save();
    await sql('DROP TABLE seats');
    await table.load(replacing('seats'));
    assert.equal(await dump('--dump-history shop'), before);
    await sql('UPDATE seats SET n = 3');
    await table.load(replacing('seats'));
    assert.equal(
      await sql('SELECT GROUP_CONCAT(n ORDER BY row_end) FROM seats FOR SYSTEM_TIME ALL'),
      '1,2,3,2',
    );
    await whole.load(WHOLE);
    await whole.load(WHOLE, { database: 'other' });
    await sql('INSERT INTO other.seats (n) VALUES (4)');
    assert.equal(await dump('--dump-history shop'), before);
  });
}
