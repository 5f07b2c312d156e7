import type { FoundCluster } from '../../core/ports';
import type { Environment } from '../shared/http/settings';
import { findServer } from '../shared/raft/find';
import { settingsFrom, TLS_SETTINGS, VAULT } from './products';

/** Finds the server that Vault's tool would use. */
export function findVault(env: Environment): Promise<FoundCluster[]> {
  return findServer(
    {
      product: 'vault',
      addressVariable: 'VAULT_ADDR',
      port: 8200,
      tlsVariables: TLS_SETTINGS,
      tokenVariable: 'VAULT_TOKEN',
    },
    { ...env, ...settingsFrom(env, VAULT) },
  );
}
