import assert from 'node:assert/strict';
import { DatabaseMachine } from './support/databaseMachine';
import { SHOP_VARIABLES, sqlIn } from './support/postgres';

const PROJECT = `services:
  db:
    image: postgres:17
    environment: ${JSON.stringify(SHOP_VARIABLES)}
    volumes: ['db:/var/lib/postgresql/data']
  web:
    image: shell:1
    command: [sleep, '3600']
    stop_grace_period: 1s
    depends_on: [db]
    volumes: ['uploads:/uploads']
volumes: { db: {}, uploads: {} }
`;

const lineCount = (text: string) => text.trimEnd().split('\n').length;

describe('The output of a restore of two volumes, one with PostgreSQL', () => {
  let at: DatabaseMachine;
  let backup: string;
  let result: string;
  const sql = (text: string) => sqlIn(at, 'shop-db-1')('shop', text);
  const state = async () => [
    await sql('SELECT count(*) FROM orders'),
    (await at.exec('shop-web-1', 'cat /uploads/*')).trim(),
  ];

  before(async () => {
    at = await DatabaseMachine.make('postgres:17');
    await at.machine.up('shop', PROJECT);
    await sql('CREATE TABLE orders AS SELECT generate_series(1, 100)');
    await at.exec('shop-web-1', 'echo old > /uploads/logo');
    backup = await at.backUp();
    await sql('INSERT INTO orders VALUES (101); CREATE TABLE coupons AS SELECT 1');
    await at.exec('shop-web-1', 'echo new > /uploads/logo; echo later > /uploads/photo');
  });
  after(() => at.remove());

  it('has a plan of up to 12 lines, which names each volume once, and every loss', async () => {
    const { out, err } = await at.cli.run(['restore', 'shop', '--conflict=replace', '--dry-run']);
    const plan = out + err;
    assert.ok(lineCount(plan) <= 12, plan);
    assert.deepEqual(plan.match(/shop_(db|uploads)/g), ['shop_db', 'shop_uploads'], plan);
    assert.match(plan, /Deletes tables +coupons\n +Deletes rows +about 1 newer row of orders/);
    assert.match(plan, /Passwords +.*shop-db-1/);
    assert.match(plan, /Stops .*shop-web-1/);
  });

  it('has a result of up to 8 lines, with what the database has', async () => {
    const { code, out, err } = await at.tryRestore(backup, '--conflict=replace');
    assert.equal(code, 0, out + err);
    result = out.slice(out.indexOf('Restored "shop"')) + err;
    assert.ok(lineCount(result) <= 8, result);
    assert.match(result, /shop-db-1.*answers.* 1 table with 100 rows\.\n +Running: shop-web-1\./);
    assert.deepEqual(await state(), ['100', 'old']);
  });

  it('has a command that goes back, after a confirmation', async () => {
    const [, command = ''] =
      /"cluster-backup (restore \w+ --go-back)"/.exec(result) ?? assert.fail(result);
    assert.match((await at.cli.run(command.split(' '))).err, /confirmationNeeded/);
    const { code, out, err } = await at.cli.run([...command.split(' '), '--yes']);
    assert.equal(code, 0, out + err);
    assert.deepEqual(await state(), ['101', 'new\nlater']);
  });

  it('offers a way back from a single database, and warns that one from a volume rewinds all @variant', async () => {
    const path = 'dump/shop-db-1/postgres/shop';
    const copy = ['--only', path, '--rename', `${path}=tuesday`];
    const created = await at.tryRestore(backup, ...copy);
    assert.equal(created.code, 0, created.err);
    assert.doesNotMatch(created.out, /is lost|DESTRUCTIVE|--go-back|started again/);
    const replaced = await at.tryRestore(backup, ...copy);
    assert.equal(replaced.code, 0, replaced.err);
    assert.match(replaced.out, /--go-back/);
    assert.doesNotMatch(replaced.out, /noSingleRevert|DESTRUCTIVE/);
    await sql('INSERT INTO orders VALUES (102)');
    const [, safety = ''] = /restore (\w+) --go-back/.exec(result) ?? [];
    const { out } = await at.cli.run(['restore', safety, '--conflict=replace', '--dry-run']);
    assert.match(out, /Deletes rows +about 1 newer row of orders[^]*go back: shop, tuesday/);
  });

  it('says that a project has no other name', async () => {
    const { err } = await at.tryRestore(backup, '--only=stack/shop', '--rename=stack/shop=staging');
    assert.match(err, /can't be renamed as a whole/);
  });
});
