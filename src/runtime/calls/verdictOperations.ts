import { factsOf } from '../../core/backups/backupList';
import type { BackupList, LocationsToList } from '../../core/backups/backupList';
import { fromErrorInfo } from '../../core/errors';
import { listHosted } from '../../core/operations/backupStorage';
import type { PolicyBackup } from '../../core/backups/policyBackup';
import type { RunContext } from '../../core/ports';
import { backupsOfCluster } from '../cluster/clusterBackups';
import type { VerdictSources } from '../cluster/verdictSources';
import type { Runtime } from './runtime';

type ListParams = VerdictSources & { locations?: LocationsToList };

export function createVerdictOperations({ onCluster }: Runtime) {
  const listOnPlatform = onCluster((deps, _, c) => listHosted(deps, c));

  function clusterBackups(params: ListParams, context: RunContext): Promise<BackupList> {
    const { cluster, platform, locations = 'ifNeeded' } = params;
    const listPlatform =
      platform &&
      (() =>
        'error' in platform
          ? Promise.reject(fromErrorInfo(platform.error))
          : listOnPlatform({ cluster: platform }, context));
    return backupsOfCluster(cluster, locations, context, { listPlatform });
  }

  return {
    /** Lists a cluster's backups, from the sources of `verdictSourcesOf`. What can't be read is named in the result. */
    clusterBackups,

    /** As `clusterBackups`, but only the facts that `verdictOf` needs, which are cheap to send to another process. */
    verdictBackups: async (
      params: ListParams,
      context: RunContext,
    ): Promise<BackupList<PolicyBackup>> => factsOf(await clusterBackups(params, context)),
  };
}
