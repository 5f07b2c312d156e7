import { startEtcd } from '../../programs/etcd/server';
import { everyOperation } from '../../support/bystanders/operations';

const KEYS = ['/app/config', '/app/config-old', '/app/config2/colour', '/apple', 'other'];

describe('etcd beside other keys', () => {
  everyOperation(
    async () => {
      const etcd = await startEtcd();
      const [, lease = ''] = (await etcd.etcdctl(['lease', 'grant', '3600'])).split(' ');
      await etcd.etcdctl(['put', '/app/leader', 'me', '--lease', lease]);
      const toEntry = (line: string): [string, string] => {
        const [key = '', ...valueAndRevision] = line.split(' ');
        return [`key/${Buffer.from(key, 'base64').toString()}`, valueAndRevision.join(' ')];
      };
      return {
        entry: { system: 'etcd', ...etcd.fields, encryption: 'none' },
        env: { PATH: etcd.env['PATH'] ?? '' },
        record: async () => Object.fromEntries((await etcd.listing()).map(toEntry)),
        async write(value) {
          for (const key of [...KEYS, `/added/${value}`]) await etcd.etcdctl(['put', key, value]);
        },
        stop: etcd.stop,
      };
    },
    { selection: ['key//app/config'], undo: ['key//app/config2/'] },
  );
});
