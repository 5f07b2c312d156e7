import assert from 'node:assert/strict';
import { startShopDatabase, SHOP_DB } from './support/shop';

describe('A database as tables and rows', () => {
  let shop: Awaited<ReturnType<typeof startShopDatabase>>;
  let backup: string;
  const run = async (...args: string[]) => {
    const { code, out, err } = await shop.at.cli.run(args);
    return { code, text: out + err };
  };
  const plan = () => run('restore', backup, '--to', 'shop', '--dry-run', '--verbose');
  const sql = (text: string) => shop.sql('shop', text);

  before(async () => {
    shop = await startShopDatabase();
    backup = await shop.at.backUp();
  });
  after(() => shop.at.remove());

  it('is unchanged, although the server has rewritten its files', async () => {
    await sql('VACUUM FULL orders');
    for (const other of [[], [await shop.at.backUp()]])
      assert.match((await run('diff', backup, ...other)).text, /have the same contents/);
    assert.match((await plan()).text, /Nothing to do[^]*Database shop-db-1: unchanged/);
  });

  it('is a conflict if only a setting differs @variant', async () => {
    await shop.at.exec(SHOP_DB, `echo "work_mem = 8MB" >> "$PGDATA/postgresql.conf"`);
    assert.match((await plan()).text, /1 object has a conflict/);
    assert.match((await run('diff', backup)).text, /~ volume.*postgresql\.conf/);
  });

  it('has changed if a value has @variant', async () => {
    await sql(`UPDATE customers SET column1 = 'Eve'`);
    assert.match((await plan()).text, /customers: about 2 rows, other values in the backup/);
  });

  it('shows deleted rows in a comparison, a plan and a result, and none of its files', async () => {
    await sql('DELETE FROM orders WHERE n > 500');
    const { code, text } = await run('diff', backup);
    assert.notEqual(code, 0);
    assert.match(text, /orders: 1,000 rows in the backup, 500 now/);
    assert.doesNotMatch(text, /base\/|pg_wal|not compared/);
    assert.match(
      await shop.at.restore(backup, '--conflict', 'replace', '--verbose'),
      /orders: 500 rows now, about 1,000 in the backup[^]*orders: 500 rows before, 1,000 restored[^]*answers as a primary/,
    );
    assert.equal(await sql('SELECT count(*) FROM orders'), '1000');
  });

  it('has its tables in the safety backup, so that the way back shows them too', async () => {
    const [safety = ''] = /\b0\w{25}\b/.exec((await run('list', '--json')).text) ?? [];
    const { text } = await run('restore', safety, '--to', 'shop', '--dry-run');
    assert.match(text, /orders: 1,000 rows now, about 500 in the backup/);
    const compared = await run('diff', safety);
    assert.match(compared.text, /orders: about 500 rows in the backup, 1,000 now/);
    assert.doesNotMatch(compared.text, /base\/|pg_wal/);
  });

  it('is not unchanged if a restore would lose rows that no dump shows @variant', async () => {
    await sql(
      'CREATE UNLOGGED TABLE carts AS SELECT 1; CREATE MATERIALIZED VIEW luck AS SELECT random()',
    );
    backup = await shop.at.backUp();
    await sql('REFRESH MATERIALIZED VIEW luck');
    const { text } = await plan();
    assert.match(text, /has a conflict[^]*materialized/);
    assert.doesNotMatch(text, /carts/);
  });

  it('is not scanned if it is large @variant', async () => {
    await sql(`CREATE TABLE visits AS SELECT repeat('x', 1000) FROM generate_series(1, 40000)`);
    assert.match((await plan()).text, /visits: about 40,000 rows now, missing in the backup/);
    assert.match(
      await sql(`SELECT seq_scan FROM pg_stat_user_tables WHERE relname = 'visits'`),
      /^0\s*$/,
    );
  });

  it('is not called empty while its server is stopped @variant', async () => {
    await shop.at.machine.engine.docker('stop', SHOP_DB);
    assert.match((await plan()).text, /were not counted[^]*orders: about 1,000 rows in the backup/);
    const { code, text } = await run('diff', backup, '--json');
    assert.equal(code, 1);
    for (const part of [/Database shop-db-1 not compared/, /"same": ?false/, /cli\.notCompared/])
      assert.match(text, part);
  });

  it('has no figures in the result if its server stays stopped @variant', async () => {
    const text = await shop.at.restore(
      backup,
      '--only',
      'volume/node1/shop_db',
      '--conflict',
      'replace',
      '--no-safety-backup',
      '--verbose',
    );
    assert.match(text, /no rows counted[^]*not known whether it works/);
    assert.doesNotMatch(text, /orders: .* restored/);
  });

  it('ends a restore with 4 if commits would hang, and shows the rows that the server has @variant', async () => {
    await shop.at.machine.engine.docker('start', SHOP_DB);
    await sql(`ALTER SYSTEM SET synchronous_standby_names = 'lost'`);
    const writer = `while echo 'INSERT INTO orders SELECT max(n) + 1 FROM orders;'; do sleep 0.05; done | psql -U boss shop`;
    await shop.at.machine.engine.docker('exec', '--detach', SHOP_DB, 'sh', '-c', writer);
    const busy = await shop.at.backUp();
    const { code, out, err } = await shop.at.tryRestore(
      busy,
      '--verbose',
      '--conflict',
      'replace',
      '--no-safety-backup',
    );
    const text = (out + err).replace(/\s+/g, ' ');
    assert.equal(code, 4, text);
    assert.match(text, /synchronous_standby_names is "lost"\. Start the standby/);
    const [, printed] = /orders: [\d,]+ rows before, ([\d,]+) restored/.exec(text) ?? [];
    assert.equal(printed?.replace(',', ''), await sql('SELECT count(*) FROM orders'));
  });
});
