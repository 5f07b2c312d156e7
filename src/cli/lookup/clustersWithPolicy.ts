import type { ClusterConfig } from '../../core/config/parse';
import type { Cli } from '../cli';
import { cliErrors } from '../cliErrors';
import { requireCluster, invalidConfigError } from '../configuration';

/**
 * Returns the named cluster, or with `all` every cluster with a policy.
 *
 * @param options.without also accepts a named cluster without a policy
 * @throws `cli.usage`, `core.unknownCluster`, `config.invalid` if the policy is invalid
 */
export async function selectClustersWithPolicy(
  cli: Cli,
  name: string | undefined,
  { all, without = false }: { all: boolean; without?: boolean },
): Promise<ClusterConfig[]> {
  if (all === (name !== undefined)) {
    throw cliErrors.usage({
      message: all ? 'Use either a cluster or --all, not both.' : 'No cluster was named.',
      next: 'Name a cluster, or add --all for all clusters with a policy.',
    });
  }
  const configuration = await cli.configuration();
  const { file, clusters, problems } = configuration;
  const broken = problems.find(({ cluster }) => all || cluster === name);
  if (broken !== undefined) throw invalidConfigError(file, broken);
  if (name === undefined) {
    const found = clusters.filter(({ policy }) => policy !== undefined);
    if (found.length > 0) return found;
    throw cliErrors.usage({
      message: `No cluster in ${file} has a policy.`,
      next: 'Add "policy" to the file, or to a cluster.',
    });
  }
  const cluster = requireCluster(configuration, name);
  if (cluster.policy !== undefined || without) return [cluster];
  throw cliErrors.usage({
    message: `Cluster "${name}" has no policy.`,
    next: 'Add "policy" to the cluster in the configuration, or to the whole file.',
  });
}
