import assert from 'node:assert/strict';
import { SHOP_DB, startShopDatabase } from './support/shop';

const SHOP = `dump/${SHOP_DB}/postgres/shop`;

describe('A PostgreSQL with a database whose dump does not load', () => {
  let shop: Awaited<ReturnType<typeof startShopDatabase>>;
  let backup: string;

  before(async () => {
    shop = await startShopDatabase();
    for (const name of ['broken', 'blog']) await shop.sql('shop', `CREATE DATABASE ${name}`);
    await shop.sql('shop', 'CREATE UNLOGGED TABLE carts AS SELECT 1; CREATE TABLE notes ()');
    await shop.sql('blog', "CREATE TYPE mood AS ENUM ('calm'); CREATE TABLE posts (mood mood)");
    await shop.sql(
      'broken',
      `CREATE TABLE parts AS SELECT 1 AS n;
      CREATE MATERIALIZED VIEW share AS SELECT 1 / n FROM parts; UPDATE parts SET n = 0`,
    );
    // Then only the dump has the rows of the unlogged table.
    backup = await shop.at.backUp('--mode', 'consistent');
  });
  after(() => shop.at.remove());

  it("restores another database's unlogged table", async () => {
    const tables = ['carts', 'notes', 'orders', 'customers'];
    await shop.sql('shop', `DROP TABLE ${tables.join()}`);
    const only = tables.flatMap((table) => ['--only', `${SHOP}/${table}`]);
    const { code, out, err } = await shop.at.tryRestore(backup, ...only);
    assert.equal(code, 0, out + err);
    assert.match(out + err, /Creates +\S+shop\/carts,/);
    assert.equal(await shop.sql('shop', 'TABLE carts'), '1');
  });

  it('keeps one safety backup for the tables of two databases', async () => {
    await shop.sql('shop', 'INSERT INTO notes DEFAULT VALUES');
    await shop.sql('blog', "INSERT INTO posts VALUES ('calm')");
    const counts = async () => [
      await shop.sql('shop', 'SELECT count(*) FROM notes'),
      await shop.sql('blog', 'SELECT count(*) FROM posts'),
    ];
    const only = ['--only', `${SHOP}/notes`, '--only', `dump/${SHOP_DB}/postgres/blog/posts`];
    const printed = await shop.at.restore(backup, ...only, '--conflict', 'replace');
    assert.deepEqual(await counts(), ['0', '0']);
    const { out } = await shop.at.cli.run(['list', '--json']);
    const safetyFiles = [...new Set(out.match(/[\w.-]+\.tables\.tar/g))];
    assert.equal(safetyFiles.length, 1, out);
    const [, safety = ''] =
      /restore\s+(\w+)\s+(--\S+\s+\S+\s+)*--go-back/.exec(printed) ?? assert.fail(printed);
    await shop.at.restore(safety, '--go-back');
    assert.deepEqual(await counts(), ['1', '1']);
  });

  it('names that database when it is replaced, and keeps it', async () => {
    const blog = ['--only', `dump/${SHOP_DB}/postgres/blog`];
    const text = await shop.at.restore(backup, ...blog, '--answer', 'intoDatabase=broken');
    assert.match(text, /Replaces +\S+postgres\/broken;/);
    const [kept] = /broken_before_\w+/.exec(text) ?? assert.fail(text);
    assert.equal(await shop.sql(kept, 'TABLE share'), '1');
  });

  it('offers a copy of the database for a table whose type is missing', async () => {
    await shop.sql('blog', 'DROP TABLE posts; DROP TYPE mood');
    const posts = `dump/${SHOP_DB}/postgres/blog/posts`;
    const { out, err } = await shop.at.tryRestore(backup, '--only', posts);
    assert.match(out + err, /Copy the database: .*--only \S+\/blog --conflict rename/);
  });

  it('asks for another database if that of a table is gone, and offers all of it', async () => {
    await shop.sql('shop', 'DROP DATABASE blog');
    const posts = `dump/${SHOP_DB}/postgres/blog/posts`;
    const { out, err } = await shop.at.tryRestore(backup, '--only', posts);
    assert.match(out + err, /intoDatabase=/);
    assert.doesNotMatch(out + err, /Make a copy/);
    const [, flags = ''] =
      /Restore the database: .*(--only .*)/.exec(out + err) ?? assert.fail(err);
    await shop.at.restore(backup, ...flags.split(' '));
    assert.equal(await shop.sql('blog', 'SELECT count(*) FROM posts'), '0');
  });
});
