import type { ConnectedCluster, SetupOption } from '../../../core/ports';
import type { Environment } from '../../shared/http/settings';
import { connectionSchema } from './fields';
import { type Kubeconfig, loadKubeconfig, serverOf } from './kubeconfig';

/** Returns the options for a question of *Add Cluster*. It only reads the kubeconfig. */
export async function setupOptions(
  cluster: ConnectedCluster,
  env: Environment,
  field: string,
): Promise<SetupOption[]> {
  if (field !== 'context') return [];
  const { kubeconfig } = connectionSchema.parse(cluster.connection);
  return contextOptions(await loadKubeconfig(kubeconfig, env));
}

/** Returns the contexts that lead to a server, the current one first. */
export function contextOptions({ contexts, clusters, currentContext }: Kubeconfig): SetupOption[] {
  return [...contexts]
    .flatMap(([name, { cluster = '' }]) => {
      const server = serverOf(clusters.get(cluster) ?? {});
      return server && name !== '' ? { value: name, label: name, description: server.origin } : [];
    })
    .sort((a, b) => Number(b.value === currentContext) - Number(a.value === currentContext));
}
