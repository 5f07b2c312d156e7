/* What PostgreSQL, MySQL and MariaDB must all pass. */
import assert from 'node:assert/strict';
import { withChangedText } from '../../support/memoryExtract';
import { examine, requestOf, requestWithRelated, restore, save, type Site } from './site';

const PEOPLE = `CREATE TABLE people (id int PRIMARY KEY, name varchar(8), fax date, score smallint, note varchar(9));
  INSERT INTO people VALUES (1, 'Ada', '2001-01-01', 5, NULL), (2, 'Grace', NULL, 300, 'kept'), (3, 'Linus', NULL, NULL, NULL);`;

const refers = (column: string, parent: string, action: string) =>
  `FOREIGN KEY (${column}) REFERENCES ${parent} (id) ON DELETE ${action}`;

const ACCOUNTS = `
  CREATE TABLE accounts (id int PRIMARY KEY, name text);
  CREATE TABLE orders (id int PRIMARY KEY, account int, repeats int,
    ${refers('account', 'accounts', 'CASCADE')}, ${refers('repeats', 'orders', 'CASCADE')});
  CREATE TABLE tags (bought int, tag text, ${refers('bought', 'orders', 'CASCADE')});
  CREATE TABLE tickets (id int PRIMARY KEY, author int, helper int,
    ${refers('author', 'accounts', 'SET NULL')}, ${refers('helper', 'accounts', 'SET NULL')});
  CREATE TABLE logins (id int PRIMARY KEY, account int, ${refers('account', 'accounts', 'CASCADE')});
  INSERT INTO accounts VALUES (1, 'a'), (2, 'b');
  INSERT INTO orders VALUES (1, 1, NULL), (2, 2, 1), (3, 2, NULL), (4, 2, 2);
  INSERT INTO tags VALUES (1, 'x'), (1, 'x'), (4, 'y'), (3, 'z');
  INSERT INTO tickets VALUES (1, 1, 2), (2, 2, 2);
  INSERT INTO logins VALUES (1, 2);`;

