import assert from 'node:assert/strict';
import { isDeepStrictEqual } from 'node:util';
import { KeySite, numbered } from './keySite';

describe('A selection of more than 64 MiB of Consul’s keys', function () {
  this.timeout(240_000);
  let site: KeySite;
  before(async () => (site = await KeySite.start({})));
  after(() => site.stop());

  it('is restored in transactions that Consul accepts', async () => {
    const values = numbered('large/', 400, 'x'.repeat(170_000));
    for (const [key, value] of Object.entries(values)) await site.put({ [key]: value });
    const backup = await site.backUp();
    await site.deleteFolder('large/');
    const { paths } = await site.run(`restore ${backup} --only kv/ --no-safety-backup --yes`);
    assert.equal(paths.filter((path) => path === '/v1/txn').length, 200);
    assert.ok(isDeepStrictEqual(await site.read('large/'), values));
  });
});
