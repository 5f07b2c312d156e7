import assert from 'node:assert/strict';
import { exactTrials } from './support/exactTrials';
import { randomTableTrials } from './support/randomTables';
import { requestOf, requestWithRelated, restore, save, usePostgres } from './support/site';

describe('Exact tables in PostgreSQL', () => {
  const site = usePostgres();
  exactTrials(site);
  randomTableTrials(site);

  it('restores a table that a materialized view with long values reads', async () => {
    await site.create(
      'shop',
      `CREATE TABLE orders AS SELECT 'de' AS country;
      CREATE MATERIALIZED VIEW by_country AS SELECT country, count(*) FROM orders GROUP BY 1;
      CREATE UNIQUE INDEX ON by_country (country)`,
    );
    const before = await site.dump();
    const request = requestOf(await save(site, ['orders']));
    for (const loss of ['DELETE FROM orders', 'DROP TABLE orders CASCADE']) {
      await site.sql(loss);
      await restore(site, request);
      assert.deepEqual(await site.dump(), before);
    }
  });

  it('restores a table whose dropped column took its type along, and draws numbers only in the load', async () => {
    await site.create(
      'shop',
      `CREATE TYPE mood AS ENUM ('calm'); CREATE TABLE people (id int PRIMARY KEY, mood mood);
      INSERT INTO people VALUES (1, 'calm'), (2, NULL)`,
    );
    const request = requestOf(await save(site, ['people']), 'add');
    await site.sql(`DROP TYPE mood CASCADE; DELETE FROM people WHERE id = 1;
      ALTER TABLE people ADD number int GENERATED ALWAYS AS IDENTITY UNIQUE`);
    await restore(site, request);
    assert.equal(await site.sql('TABLE people ORDER BY id'), '1|2\n2|1');
  });

  it('gives rows the references back that a deletion has set to their default', async () => {
    const posts = `CREATE TABLE authors (id int PRIMARY KEY); INSERT INTO authors VALUES (0), (1), (2);
      CREATE TABLE posts (id int PRIMARY KEY, author int DEFAULT 0 REFERENCES authors ON DELETE SET DEFAULT);
      INSERT INTO posts VALUES (1, 1), (2, 1), (3, 0);`;
    await site.create('saved', posts);
    await site.create(
      'shop',
      `${posts} DELETE FROM authors WHERE id = 1; UPDATE posts SET author = 2 WHERE id = 2`,
    );
    await restore(site, await requestWithRelated(site, 'authors', 'add'));
    assert.equal(await site.sql('SELECT author FROM posts ORDER BY id'), '1\n2\n0');
  });

  it('refuses a generated column that would get other values', async () => {
    await site.create(
      'shop',
      `CREATE FUNCTION rate() RETURNS int IMMUTABLE LANGUAGE sql AS 'SELECT 1';
      CREATE TABLE prices (net int, gross int GENERATED ALWAYS AS (net * rate()) STORED); INSERT INTO prices VALUES (5)`,
    );
    const request = requestOf(await save(site, ['prices']));
    await site.sql(
      `DROP TABLE prices; CREATE OR REPLACE FUNCTION rate() RETURNS int IMMUTABLE LANGUAGE sql AS 'SELECT 2'`,
    );
    await assert.rejects(restore(site, request), /than in the backup: gross\./);
    assert.equal(await site.sql("SELECT to_regclass('prices')"), 'NULL');
  });

  it('gives a database its extensions in the versions that it had', async () => {
    await site.create(
      'shop',
      `CREATE EXTENSION hstore VERSION '1.5'; CREATE EXTENSION citext VERSION '1.4'`,
    );
    await restore(site, requestOf(await save(site)));
    const versions = `SELECT extversion FROM pg_extension WHERE extname <> 'plpgsql' ORDER BY extname`;
    assert.equal(await site.sql(versions), '1.4\n1.5');
  });
});
