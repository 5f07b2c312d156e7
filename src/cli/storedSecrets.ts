import { unwatchFile, watchFile } from 'node:fs';
import { stat } from 'node:fs/promises';
import { previousValuesVariable } from '../core/config/secrets';
import { toErrorInfo } from '../core/errors';
import {
  hasPreviousValues,
  joinPreviousValues,
  readSecretStore,
  type SecretStore,
} from '../host/environment/secretStore';
import { storedSecretsFile } from '../host/environment/userFolders';
import { readEnvironmentSecret } from '../runtime/secrets/environmentSecret';
import { loadedVariables } from '../runtime/secrets/loadedVariables';
import { replacementOf, servesConfiguration } from '../runtime/secrets/replacedPassphrase';
import type { Cli } from './cli';

/** They say where the programs and the store itself are. */
const FOLDER_VARIABLE = /^(PATH|HOME|XDG_\w+|CLUSTER_BACKUP_(HOME|CONFIG))$/i;
const AWS_LOGIN = /^AWS_(ACCESS_KEY_ID|SECRET_ACCESS_KEY|SESSION_TOKEN|PROFILE)$/;
/** Shorter than for the configuration, whose change may need a secret that was just stored. */
const POLL_MS = 250;

/** Variables that give the same secret all come from one source. */
const secretOf = (name: string) => (AWS_LOGIN.test(name) ? 'AWS' : name.replace(/_FILE$/, ''));

/**
 * Adds the secrets that are stored for this configuration to the environment, where the AWS library, restic and
 * rclone find them too. A secret that the environment has stays, unless it is a replaced passphrase. The proxy follows
 * the shell.
 */
export async function loadStoredSecrets(cli: Cli): Promise<void> {
  const { env } = cli.terminal;
  const { variables = [], files = [], store } = (await readForConfiguration(cli)) ?? {};
  dropVariables(cli, await replacedPassphrases(cli, store));
  const given = new Set(
    Object.keys(env)
      .filter((name) => env[name])
      .map(secretOf),
  );
  const lacking = variables.filter(
    ([name]) => hasPreviousValues(name) || !(given.has(secretOf(name)) || /_proxy$/i.test(name)),
  );
  if (lacking.length === 0) return;
  for (const file of files) {
    if (await isPrivate(file)) continue;
    cli.out.warn(
      `The secrets in ${file} are not used, because other users have access. Make it your own file, with mode 600.`,
    );
    return;
  }
  setVariables(cli, lacking);
  for (const [name] of lacking) loadedVariables.add(name);
}

/** Returns the variables of the environment whose passphrases the store lists as previous ones. */
async function replacedPassphrases({ terminal: { env } }: Cli, store: SecretStore | undefined) {
  const replaced: string[] = [];
  if (store === undefined) return replaced;
  for (const name of Object.keys(store.variables).filter(hasPreviousValues)) {
    const variable = name.slice(0, -previousValuesVariable('').length);
    const replacement = await readEnvironmentSecret(env, variable)
      .then((value) => replacementOf(store, variable, value))
      // The command that needs the secret reports why it can't be read.
      .catch(() => undefined);
    if (replacement !== undefined) replaced.push(variable, `${variable}_FILE`);
  }
  return replaced;
}

function dropVariables({ terminal: { env } }: Cli, names: readonly string[]): void {
  for (const name of names) Reflect.deleteProperty(env, name);
}

/**
 * Runs the agent with the stored secrets, and follows their changes. They take precedence, because the environment
 * of a scheduler may be years old. Hooks get those that the configuration does not use.
 */
export async function followStoredSecrets(cli: Cli, run: () => Promise<void>): Promise<void> {
  const { env } = cli.terminal;
  const credentials = env['CREDENTIALS_DIRECTORY'];
  const isCredential = (name: string) =>
    credentials !== undefined && env[`${name}_FILE`]?.startsWith(credentials);
  const load = async () => {
    const { variables = [], store } = (await readForConfiguration(cli)) ?? {};
    dropVariables(cli, await replacedPassphrases(cli, store));
    const used = variables.filter(([name]) => !isCredential(name));
    setVariables(cli, used);
    for (const [name] of used) if (hasPreviousValues(name)) loadedVariables.add(name);
  };
  const file = storedSecretsFile((await cli.services.folders()).configFile);
  let loading = load();
  const reload = () => void (loading = loading.then(load));
  watchFile(file, { interval: POLL_MS, persistent: false }, reload);
  try {
    await loading;
    await run();
  } finally {
    unwatchFile(file, reload);
  }
}

function setVariables({ terminal: { env } }: Cli, variables: [string, string][]): void {
  for (const [name, value] of variables)
    Object.assign(env, {
      [name]: hasPreviousValues(name) ? joinPreviousValues(env[name], value) : value,
    });
}

/** A store that can't be read stops only the work that needs one of its secrets. */
async function readForConfiguration(cli: Cli) {
  try {
    const userConfigFile = (await cli.services.folders()).configFile;
    const { store, files } = await readSecretStore(userConfigFile);
    if (files.length === 0) return undefined;
    const config = await cli.configurationFile();
    const isUsed = await servesConfiguration(store, config, {
      userConfigFile,
      env: cli.terminal.env,
    });
    const all = Object.entries(store.variables);
    const variables = all.filter(([name]) => !FOLDER_VARIABLE.test(name));
    return isUsed ? { variables, files, store } : undefined;
  } catch (error) {
    const { message, next } = toErrorInfo(error);
    cli.out.warn(`The stored secrets are not used. ${message} ${next}`);
    return undefined;
  }
}

/** On Windows, the permissions of the user's profile protect the file. */
async function isPrivate(path: string): Promise<boolean> {
  const { uid, mode } = await stat(path);
  return process.platform === 'win32' || (uid === process.getuid?.() && (mode & 0o077) === 0);
}
