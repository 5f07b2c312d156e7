import assert from 'node:assert/strict';
import { SHOP_DB, startShopDatabase, WITHOUT_DOCKERD } from './support/shop';

const CARTS = `dump/${SHOP_DB}/postgres/shop/carts`;
const VOLUME = ['--only', 'volume/node1/shop_db', '--conflict', 'replace', '--no-safety-backup'];
const TABLES = `
  CREATE UNLOGGED TABLE carts (id int GENERATED ALWAYS AS IDENTITY PRIMARY KEY, gone int, n int REFERENCES orders,
    t text, price float8, bytes bytea, twice int GENERATED ALWAYS AS (n * 2) STORED);
  ALTER TABLE carts DROP gone;
  INSERT INTO carts (n, t, price, bytes) VALUES (1, E'a\\tb\\n"\\\\ é', 0.1 + 0.2::float8, '\\x00ff'), (NULL, '', 'NaN', NULL);
  CREATE UNLOGGED TABLE pages AS SELECT n, repeat(md5(n::text), 200) FROM generate_series(1, 1000) n;
  CREATE UNLOGGED TABLE unused (n int);
  CREATE FUNCTION refuse() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RAISE division_by_zero; END';
  CREATE TRIGGER once BEFORE INSERT ON pages EXECUTE FUNCTION refuse()`;
const ROWS = `SELECT string_agg(carts::text, '' ORDER BY id), (SELECT sum(hashtext(pages::text)) FROM pages) FROM carts`;

describe('The unlogged tables of PostgreSQL', () => {
  let shop: Awaited<ReturnType<typeof startShopDatabase>>;
  let rows: string;
  const sql = (text: string) => shop.sql('shop', text);
  const rehearse = (backup: string) =>
    shop.at.cli.run(['verify', backup, '--restore'], WITHOUT_DOCKERD);

  before(async () => {
    shop = await startShopDatabase();
    await sql(TABLES);
    await sql(`CREATE DATABASE "-old blog" TEMPLATE template0 ENCODING LATIN1 LOCALE 'C'`);
    await shop.sql('-old blog', 'CREATE UNLOGGED TABLE drafts AS SELECT chr(233)');
    rows = await sql(ROWS);
  });
  after(() => shop.at.remove());

  it('come back with the files and alone, with their counters, also without a dump', async () => {
    await shop.at.configure({ databases: { 'shop/db': { filesOnly: true } } });
    const backup = await shop.at.backUp();
    await sql('TRUNCATE carts, pages');

    assert.doesNotMatch(await shop.at.restore(backup, ...VOLUME), /unlogged/i);

    assert.equal(await sql(ROWS), rows);
    assert.equal(await shop.sql('-old blog', 'SELECT ascii(chr) FROM drafts'), '233');
    assert.equal(await sql(`SELECT nextval('carts_id_seq')`), '3');
    await shop.at.exec(SHOP_DB, '[ ! -e $PGDATA/cluster-backup.unlogged ]');

    await sql('TRUNCATE carts');
    await shop.at.restore(backup, '--only', CARTS, '--conflict', 'replace');
    assert.equal(await sql(ROWS), rows);
    const { code, out, err } = await rehearse(backup);
    assert.equal(code, 0, out + err);
  });

  it('are refused alone, and fail a rehearsal, if a backup has neither a log nor a dump @variant', async () => {
    const backup = await shop.at.backUp('--mode', 'consistent');
    const alone = await shop.at.tryRestore(backup, '--only', CARTS, '--conflict', 'replace');
    assert.equal(alone.code, 3, alone.out + alone.err);
    assert.match(alone.out + alone.err, /lacks the rows of unlogged tables: public.carts of shop/);
    const { code, out, err } = await rehearse(backup);
    assert.notEqual(code, 0);
    assert.match(out + err, /files\s+lack\s+the\s+rows\s+of\s+3\s+unlogged\s+tables/);
  });

  it('end the restore of paused files with 4, and with the command that fills them @variant', async () => {
    await sql('DROP TABLE pages');
    await shop.sql('-old blog', 'TRUNCATE drafts');
    await shop.at.configure({});
    const backup = await shop.at.backUp('--mode', 'consistent');
    await sql('DROP TABLE customers');

    const { code, out, err } = await shop.at.tryRestore(backup, ...VOLUME);

    assert.equal(code, 4, out + err);
    assert.match(out + err, /come back empty: public.carts of shop\./);
    const [, flags = ''] =
      /restore \w+ .*?(--only dump.*)/.exec(out + err) ?? assert.fail(out + err);
    await shop.at.restore(backup, ...flags.split(' '));
    assert.equal(await sql('SELECT count(*) FROM carts'), '2');
  });
});
