import { resolve } from 'node:path';
import type { FoundCluster } from '../../core/ports';
import { defined } from '../../core/util/defined';
import type { Environment } from '../shared/http/settings';
import { tlsWithEnvironment } from '../shared/http/tlsFiles';
import { findServer } from '../shared/raft/find';
import { settingsFrom, TLS_SETTINGS, VAULT } from './products';

/** Finds the server that Vault's tool would use. */
export async function findVault(env: Environment): Promise<FoundCluster[]> {
  const settings = settingsFrom(env, VAULT);
  const found = await findServer(
    { product: 'vault', addressVariable: 'VAULT_ADDR', port: 8200, tlsVariables: TLS_SETTINGS },
    { ...env, ...settings },
  );
  return found.map((cluster) =>
    String(cluster.fields['address']).startsWith('https:')
      ? { ...cluster, explicitFields: { ...cluster.fields, ...tlsFieldsFrom(settings) } }
      : cluster,
  );
}

/** Cron and the agent lack the shell's variables. Skipping verification is never made permanent. */
function tlsFieldsFrom(settings: Environment) {
  const { tlsServerName, ...files } = tlsWithEnvironment({}, TLS_SETTINGS, settings);
  const paths = Object.entries(files).flatMap(([field, path]) =>
    path === undefined ? [] : [[field, resolve(path)] as const],
  );
  return { ...Object.fromEntries(paths), ...defined({ tlsServerName }) };
}
