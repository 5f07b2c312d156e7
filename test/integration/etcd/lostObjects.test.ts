import { startEtcd } from '../../programs/etcd/server';
import { testLostObjects } from '../../support/lostObjects';

describe('An etcd that has lost all keys', () => {
  testLostObjects('objects/keys', async () => {
    const etcd = await startEtcd({});
    const [, lease = ''] = (await etcd.etcdctl(['lease', 'grant', '3600'])).split(' ');
    return {
      entry: { system: 'etcd', ...etcd.fields },
      stop: () => etcd.stop(),
      async fill() {
        for (let key = 0; key < 3; key++) await etcd.etcdctl(['put', `/app/${key}`, 'value']);
        for (const value of ['', 'v'.repeat(9000)])
          for (let key = 0; key < 8; key++)
            await etcd.etcdctl(['put', `/events/${value.length}/${key}`, value, '--lease', lease]);
      },
      expire: () => etcd.etcdctl(['lease', 'revoke', lease]),
      wipe: () => etcd.etcdctl(['del', '--prefix', '/']),
      restoreOptions: ['--only', 'key/'],
    };
  });
});
