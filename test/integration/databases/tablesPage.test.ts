import assert from 'node:assert/strict';
import { readdir, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { followExample } from '../../support/examples';
import { inThePast } from '../../support/history/pastCluster';
import { linesOf, printedBlock } from '../../support/printedCommands';
import type { Answer } from '../cli/support/onTerminal';
import { PageReader } from '../cli/support/pageReader';
import { DatabaseMachine } from './support/databaseMachine';
import { SHOP_PROJECT, sqlIn } from './support/postgres';

const DUMP = 'dump/shop-db-1/postgres';
const CUSTOMERS = `${DUMP}/shop/customers`;
const CONFIRM: Answer[] = [[/confirm: /, 'shop']];

const unwrapped = (text: string) => text.replace(/\s+/g, ' ').trim();

/** Returns a time zone in which the day does not change during the test. */
function zoneAtNoon(): string {
  const hoursWest = new Date().getUTCHours() - 12;
  return `Etc/GMT${hoursWest < 0 ? '' : '+'}${hoursWest}`;
}

describe('The page about tables, with its commands as printed', function () {
  this.timeout(600_000);
  let at: DatabaseMachine;
  let reader: PageReader;
  const sql = (text: string) => sqlIn(at, 'shop-db-1')('shop', text);
  const namesIn = (table: string) => sql(`SELECT string_agg(name, ' ' ORDER BY id) FROM ${table}`);

  const confirm = (command: string) => reader.type(command, CONFIRM);

  before(async () => {
    at = await DatabaseMachine.make('postgres:17');
    await at.machine.up('shop', SHOP_PROJECT);
    await sql(`CREATE TABLE orders (id int PRIMARY KEY);
      INSERT INTO orders SELECT generate_series(1, 1000);
      CREATE TABLE customers (id int PRIMARY KEY, name text);
      INSERT INTO customers VALUES (1, 'Ada'), (2, 'Grace'), (3, 'Edsger')`);
    await sqlIn(at, 'shop-db-1')(
      'postgres',
      `CREATE TABLE log (n int) PARTITION BY LIST (n);
      CREATE TABLE log_new PARTITION OF log DEFAULT;
      CREATE TABLE log_old PARTITION OF log FOR VALUES IN (1, 2) PARTITION BY LIST (n);
      CREATE TABLE log_old_all PARTITION OF log_old DEFAULT;
      INSERT INTO log SELECT generate_series(1, 5)`,
    );
    reader = await new PageReader(join(at.machine.site.folder, 'reader')).install();
    const shop = { system: 'docker', host: at.machine.engine.host };
    const clusters = { shop: { ...shop, policy: { timeZone: zoneAtNoon() } } };
    const backupFolder = join(reader.home, 'backups');
    await reader.append(
      '.config/cluster-backup/cluster-backup.jsonc',
      JSON.stringify({ backupFolder, clusters }),
    );
    const scope = { parts: ['definitions', 'volumes', 'dumps'] };
    await inThePast({ name: 'shop', backupFolder }, shop, (past) =>
      past.backUp(new Date(Date.now() - 86_400_000), { scope }),
    );
    await sql('DROP TABLE customers; INSERT INTO orders SELECT generate_series(1001, 1007)');
  });
  after(() => at.remove());

  it('finds a dropped table, and offers its command', async () => {
    const listed = await followExample(
      'docs/tables.md',
      'cluster-backup ls shop dump/shop-db-1/postgres/shop/ --at yesterday',
      confirm,
    );
    assert.match(listed, /customers +table +3 rows[^]*orders +table +1,000 rows/);
    const shown = await reader.type('cluster-backup restore shop --conflict replace --dry-run');
    assert.match(unwrapped(shown), /Deletes rows about 7 newer rows of orders/);
    assert.match(
      unwrapped(shown),
      /Restores tables customers \(missing now, about 3 rows afterwards/,
    );
    assert.match(unwrapped(shown), /You can restore only customers instead.* Then nothing stops/);
    assert.match(
      shown,
      /missing table: cluster-backup restore \w{26} --dry-run --only \S+customers\s/,
    );
    assert.match(
      await reader.type(`cluster-backup ls shop ${DUMP}`),
      /shop\/ +database +1,003 rows/,
    );
    assert.doesNotMatch(await reader.type(`cluster-backup ls shop ${DUMP} --json`), /"rows"/);
  });

  it('says how the database is backed up', async () => {
    await followExample(
      'docs/databases.md',
      'cluster-backup manage databases shop --dump --pause',
      confirm,
    );
  });

  it('lists partitioned tables, and counts their rows once', async () => {
    const tables = await reader.type(`cluster-backup ls shop ${DUMP}/postgres`);
    assert.match(tables, /\/log +table +5 rows[^]*\/log_old +table +2 rows/);
    assert.match(await reader.type(`cluster-backup ls shop ${DUMP}`), /database +5 rows/);
  });

  it('saves a table as a file, and leaves none after a failure', async () => {
    assert.match(
      await reader.type(printedBlock('docs/tables.md', 'Save a table as a file')),
      /id,name\s+1,Ada/,
    );
    const saved = join(reader.home, 'saved');
    assert.match(await readFile(join(saved, 'customers.sql'), 'utf8'), /CREATE TABLE[^]*Edsger/);
    const mistyped = `cluster-backup export shop saved --only ${DUMP}/shop/custmers`;
    assert.match(await reader.type(mistyped, [], 2), /Did you mean\s+"\S+customers"/);
    assert.deepEqual(await readdir(saved), ['customers.sql']);
  });

  it('queries the backup of an earlier day', async () => {
    const open = printedBlock('docs/databases.md', 'Query a backup', {
      '2 days ago': '2 hours ago',
    });
    assert.match(await reader.type(`echo 'TABLE customers' | ${open}`), /Edsger/);
  });

  it('names the backup as what lacks a table', async () => {
    const shown = await reader.type(`cluster-backup restore shop --only ${DUMP}/shop/carts`, [], 2);
    assert.match(unwrapped(shown), /This backup lacks .*carts.* select an earlier backup/);
  });

  it('restores the dropped table', async () => {
    const shown = unwrapped(await confirm(`cluster-backup restore shop --only ${CUSTOMERS}`));
    assert.match(shown, /customers: It is missing now, and gets 3 rows/);
    assert.match(shown, /shop-db-1 keeps running, and no program is stopped/);
    assert.equal(await namesIn('customers'), 'Ada Grace Edsger');
  });

  it('asks what to do with a table that differs, and adds its deleted rows', async () => {
    await sql('DELETE FROM orders WHERE id <= 100');
    const command = `cluster-backup restore shop --only ${DUMP}/shop/orders/`;
    const asked = await reader.type(command, [[/plan\s+first.*: /, '']], 3);
    assert.match(asked, /Add only what is missing[^]*--conflict add[^]*--conflict replace/);
    const shown = await followExample(
      'docs/tables.md',
      'cluster-backup restore shop --only dump/shop-db-1/postgres/shop/orders --conflict add',
      confirm,
    );
    assert.match(unwrapped(shown), /100 missing rows, and keeps its 907 rows/);
    assert.equal(await sql('SELECT count(*) FROM orders'), '1007');
  });

  it("restores yesterday's table although a newer backup exists, and goes back", async () => {
    await sql(`INSERT INTO customers VALUES (4); UPDATE customers SET name = 'x'`);
    const newer = await reader.type('cluster-backup backup shop --no-part images --quiet');
    const shown = await followExample(
      'docs/tables.md',
      'cluster-backup restore shop --at yesterday --only dump/shop-db-1/postgres/shop/customers --conflict replace',
      confirm,
    );
    await reader.type(`cluster-backup manage delete ${/\w{26}/.exec(newer)?.[0]} --yes`);
    assert.match(unwrapped(shown), /resets 3 changed rows and deletes 1 newer row/);
    assert.equal(await namesIn('customers'), 'Ada Grace Edsger');
    const [, safety = ''] = /restore (\w+) --go-back/.exec(unwrapped(shown)) ?? assert.fail(shown);
    await confirm(printedBlock('docs/tables.md', 'Go back', { SAFETY_BACKUP: safety }));
    assert.equal(await namesIn('customers'), 'x x x x');
  });

  it('offers a copy if foreign keys would break, and makes one', async () => {
    await sql('ALTER TABLE orders ADD customer int DEFAULT 4 REFERENCES customers');
    const command = `cluster-backup restore shop --only ${CUSTOMERS} --to shop --conflict replace`;
    const blocked = await reader.type(command, [], 3);
    assert.match(blocked, /Make a copy: cluster-backup .*--to shop .*=customers_restored/);
    await followExample(
      'docs/tables.md',
      'cluster-backup restore shop --only dump/shop-db-1/postgres/shop/customers --conflict rename',
      confirm,
    );
    assert.equal(await namesIn('customers_restored'), 'Ada Grace Edsger');
    for (const again of [command, command.replace('replace', 'rename')])
      assert.match(await reader.type(again, [], 3), /Make a copy: .*=customers_restored_2/);
  });

  it('restores a database into staging, and into its own server', async () => {
    await at.machine.up('staging', SHOP_PROJECT);
    const inStaging = (text: string) => sqlIn(at, 'staging-db-1')('shop', text);
    await inStaging('SELECT 1');
    await followExample(
      'docs/tables.md',
      'cluster-backup restore shop --only dump/shop-db-1/postgres/shop --into staging',
      confirm,
    );
    assert.equal(await inStaging('SELECT count(*) FROM orders'), '1000');
    assert.equal(await namesIn('customers'), 'x x x x');
    await confirm(printedBlock('docs/tables.md', 'Restore one database'));
    assert.equal(await namesIn('customers'), 'Ada Grace Edsger');
  });

  it('restores the whole server from its files, and from its dump', async () => {
    for (const command of linesOf(printedBlock('docs/databases.md', 'Restore a database server'))) {
      await sql('DROP TABLE customers CASCADE');
      await confirm(command);
      assert.equal(await namesIn('customers'), 'Ada Grace Edsger', command);
    }
  });
});
