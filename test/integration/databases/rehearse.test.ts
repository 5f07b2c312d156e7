import assert from 'node:assert/strict';
import type { DatabaseMachine } from './support/databaseMachine';
import { filter, objectsOn, SHOP_DB, startShopDatabase, WITHOUT_DOCKERD } from './support/shop';

describe('The database of a backup', () => {
  let at: DatabaseMachine;
  let backup: string;

  before(async () => {
    ({ at } = await startShopDatabase());
    await at.configure({ databases: { 'shop/db': { query: 'SELECT count(*) FROM orders' } } });
    backup = await at.backUp();
  });
  after(() => at.remove());

  it('is started by a rehearsal that can start no engine, and the verdict says so', async () => {
    const { code, out, err } = await at.cli.run(['rehearse', backup], WITHOUT_DOCKERD);
    assert.equal(code, 0, err);
    assert.match(out, /shop-db-1: started from this backup in \d+ s, 2 tables, 1,002 rows\./);
    assert.match(err, /Only the databases were rehearsed.*is not on the PATH\. Add the folder/);
    const status = await at.cli.run(['status']);
    assert.match(status.out, /shop-db-1: started from a backup made .* 2 tables, 1,002 rows/);
  });

  it('gives one table to a pipe, and is removed', async () => {
    const { code, out, err } = await filter(at, '\\copy customers to stdout csv\n', 'shop');
    assert.deepEqual([code, out], [0, 'Ada\nGrace\n'], err);
    assert.deepEqual(await objectsOn(at), [SHOP_DB, 'shop_db']);
  });
});
