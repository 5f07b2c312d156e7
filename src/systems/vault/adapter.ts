import type { ConnectedCluster, ItemisedAdapter, WholeAdapter } from '../../core/ports';
import type { Environment } from '../shared/http/settings';
import { VaultCluster } from './api/cluster';
import { startBackup, testSnapshotAccess } from './backup';
import { wholeRestore } from './restore/wholeRestore';
import { planSecrets } from './secrets/restoreSecrets';
import { readStatus } from './status';

/** Creates the adapter for the HTTP API of Vault or OpenBao. Its `connections` are the `VaultCluster`. */
export function createVaultAdapter(
  connected: ConnectedCluster,
  env: Environment,
): WholeAdapter & ItemisedAdapter {
  const cluster = new VaultCluster(connected, env);
  return {
    connections: cluster,
    openRestore: (request) => ({ plan: (context) => planSecrets(cluster, env, request, context) }),
    status: ({ signal }) => readStatus(cluster, signal),
    testAccess: (_mode, { signal }) => testSnapshotAccess(cluster, signal),
    backup: (request, context) => startBackup(cluster, request, context),
    // Vault has no API that counts its stored entries.
    inventory: async ({ signal }) => {
      await cluster.leader(signal);
      return { counts: {} };
    },
    ...wholeRestore(cluster),
    close: () => cluster.close(),
  };
}
