// A shell, a service or an editor may still have a passphrase that the user has replaced in the stored secrets.
import { findInstalledAgent } from '../../host/environment/installedAgent';
import type { SecretStore } from '../../host/environment/secretStore';
import type { Environment } from '../../core/util/environment';
import { readEnvironmentSecret, readPreviousSecrets } from './environmentSecret';

/** Whether the commands of a configuration file get the stored secrets. */
export async function servesConfiguration(
  store: SecretStore,
  config: string,
  machine: { userConfigFile: string; env: Environment },
): Promise<boolean> {
  if (store.configurations.includes(config)) return true;
  return (await findInstalledAgent(config, machine)) !== undefined;
}

/**
 * Returns the stored passphrases of a variable, if `value` is one of the previous ones.
 *
 * @throws as `readEnvironmentSecret`
 */
export async function replacementOf(
  { variables, misread }: SecretStore,
  variable: string,
  value: string | undefined,
): Promise<{ current: string; previous: string[] } | undefined> {
  // The right reading of such a variable is kept among its previous values.
  if (value === undefined || variable in misread) return undefined;
  const previous = await readPreviousSecrets(variables, variable);
  if (!previous.includes(value)) return undefined;
  const current = await readEnvironmentSecret(variables, variable);
  return current === undefined ? undefined : { current, previous };
}
