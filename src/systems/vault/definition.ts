import type { SystemDefinition } from '../../core/ports';
import { TLS_PATH_FIELDS } from '../shared/http/fields';
import { addressList } from './api/address';
import { vaultCapabilities } from './capabilities';
import { connectionSchemaOf, connectionWarnings, vaultConnectionSchema } from './fields';
import { manualRestoreSteps } from './manualSteps';
import { OPENBAO, SETTINGS, variablesOf, VAULT, type VaultProduct } from './products';
import { setupQuestions } from './setup';
import { vaultFormatInfo } from './snapshot/formatInfo';

function definitionOf(product: VaultProduct): Omit<SystemDefinition, 'title' | 'icon' | 'schema'> {
  return {
    id: product.id,
    secretFields: ['token', 'secretId'],
    secretVariables: variablesOf(product, 'TOKEN'),
    settingVariables: SETTINGS.flatMap((setting) => variablesOf(product, setting)),
    addressVariables: variablesOf(product, 'ADDR'),
    pathFields: ['tokenFile', ...TLS_PATH_FIELDS],
    capabilities: vaultCapabilities,
    format: vaultFormatInfo,
    countTitles: {
      EngineEntry: 'Entries of secrets engines',
      Policy: 'Policies',
      Namespace: 'Namespaces',
    },
    errorLabels: {
      'hashicorpVault.sealed': 'sealed',
      'hashicorpVault.notInitialized': 'not initialized',
      'hashicorpVault.noRaft': 'no Raft storage',
      'hashicorpVault.leaderNotTrusted': 'standby',
    },
    credentialErrors: ['hashicorpVault.tokenInvalid', 'hashicorpVault.loginRefused'],
    setup: setupQuestions(product),
    secretBinding(connection) {
      const { address, insecureSkipVerify } = vaultConnectionSchema.parse(connection);
      const where =
        address === undefined
          ? `the address in ${product.prefix}_ADDR`
          : addressList(address).sort().join(', ');
      return insecureSkipVerify ? `${where} (certificate not verified)` : where;
    },
    warnings(connection) {
      const { address = [], insecureSkipVerify } = vaultConnectionSchema.parse(connection);
      return connectionWarnings(addressList(address), insecureSkipVerify);
    },
    manualRestoreSteps: (restore) => manualRestoreSteps(product, restore),
    loadRehearsal: async () => (await import('./rehearsal/rehearsal')).rehearsalOf(product.id),
    checkRehearsal: async (env) =>
      (await import('./rehearsal/server')).checkServerHost({ system: product.id, env }),
    rehearsalNeedsRoot: true,
    rehearsalTexts: {
      done: 'restored, unsealed and read',
      failureAdvice: 'Make a new backup, and rehearse it with the current unseal keys.',
    },
    load: async () => (await import('./adapter')).createVaultAdapter,
  };
}

/** The definition of HashiCorp Vault: everything that needs no connection. */
export const vault: SystemDefinition = {
  ...definitionOf(VAULT),
  title: 'HashiCorp Vault',
  icon: 'key',
  schema: vaultConnectionSchema,
  find: async (env) => (await import('./find')).findVault(env),
};

/** OpenBao has Vault's API and format. No test runs against it. */
export const openbao: SystemDefinition = {
  ...definitionOf(OPENBAO),
  title: 'OpenBao',
  icon: 'gist-secret',
  schema: connectionSchemaOf(OPENBAO),
};
