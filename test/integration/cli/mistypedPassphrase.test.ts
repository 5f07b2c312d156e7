import assert from 'node:assert/strict';
import { startConsul } from '../../programs/consul/server';
import { temporaryFolder } from '../../programs/folders';
import { CliWorkspace } from './support/cliWorkspace';

describe('A passphrase from the environment', function () {
  this.timeout(120_000);

  it('has to open the newest backup, or the one before it does, or somebody says that it is new', async () => {
    const [consul, folder] = await Promise.all([startConsul(), temporaryFolder('mistyped')]);
    try {
      const at = new CliWorkspace(folder.path);
      const encryption = { passphrase: { secret: 'key' } };
      await at.configure({
        prod: {
          ...{ system: 'consul', address: consul.address, encryption },
          policy: { schedules: [{ interval: '1y', count: 2 }] },
        },
      });
      const create = (passphrase: string, args: string[] = [], former?: string) =>
        at.run(['create', 'prod', ...args], {
          CLUSTER_BACKUP_SECRET_KEY: passphrase,
          ...(former === undefined ? {} : { CLUSTER_BACKUP_SECRET_KEY_FORMER: former }),
        });
      assert.equal((await create('right')).code, 0);
      const before = await at.vaultFiles();
      const refused = await create('rihgt');
      assert.equal(refused.code, 3);
      assert.match(refused.err, /does not open the newest encrypted backup.*\[config\.other/s);
      const once = await at.run(['agent', '--once'], { CLUSTER_BACKUP_SECRET_KEY: 'rihgt' });
      assert.notEqual(once.code, 0);
      assert.match(once.err + once.out, /does not open the newest encrypted backup/);
      assert.deepEqual(await at.vaultFiles(), before);
      assert.equal((await create('changed', [], 'right')).code, 0);
      assert.equal((await create('lost the old one', ['--new-passphrase'])).code, 0);
      assert.equal((await create('lost the old one')).code, 0);
    } finally {
      await consul.stop();
      await folder.remove();
    }
  });
});
