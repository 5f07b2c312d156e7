import { factsOf } from '../../core/backups/backupList';
import type { BackupList, LocationsToList } from '../../core/backups/backupList';
import { fromErrorInfo } from '../../core/errors';
import { listHosted } from '../../core/operations/clusterDependencies';
import type { PolicyBackup } from '../../core/policy/policyBackup';
import type { RunContext } from '../../core/ports';
import { backupsOfCluster } from '../clusterBackups';
import type { VerdictSources } from '../verdictSources';
import type { Runtime } from './runtime';

export function createVerdictOperations({ onCluster }: Runtime) {
  const listOnPlatform = onCluster((deps, _, c) => listHosted(deps, c));
  return {
    /**
     * Lists a cluster's backups for `verdictOf`. What can't be read is named in the result.
     *
     * @param params from `verdictSourcesOf`
     */
    async verdictBackups(
      params: VerdictSources & { locations?: LocationsToList },
      context: RunContext,
    ): Promise<BackupList<PolicyBackup>> {
      const { cluster, platform, locations = 'ifNeeded' } = params;
      const listPlatform =
        platform &&
        (() =>
          'error' in platform
            ? Promise.reject(fromErrorInfo(platform.error))
            : listOnPlatform({ cluster: platform }, context));
      return factsOf(await backupsOfCluster(cluster, locations, context, { listPlatform }));
    },
  };
}
