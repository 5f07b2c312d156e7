import assert from 'node:assert/strict';
import { ExportedShop } from './tablesSuite';

const CUSTOMERS = 'db.collection("customers")';
const MONGOSH = `#!/bin/sh
exec /opt/mongodb/opt/mongosh/mongosh "$@"`;

describe('A collection of an Upsun export', () => {
  const at = new ExportedShop('mongodb', ({ main }) =>
    main.sql(
      'mongodb',
      `${CUSTOMERS}.insertMany([{ _id: 1, name: "Ada" }, { _id: 2, name: "Grace" }])`,
    ),
  );
  const names = (collection = 'customers', environment = 'main') =>
    at.sql(`db.collection("${collection}").distinct("name")`, environment);

  it('comes back after a drop, or as a copy in another environment, without mongosh', async () => {
    await at.sql(`${CUSTOMERS}.drop()`);
    await at.restore();
    assert.equal(await names(), '["Ada","Grace"]');
    await at.platform.addEnvironment('staging');
    await at.restore(`--into staging --rename ${at.path}=earlier`);
    assert.equal(await names('earlier', 'staging'), '["Ada","Grace"]');
    assert.equal(await names('earlier'), '[]');
  });

  it('is printed', async () => {
    assert.match(await at.shop.run(`cat ${at.id} ${at.path}`), /"name": ?"Grace"/);
  });

  it('is changed only if the app has mongosh', async () => {
    await at.sql(`${CUSTOMERS}.deleteOne({ _id: 1 })`);
    await at.sql(`${CUSTOMERS}.updateOne({ _id: 2 }, { $set: { name: "Edith" } })`);
    assert.match(await at.restore('--conflict replace', 3), /mongosh/);
    const { main } = at.platform;
    await main.shell('cat >/tmp/mongosh && chmod +x /tmp/mongosh', { input: MONGOSH });
    await main.setVariable({ name: 'env:PATH', value: await main.shell('echo "$PATH:/tmp"') });
    await at.restore('--conflict add');
    assert.equal(await names(), '["Ada","Edith"]');
    const output = await at.restore('--conflict replace');
    assert.equal(await names(), '["Ada","Grace"]');
    await at.goBack(output);
    assert.equal(await names(), '["Ada","Edith"]');
  });
});
