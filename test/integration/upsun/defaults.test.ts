import assert from 'node:assert/strict';
import { startUpsunPlatform, type UpsunPlatform } from '../../programs/upsun/platform';
import { clusterOfPage, ENCRYPTION, type ManualCluster, SECRET } from '../../support/manualCluster';
import { ALL_FILES } from './exportWorkspace';

describe('The mock of Upsun with the shortest configuration of the manual', function () {
  this.timeout(300_000);
  let platform: UpsunPlatform;
  let shop: ManualCluster;
  let exported: string;
  let data: string[];

  const readData = () =>
    Promise.all([
      platform.main.sql('postgresql', 'TABLE accounts'),
      platform.main.shell(ALL_FILES),
      platform.main.shell('echo "$STRIPE_KEY"'),
    ]);
  const onPlatform = () => platform.mock.project(platform.main.project).backups.map(({ id }) => id);

  before(async () => {
    platform = await startUpsunPlatform({ databases: ['postgresql'] });
    const { main, mock, env } = platform;
    await main.sql('postgresql', `CREATE TABLE accounts AS SELECT '${SECRET}' AS password`);
    await main.shell(`echo ${SECRET} > private/key`);
    await main.setVariable({ name: 'env:STRIPE_KEY', value: SECRET, is_sensitive: true });
    data = await readData();
    const secrets = { ...env, UPSUN_CLI_TOKEN: mock.apiToken };
    shop = await clusterOfPage('docs/upsun.md', { abcdefgh1234567: main.project }, secrets);
    await shop.addSettings({ apiAddress: mock.apiAddress, authAddress: mock.authAddress });
  });
  afterEach(() => assert.deepEqual(platform.mock.violations, []));
  after(async () => {
    await platform.stop();
    await shop.remove();
  });

  it('is backed up and restored on the platform, after a safety backup', async () => {
    const earlier = onPlatform();
    const backup = await shop.run('backup shop --yes --quiet');
    await shop.run('restore shop --yes');
    const restore = platform.mock.requests.find(({ line }) => /^POST .*\/restore$/.test(line));
    assert.ok(restore?.line.includes(backup));
    assert.deepEqual(onPlatform().slice(0, -1), [...earlier, backup]);
    assert.deepEqual(await shop.leaks(), []);
  });

  it('copies no export until the encryption is decided', async () => {
    await shop.addSettings({ copies: shop.copies });
    await shop.run('backup shop --mode export', 4);
    assert.deepEqual([...shop.bucket.files.keys()], []);
    assert.match((await shop.leaks()).join(), /^vault\/[^,]+$/);
  });

  it('encrypts the copies of all exports', async () => {
    await shop.addSettings({ encryption: ENCRYPTION });
    exported = await shop.run('backup shop --mode export --quiet');
    await shop.run('manage copy shop');
    assert.equal([...shop.bucket.files.keys()].filter((key) => key.endsWith('.gpg')).length, 2);
    assert.match((await shop.leaks()).join(), /^vault\/[^,]+$/);
  });

  it('gets its rows, files and variables back exactly', async () => {
    const { main } = platform;
    await main.sql('postgresql', 'DELETE FROM accounts');
    await main.shell('rm private/key');
    const project = platform.mock.project(main.project);
    project.variables = project.variables.filter(({ name }) => name !== 'env:STRIPE_KEY');
    await shop.run(`restore ${exported} --yes`);
    assert.deepEqual(await readData(), data);
  });

  it('keeps its backups when it is pruned without a policy', async () => {
    const before = [onPlatform(), await shop.run('list shop --quiet')];
    await shop.run('prune shop --yes');
    assert.deepEqual([onPlatform(), await shop.run('list shop --quiet')], before);
    assert.ok(shop.hasCopyOf(exported));
  });

  it('has the secret nowhere once the first export is encrypted too', async () => {
    await shop.run('manage passphrase shop --encrypt-again --yes');
    assert.deepEqual(await shop.leaks(), []);
  });
});
