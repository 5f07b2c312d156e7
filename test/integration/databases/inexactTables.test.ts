import assert from 'node:assert/strict';
import { SHOP_DB, startShopDatabase } from './support/shop';

const only = (table: string) => ['--only', `dump/${SHOP_DB}/postgres/shop/${table}`];

describe('A table of PostgreSQL with values that are stored apart from it', () => {
  let shop: Awaited<ReturnType<typeof startShopDatabase>>;
  let backup: string;
  const sql = (text: string) => shop.sql('shop', text);
  async function refusalOf(table: string) {
    const { code, out, err } = await shop.at.tryRestore(
      backup,
      ...only(table),
      '--conflict',
      'replace',
    );
    assert.equal(code, 3, out + err);
    return (out + err).replaceAll(/\s+/g, ' ');
  }

  before(async () => {
    shop = await startShopDatabase();
    await sql(`CREATE TABLE scans AS SELECT lo_from_bytea(n, 'page') AS image FROM generate_series(7001, 7002) n;
      CREATE TABLE events (n int); CREATE TABLE old_events () INHERITS (events); INSERT INTO old_events VALUES (1)`);
    backup = await shop.at.backUp();
  });
  after(() => shop.at.remove());

  it('is refused only if its large objects are gone', async () => {
    await sql('DROP TABLE scans');
    await shop.at.restore(backup, ...only('scans'));
    await sql('DELETE FROM scans; SELECT lo_unlink(7001)');
    assert.match(await refusalOf('scans'), /large objects of image are missing for 1 row/);
    assert.equal(await sql('SELECT count(*) FROM scans'), '0');
    await shop.at.restore(
      backup,
      ...only('scans'),
      '--conflict',
      'replace',
      '--accept',
      'database.inexact',
    );
    assert.equal(await sql('SELECT count(*) FROM scans'), '2');
  });

  it('is refused without the tables that inherit from it', async () => {
    await sql('DELETE FROM events');
    assert.match(await refusalOf('events'), /Select these tables too.*old_events/);
    await shop.at.restore(
      backup,
      ...only('events'),
      ...only('old_events'),
      '--conflict',
      'replace',
    );
    assert.equal(await sql('TABLE events'), '1');
  });
});