export function exactTrials(site: Site): void {
  const isPostgres = site.type === 'postgres';
  const retype = (column: string, type: string) =>
    isPostgres ? `ALTER ${column} TYPE ${type}` : `MODIFY ${column} ${type}`;
  const serial = isPostgres ? 'serial' : 'int AUTO_INCREMENT';

  it('changes nothing if a staged value differs from the saved one, and names its column', async () => {
    await site.create('shop', PEOPLE);
    const extracts = [await save(site, ['people']), await save(site)];
    await site.sql('DELETE FROM people WHERE id = 2');
    const before = await site.dump();
    for (const extract of extracts) {
      const request = requestOf(withChangedText(extract, 'Grace', 'Grave'));
      await assert.rejects(
        restore(site, request),
        /other values than in the backup: (public\.people\.)?name\./,
      );
    }
    assert.deepEqual(await site.dump(), before);
  });

  it('restores a table whose columns were added, dropped and widened, and goes back', async () => {
    await site.create('shop', PEOPLE);
    const request = requestOf(await save(site, ['people']));
    await site.sql(`ALTER TABLE people DROP fax, ${retype('id', 'bigint')}, ${retype('name', 'text')},
        ADD phone text, ADD level int NOT NULL DEFAULT 7;
      ALTER TABLE people ADD twice int GENERATED ALWAYS AS (score * 2) STORED;
      UPDATE people SET phone = '555', level = 1, name = 'wrong'; DELETE FROM people WHERE id = 2`);
    const before = await site.dump();
    const { findings, notes, safety } = await restore(site, request);
    assert.deepEqual(findings[0]?.rows, { saved: 3, now: 2, missing: 1, changed: 2, newer: 0 });
    for (const said of [
      /fax was dropped/,
      /phone .* NULL/,
      /level .* its default/,
      /id gets .* bigint/,
    ])
      assert.match(notes, said);
    assert.equal(
      await site.sql('SELECT id, name, phone, level, twice FROM people ORDER BY id'),
      '1|Ada|555|1|10\n2|Grace|NULL|7|600\n3|Linus|555|1|NULL',
    );
    await restore(site, { ...requestOf(safety ?? assert.fail()), isSafetyBackup: true });
    assert.deepEqual(await site.dump(), before);
  });

  it('is blocked by a migration that would lose or invent data', async () => {
    const migrations = {
      [`ALTER TABLE people ${retype('name', 'varchar(3)')}`]: /column name/,
      'DROP TABLE people; CREATE TABLE people (opens time)': /rows would be empty/,
      'ALTER TABLE people ADD town text NOT NULL': /town has no default/,
      'ALTER TABLE people RENAME COLUMN name TO title': /name may have been renamed to title/,
      [`ALTER TABLE people ${isPostgres ? 'ALTER note SET NOT NULL' : 'MODIFY note varchar(9) NOT NULL'}`]:
        /NOT NULL/,
      [`ALTER TABLE people DROP ${isPostgres ? 'CONSTRAINT people_pkey' : 'PRIMARY KEY'}, ADD town text;
        INSERT INTO people (id, town) VALUES (1, 'Bonn')`]: /had no key/,
    };
    await site.create('shop', PEOPLE);
    const request = requestOf(await save(site, ['people']));
    for (const [migration, reason] of Object.entries(migrations)) {
      await site.sql(`DROP TABLE people; ${PEOPLE} DELETE FROM people; ${migration}`);
      assert.match((await examine(site, request)).obstacles, reason);
      await assert.rejects(site.engine.load(site.connect(), request), reason);
    }
  });

  it('brings back what a deletion took from other tables, and nothing else', async () => {
    const onPurpose = `DELETE FROM logins; DELETE FROM tags WHERE tag = 'z'; UPDATE tickets SET helper = NULL;`;
    await site.create('saved', ACCOUNTS);
    await site.create('shop', ACCOUNTS + onPurpose);
    const before = await site.dump();
    assert.equal((await requestWithRelated(site, 'accounts', 'add')).loads.length, 1);
    for (const mode of ['add', 'replace'] as const) {
      await site.sql('DELETE FROM accounts WHERE id = 1');
      const request = await requestWithRelated(site, 'accounts', mode);
      const { findings } = await restore(site, request);
      const losses = request.loads.map(({ table }, at) => {
        const { missing, changed } = findings[at]?.rows ?? {};
        return `${table?.replace('public.', '')} ${missing} ${changed}`;
      });
      assert.deepEqual(losses.sort(), ['accounts 1 0', 'orders 3 0', 'tags 3 0', 'tickets 0 1']);
      assert.deepEqual(await site.dump(), before);
    }
  });

  it('goes back although the restore has created a table that refers to the restored rows', async () => {
    await site.create('shop', ACCOUNTS);
    const request = requestOf(await save(site, ['accounts', 'logins']));
    await site.sql('DROP TABLE logins; DELETE FROM accounts WHERE id = 2');
    const { safety } = await restore(site, request);
    const goingBack = { ...requestOf(safety ?? assert.fail()), isSafetyBackup: true };
    assert.match((await restore(site, goingBack)).notes, /1 row of logins would refer/);
    assert.equal(await site.sql('SELECT id FROM accounts; SELECT * FROM logins'), '1\n1|2');
    await assert.rejects(site.sql('INSERT INTO logins VALUES (9, 9)'), /foreign key/);
  });

  it('gives out no key twice', async () => {
    await site.create(
      'shop',
      `CREATE TABLE users (id ${serial} PRIMARY KEY, name text); INSERT INTO users (name) VALUES ('a');
      CREATE TABLE invoices (payer int, ${refers('payer', 'users', 'RESTRICT')})`,
    );
    const [table, whole] = [await save(site, ['users']), await save(site)];
    const drop = isPostgres
      ? 'DROP TABLE users CASCADE'
      : 'SET foreign_key_checks = 0; DROP TABLE users';
    await site.sql(
      `INSERT INTO users (name) VALUES ('lost'); INSERT INTO invoices VALUES (2); ${drop}`,
    );
    const nextKey = () =>
      site.sql(`INSERT INTO users (name) VALUES ('new'); SELECT max(id) FROM users`);
    await site.engine.load(site.connect(), requestOf(table, 'create'));
    assert.equal(await nextKey(), '3');
    await restore(site, requestOf(whole));
    assert.equal(await nextKey(), '4');
  });
}
