import assert from 'node:assert/strict';
import type { DcosMock, MarathonGroup } from '../../mocks/dcos/contract';
import { startDcosMock } from '../../mocks/dcos/server';
import { clusterOfPage, ENCRYPTION, type ManualCluster, SECRET } from '../../support/manualCluster';

const GROUPS: MarathonGroup = {
  id: '/',
  apps: [
    { id: '/shop', cmd: './serve', env: { DATABASE_URL: `postgres://shop:${SECRET}@db/shop` } },
  ],
};

describe('The mock of DC/OS with the shortest configuration of the manual', function () {
  this.timeout(300_000);
  let server: DcosMock;
  let prod: ManualCluster;
  let backup: string;

  before(async () => {
    server = await startDcosMock({ tls: true, groups: GROUPS });
    const values = {
      'https://master.example.com': server.address,
      './dcos-ca.crt': server.caFile,
      '"backup"': `"${server.admin.user}"`,
    };
    prod = await clusterOfPage('docs/dcos.md', values, { DCOS_PASSWORD: server.admin.password });
  });
  after(async () => {
    await server.close();
    await prod.remove();
  });

  it('is backed up on its master, and nothing else has the secret', async () => {
    backup = await prod.run('backup prod --yes --quiet');
    await prod.run('status prod');
    assert.deepEqual(await prod.leaks(), []);
  });

  it('copies no export until the encryption is decided, and shows it without the secret', async () => {
    await prod.addSettings({ copies: prod.copies });
    const plain = await prod.run('backup prod --mode export --quiet', 4);
    await prod.run(`cat ${plain} --all`);
    assert.deepEqual([...prod.bucket.files.keys()], []);
    assert.match((await prod.leaks()).join(), /^vault\/[^,]+$/);
  });

  it('encrypts the copies of all exports', async () => {
    await prod.addSettings({ encryption: ENCRYPTION });
    await prod.run('backup prod --mode export');
    await prod.run('manage copy prod');
    const exports = [...prod.bucket.files.keys()].filter((key) => key.endsWith('.gpg'));
    assert.equal(exports.length, 2);
    assert.match((await prod.leaks()).join(), /^vault\/[^,]+$/);
  });

  it('gets its apps back exactly, after a safety backup', async () => {
    server.groups = { id: '/', apps: [] };
    await prod.run('restore prod --yes');
    assert.deepEqual(server.groups, GROUPS);
    assert.equal(server.backups.filter(({ id }) => id.startsWith('before-restore')).length, 1);
  });

  it('keeps its backups when it is pruned without a policy', async () => {
    const before = [await prod.run('list prod --quiet'), ...prod.bucket.files.keys()];
    await prod.run('prune prod --yes');
    assert.deepEqual([await prod.run('list prod --quiet'), ...prod.bucket.files.keys()], before);
    assert.ok(server.backups.some(({ id }) => id === backup));
  });

  it('has the secret nowhere once the first export is encrypted too', async () => {
    await prod.run('manage passphrase prod --encrypt-again --yes');
    await prod.run('status prod');
    assert.deepEqual(await prod.leaks(), []);
  });
});
