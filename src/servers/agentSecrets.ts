import { mkdir } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { configErrors } from '../core/config/configErrors';
import { previousValuesText, previousValuesVariable } from '../core/config/secrets';
import type { Environment } from '../core/util/environment';
import { readSecretStore, type SecretStore, setVariable } from '../host/environment/secretStore';
import { storedSecretsFile } from '../host/environment/userFolders';
import { jsonRecordText, writePrivateFile } from '../host/fs/jsonRecord';
import { acquireOwnerFile } from '../host/locks/ownerFile';
import { proxyVariables } from '../host/network/proxy';

type Variables = Record<string, string>;

/** @throws `config.unreadable` */
export async function readAgentSecrets(userConfigFile: string): Promise<Variables> {
  return (await readSecretStore(userConfigFile)).store.variables;
}

/**
 * @param additions gets the stored variables, which no other process changes meanwhile
 * @param config a configuration file whose commands get the stored secrets from now on
 */
export function storeAgentSecrets(
  userConfigFile: string,
  additions: (stored: Variables, replaced: SecretStore['replaced']) => Promise<Variables>,
  config?: string,
): Promise<void> {
  return changeStore(userConfigFile, async (store) => {
    for (const [name, value] of Object.entries(await additions(store.variables, store.replaced))) {
      if (!/^[a-z_]\w*$/i.test(name) || value.includes('\0'))
        throw configErrors.invalid({ message: `A shell can't set the variable "${name}".` });
      setVariable(store, name, value);
    }
    if (config !== undefined && !store.configurations.includes(config))
      store.configurations.push(config);
  });
}

/** Changes a passphrase. All values that were ever stored for it become previous passphrases, as do the given ones. */
export function storePassphrase(
  userConfigFile: string,
  change: { variable: string; value: string; previous: readonly string[]; config: string },
): Promise<void> {
  const { variable, value, previous, config } = change;
  const additions = (stored: Variables, replaced: SecretStore['replaced']) => {
    const known = [stored[variable] ?? '', ...previous, ...(replaced[variable] ?? [])];
    const kept = previousValuesText(known.filter((text) => text !== '' && text !== value));
    return Promise.resolve({
      [variable]: value,
      ...(kept && { [previousValuesVariable(variable)]: kept }),
    });
  };
  return storeAgentSecrets(userConfigFile, additions, config);
}

/** Deletes each stored proxy with a login that `env` does not have, and returns their variables. No backup needs an old one. */
export async function dropOutdatedProxies(
  userConfigFile: string,
  env: Environment,
): Promise<Set<string>> {
  const dropped = new Set<string>();
  await changeStore(userConfigFile, ({ variables, replaced }) => {
    for (const [name, value] of proxyVariables(variables)) {
      Reflect.deleteProperty(replaced, name);
      if (!value.includes('@') || value === env[name]) continue;
      Reflect.deleteProperty(variables, name);
      dropped.add(name);
    }
  });
  return dropped;
}

async function changeStore(
  userConfigFile: string,
  change: (store: SecretStore) => Promise<void> | void,
): Promise<void> {
  const file = storedSecretsFile(userConfigFile);
  await mkdir(dirname(file), { recursive: true, mode: 0o700 });
  const lock = await acquireOwnerFile(join(dirname(file), 'secrets.lock'), file);
  try {
    const { store } = await readSecretStore(userConfigFile);
    await change(store);
    await writePrivateFile(file, jsonRecordText(store, 2));
  } finally {
    await lock.release();
  }
}
