import assert from 'node:assert/strict';
import { requestOf, restore, save, type Site } from './site';

const VALUES = `
  CREATE TABLE votes (id INT PRIMARY KEY, vote ENUM('👍', '👎', 'why?') NOT NULL DEFAULT '👎',
    moods SET('😀', 'it''s'), sign VARCHAR(9) DEFAULT 'ok 👌', price JSON);
  INSERT INTO votes VALUES (1, '👍', '😀,it''s', 'x', JSON_OBJECT('net', 1.50)), (2, '👎', '', NULL, NULL);
  CREATE TABLE visits (id INT PRIMARY KEY, at TIMESTAMP NULL, day DATE AS (CAST(at AS DATE)) STORED, UNIQUE (day));
  INSERT INTO visits (id, at) VALUES (1, '2026-06-02 00:30:00'), (2, '2026-06-01 12:00:00');
  SET time_zone = '-08:00'; INSERT INTO visits (id, at) VALUES (3, '2026-06-03 23:30:00');`;

const STATE = `SELECT id, vote, moods, sign FROM votes ORDER BY id; SELECT id, at, day FROM visits ORDER BY id;
  BEGIN; INSERT INTO votes (id) VALUES (9); SELECT vote, sign FROM votes WHERE id = 9; ROLLBACK`;

export function mysqlTrials(site: Site): void {
  it('keeps emoji in labels and defaults, and the days that each writer’s time zone has generated', async () => {
    await site.create('shop', VALUES);
    const before = await site.sql(STATE);
    const tables = await save(site, ['votes', 'visits']);
    const whole = await save(site);
    const losses = [
      [tables, 'replace', 'DROP TABLE votes, visits'],
      [tables, 'replace', `UPDATE votes SET vote = 'why?'; DELETE FROM visits WHERE id > 1`],
      [tables, 'add', 'DELETE FROM votes; DELETE FROM visits'],
      [whole, 'replace', 'DROP TABLE votes'],
    ] as const;
    for (const [extract, mode, loss] of losses) {
      await site.sql(loss);
      await restore(site, requestOf(extract, mode));
      assert.equal(await site.sql(STATE), before, loss);
    }
    await site.sql(
      `DELETE FROM votes; ALTER TABLE votes MODIFY vote ENUM('🤷', '👎', '👍') NOT NULL DEFAULT '👎' AFTER sign`,
    );
    await restore(site, requestOf(tables));
    assert.equal(await site.sql(STATE), before);
  });

  it('gives a copy of a database no routine or view that names the original', async () => {
    await site.create('saved', 'CREATE TABLE towns (id INT)');
    await site.create(
      'shop',
      `CREATE TABLE shop (id INT); CREATE VIEW own AS SELECT id FROM shop;
      CREATE VIEW mixed AS SELECT s.id FROM shop s, saved.towns t;
      CREATE PROCEDURE empty_own() DELETE FROM shop; CREATE PROCEDURE empty_original() DELETE FROM shop.shop`,
    );
    const { notes } = await restore(site, { ...requestOf(await save(site)), database: 'copied' });
    assert.match(notes, /because they name shop: empty_original/);
    const readingOriginal = `SELECT table_schema, table_name FROM information_schema.views
      WHERE view_definition REGEXP 'from .?.shop...shop' ORDER BY 1, 2`;
    assert.equal(await site.sql(readingOriginal), 'shop|mixed\nshop|own');
    assert.equal(
      await site.sql('CALL empty_own(); SELECT COUNT(*) FROM own; DROP DATABASE copied', 'copied'),
      '0',
    );
  });
}
