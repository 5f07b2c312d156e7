import { type BackupList, factsOf, type LocationsToList } from '../../core/backups/backupList';
import { fromErrorInfo } from '../../core/errors';
import { listHosted } from '../../core/operations/backupStorage';
import type { PolicyBackup } from '../../core/backups/policyBackup';
import type { Backup } from '../../core/backups/backup';
import { newestRestorable } from '../../core/backups/restorable';
import type { DecryptionSecrets, RunContext } from '../../core/ports';
import { withUnopened } from '../../core/backups/observations';
import { findUnopened } from '../cluster/unopenedBackup';
import { backupsOfCluster } from '../cluster/clusterBackups';
import type { VerdictSources } from '../cluster/verdictSources';
import type { Runtime } from './runtime';

type ListParams = VerdictSources & {
  locations?: LocationsToList;
  /** Tested on the newest restorable backup. */
  decryption?: DecryptionSecrets | undefined;
};

export function createVerdictOperations({ onCluster, options }: Runtime) {
  const listOnPlatform = onCluster((deps, _, c) => listHosted(deps, c));

  async function clusterBackups(params: ListParams, context: RunContext): Promise<BackupList> {
    const { cluster, platform, decryption, locations = 'ifNeeded' } = params;
    const listPlatform =
      platform &&
      (() =>
        'error' in platform
          ? Promise.reject(fromErrorInfo(platform.error))
          : listOnPlatform({ cluster: platform }, context));
    const list = await backupsOfCluster(cluster, locations, context, { listPlatform });
    if (decryption === undefined) return list;
    const backup = newestRestorable(
      list.backups.filter(({ hosted }) => !hosted),
      cluster,
      context.clock.now(),
    );
    return withUnopened(list, await findUnopened(backup, decryption, options.state));
  }

  return {
    /** Lists a cluster's backups, from the sources of `verdictSourcesOf`. What can't be read is named in the result. */
    clusterBackups,

    /** Returns a result if the secrets do not open a backup. */
    findUnopened: (p: { backup: Backup; decryption: DecryptionSecrets }, _: RunContext) =>
      findUnopened(p.backup, p.decryption, options.state),

    /** As `clusterBackups`, but only the facts that `verdictOf` needs, which are cheap to send to another process. */
    verdictBackups: async (
      params: ListParams,
      context: RunContext,
    ): Promise<BackupList<PolicyBackup>> => factsOf(await clusterBackups(params, context)),
  };
}
