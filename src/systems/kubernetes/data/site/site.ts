import type { DataSite, RunContext } from '../../../../core/ports';
import { localRuns } from '../../../shared/localRuns';
import type { KubernetesConnections } from '../../connections';
import { Cluster } from '../../cluster/cluster';
import { hold, release } from './holding';

export function dataSite({ client, records, journals, helpers }: KubernetesConnections): DataSite {
  const open = async ({ signal }: RunContext) => new Cluster(await client(), signal, 'write');
  return {
    records,
    runs: localRuns(journals),
    async hold(users, context) {
      context.progress({ phase: 'Stopping the workloads' });
      await hold(await open(context), users);
    },
    async release(users, context) {
      helpers.dismiss();
      return release(await open(context), users);
    },
  };
}
