import { throwIfCancelled } from '../../core/errors';
import type { AdapterFactory, ItemisedAdapter, WholeAdapter } from '../../core/ports';
import { tempFileOpener } from '../kubernetes/archive/tempFileOpener';
import { EtcdCluster } from './api/cluster';
import { startBackup } from './backup';
import { planKeys } from './keys/restoreKeys';
import { manualRestoreError, planSteps } from './restore/plan';
import { readStatus } from './status';

export const createEtcdAdapter: AdapterFactory<WholeAdapter & ItemisedAdapter> = (
  connected,
  env,
  folders,
) => {
  const cluster = new EtcdCluster(connected, env);
  return {
    connections: cluster,
    status: ({ signal }) => readStatus(cluster, signal),
    async testAccess(mode = 'consistent', context) {
      (await startBackup(cluster, { mode }, context)).stream.destroy();
    },
    backup: (request, context) => startBackup(cluster, request, context),
    // The steps of a restore must be shown while the cluster is down.
    inventory: ({ signal }) =>
      new Promise((resolve) => {
        throwIfCancelled(signal);
        resolve({ counts: {} });
      }),
    planRestore: (request, { signal }) => planSteps(cluster, request, signal),
    restore: () => Promise.reject(manualRestoreError()),
    checkRestored: () => Promise.reject(manualRestoreError()),
    openRestore: (request) => ({
      plan: (context) => planKeys(cluster, tempFileOpener(folders), request, context),
    }),
    close() {
      cluster.close();
      return Promise.resolve();
    },
  };
};
