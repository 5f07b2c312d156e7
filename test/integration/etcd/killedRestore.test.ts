import { startEtcd } from '../../programs/etcd/server';
import { startGrpcStepProxy } from '../../support/killedRestores/stepProxy';
import { choosing, type Subject } from '../../support/killedRestores/subject';
import { killedRestores } from '../../support/killedRestores/suite';

/** A gRPC message with a `TxnResponse` whose `succeeded` is true. */
const SUCCEEDED = Buffer.from('00000000021001', 'hex');

async function start(): Promise<Subject> {
  const { addresses, env, etcdctl, stop } = await startEtcd();
  const proxy = await startGrpcStepProxy(addresses[0] ?? '');
  return {
    entry: { system: 'etcd', address: [proxy.address], encryption: 'none' },
    env: { PATH: env['PATH'] ?? '' },
    proxy,
    read: async (name) => (await etcdctl(['get', name, '--print-value-only'])).trim() || undefined,
    write: (name, value) => etcdctl(['put', name, value]),
    remove: (name) => etcdctl(['del', name]),
    stop,
  };
}

describe('A restore of etcd’s keys', () => {
  killedRestores(start, {
    replaces: 'objects',
    testsMixedBackup: true,
    args: choosing((name) => `key/${name}`),
    saves: /Maintenance\/Snapshot$/,
    writes: /KV\/Txn$/,
    replacesByDefault: true,
    acknowledgement: SUCCEEDED,
    sample: ['repair --finish', 'repair --go-back'],
  });
});
