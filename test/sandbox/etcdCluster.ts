import { startEtcd } from '../programs/etcd/server';
import { DAILY_POLICY, inThePast } from '../support/history/pastCluster';
import type { SampleCluster } from './sampleCluster';

/** Starts one member with a few keys. */
export async function startEtcdCluster(): Promise<SampleCluster> {
  const { addresses, env, etcdctl, stop } = await startEtcd();
  const [address = ''] = addresses;
  const entry = { system: 'etcd', address, policy: DAILY_POLICY };
  return {
    name: 'etcd',
    entry,
    address,
    // A rehearsal looks for the program on PATH.
    env: { PATH: env['PATH'] ?? '' },
    addHistory: (target) =>
      inThePast(target, entry, async (past) => {
        await etcdctl(['put', '/shop/web/image', 'shop/web:4.1']);
        await etcdctl(['put', '/shop/web/replicas', '3']);
        await past.backUp(new Date());
        await etcdctl(['put', '/shop/web/image', 'shop/web:4.2']);
      }),
    stop,
  };
}
