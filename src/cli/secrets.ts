import { configErrors } from '../core/config/configErrors';
import type { ClusterConfig } from '../core/config/parse';
import {
  ENCRYPTION_BINDING,
  newPassphraseProblem,
  readSecret,
  type SecretLookup,
  type SecretNeed,
  secretProblem,
  secretVariable,
} from '../core/config/secrets';
import { SETUP_COMMAND } from '../core/schedule/scheduleRunner';
import type { ResolvedCluster } from '../runtime/cluster/resolvedCluster';
import { coreErrors, hasCode, throwIfCancelled, toErrorInfo } from '../core/errors';
import type { Cli } from './cli';
import { cliErrors, EXIT } from './cliErrors';
import { readEnvironmentSecret, readPreviousSecrets } from '../runtime/secrets/environmentSecret';
import type { PassphraseTestResult } from '../runtime/calls/passphraseOperations';
import { promptLine } from './terminal/prompt';
import { STORE_SECRET } from './terminal/laptop';

/**
 * Resolves all secrets of a cluster, so that it can be connected to.
 *
 * @param options.ask whether the user may be prompted for a stored secret
 * @throws `config.secretMissing`, `config.unreadable`
 */
export async function resolveClusterSecrets(
  cli: Cli,
  cluster: ClusterConfig,
  options: { ask: boolean } = { ask: true },
): Promise<ResolvedCluster> {
  return resolveWithLookup(
    cli,
    cluster,
    createSecretLookup(cli, options.ask, askEncryptionPassphrase),
  );
}

/** For work that only reads the cluster, and so needs no passphrase. Asks for nothing. */
export async function resolveConnectionSecrets(
  cli: Cli,
  cluster: ClusterConfig,
): Promise<ResolvedCluster> {
  try {
    return await resolveClusterSecrets(cli, cluster, { ask: false });
  } catch (error) {
    if (!hasCode(error, 'config.secretMissing')) throw error;
    const plain = { ...cluster, encryption: 'none' as const };
    return { ...(await resolveClusterSecrets(cli, plain, { ask: false })), config: cluster };
  }
}

async function resolveWithLookup(cli: Cli, cluster: ClusterConfig, lookup: SecretLookup) {
  const { resolveCluster } = await import('../runtime/cluster/resolvedCluster');
  return resolveCluster(cluster, await requireSystem(cli, cluster), lookup);
}

/** Resolves only the secrets that open a cluster's backups, not its tokens. */
export async function resolveDecryptionSecrets(cli: Cli, cluster: ClusterConfig) {
  const system = await requireSystem(cli, cluster);
  const connection = Object.fromEntries(
    Object.entries(cluster.connection).filter(([field]) => !system.secretFields.includes(field)),
  );
  return (await resolveWithLookup(cli, { ...cluster, connection }, createSecretLookup(cli, true)))
    .decryption;
}

/**
 * The options whose values are used unchanged: secrets that are written to a cluster, and passphrases, which are first
 * tried unchanged.
 */
const VERBATIM_OPTIONS = ['--secret-env', '--passphrase-env', '--keys-env'];

/**
 * Reads a secret from the environment variable that an option names.
 *
 * @throws `cli.variableMissing`, `config.badSecret`
 */
export function readSecretVariable(cli: Cli, name: string, option: string): string {
  const text = cli.terminal.env[name];
  const subject = `The environment variable ${name}, which ${option} names,`;
  if (text === undefined || text === '') {
    const state = text === undefined ? 'not set' : 'empty';
    throw cliErrors.variableMissing({ message: `${subject} is ${state}.` });
  }
  cli.out.maskSecret(text);
  if (VERBATIM_OPTIONS.includes(option)) return text;
  const { value, problem } = readSecret(text);
  if (problem !== undefined) throw configErrors.badSecret({ message: `${subject} ${problem}.` });
  cli.out.maskSecret(value);
  return value;
}

export async function requireSystem(cli: Cli, cluster: ClusterConfig) {
  const system = await cli.services.system(cluster.system);
  if (system !== undefined) return system;
  throw coreErrors.unknownSystem({
    message: `Cluster "${cluster.name}" has an unknown cluster type: "${cluster.system}".`,
  });
}

/** Prompts for a missing secret. Returns undefined if the user gives up. */
type AskSecret = (cli: Cli, need: SecretNeed) => Promise<string | undefined>;

/**
 * Creates the lookup for secrets. `{env}` is read from the variable, or from a file that the environment names.
 * `{secret}` is read from its variable, or else prompted for if that is allowed. The lookup throws
 * `config.secretMissing`, `config.badSecret`.
 *
 * @param askForPassphrase the prompt for passphrases that will encrypt something, which must catch typos
 */
export function createSecretLookup(
  cli: Cli,
  mayAsk: boolean,
  askForPassphrase: AskSecret = askSecret,
): SecretLookup {
  const { env } = cli.terminal;
  const lookup = async (need: SecretNeed) => {
    const { reference } = need;
    const variable = variableOf(need);
    let value = await readEnvironmentSecret(env, variable);
    const purpose = purposeOf(variable, need.binding);
    if (!value && 'secret' in reference) value = cli.typedSecrets.get(purpose);
    if (!value && 'secret' in reference && mayAsk && cli.interactive) {
      const ask = need.opens === undefined ? askSecret : askForPassphrase;
      value = (await findTypedPassphrase(cli, need.opens)) ?? (await ask(cli, need));
      if (value) cli.typedSecrets.set(purpose, value);
    }
    if (!value) throw missingSecretError(cli, need, variable, mayAsk);
    cli.out.maskSecret(value);
    return value;
  };
  const previousSecrets = async (need: SecretNeed) => {
    const found = await readPreviousSecrets(env, variableOf(need));
    for (const secret of found) cli.out.maskSecret(secret);
    return found;
  };
  return Object.assign(lookup, { previous: previousSecrets });
}

export const variableOf = ({ reference }: SecretNeed): string =>
  'env' in reference ? reference.env : secretVariable(reference.secret);

/** A secret that was typed for one address is not sent to another. */
const purposeOf = (variable: string, binding: string) => `${variable} ${binding}`;

/** Returns the typed secrets by the variables that an agent reads them from. */
export function typedSecretVariables({ typedSecrets }: Cli): Record<string, string> {
  return Object.fromEntries(
    [...typedSecrets].map(([purpose, value]) => [purpose.slice(0, purpose.indexOf(' ')), value]),
  );
}

/** Keeps a typed secret, so that this process does not ask for it again. */
export function rememberSecret(cli: Cli, need: SecretNeed, value: string): void {
  cli.typedSecrets.set(purposeOf(variableOf(need), need.binding), value);
}

/** Drops a typed secret that does not work, so that it is not stored. */
export function forgetSecret(cli: Cli, need: SecretNeed): void {
  cli.typedSecrets.delete(purposeOf(variableOf(need), need.binding));
}

/** Keeps a typed passphrase, so that `findTypedPassphrase` tries it for other clusters. */
export function rememberPassphrase(cli: Cli, variable: string, passphrase: string): void {
  cli.typedSecrets.set(purposeOf(variable, ENCRYPTION_BINDING), passphrase);
}

/** Returns a passphrase that was typed for another cluster, if it opens the newest backup of this one. */
export async function findTypedPassphrase(
  cli: Cli,
  opens: SecretNeed['opens'],
): Promise<string | undefined> {
  const passphrases = [...cli.typedSecrets]
    .filter(([purpose]) => purpose.endsWith(purposeOf('', ENCRYPTION_BINDING)))
    .map(([, passphrase]) => passphrase);
  for (const passphrase of new Set(passphrases))
    if (await opensNewestBackup(cli, opens, passphrase)) return passphrase;
  return undefined;
}

/** Whether a backup proves that a passphrase has no typo, so that it need not be typed twice. */
export async function opensNewestBackup(
  cli: Cli,
  opens: SecretNeed['opens'],
  passphrase: string,
): Promise<boolean> {
  return (await tryOnNewestBackup(cli, opens, passphrase))?.opens === 'present';
}

function missingSecretError(
  { argv, terminal: { env, laptop } }: Cli,
  need: SecretNeed,
  variable: string,
  mayAsk: boolean,
) {
  const state = env[variable] === undefined ? 'not set' : 'empty';
  const set = `Set ${variable}, or set ${variable}_FILE to the path of a file that contains the secret.`;
  const enter =
    'env' in need.reference || !mayAsk ? '' : ' In a terminal, you can also enter it when asked.';
  // The schedules do not see a variable of the user's shell.
  const store = argv.includes('agent')
    ? ` If "${SETUP_COMMAND}" has set up the schedules, run it again.`
    : '';
  return configErrors.secretMissing({
    message: `The ${need.title} is missing: the environment variable ${variable} is ${state}.`,
    next: laptop ? STORE_SECRET : `${set}${enter}${store}`,
  });
}

/** Prompts for a secret without echo. Returns undefined if there is no answer. */
async function askSecret(cli: Cli, { title }: SecretNeed): Promise<string | undefined> {
  return promptHidden(cli, `${title.charAt(0).toUpperCase()}${title.slice(1)}: `);
}

/**
 * Prompts for a passphrase that will encrypt something. It must open the newest backup or be typed twice, because
 * nobody would know a mistyped passphrase.
 */
async function askEncryptionPassphrase(cli: Cli, need: SecretNeed): Promise<string | undefined> {
  for (;;) {
    const typed = await askSecret(cli, need);
    if (typed === undefined) return undefined;
    const problem = typed === '' ? 'is empty' : secretProblem(typed);
    if (problem !== undefined) {
      cli.out.warn(`Your input ${problem}. Enter it again.`);
      continue;
    }
    const newest = await tryOnNewestBackup(cli, need.opens, typed);
    if (newest?.opens === 'present') return typed;
    if (newest !== undefined) {
      cli.out.warn(`This passphrase does not open the newest backup, ${newest.file}.`);
    }
    const weakness = newPassphraseProblem(typed, need.rule);
    if (weakness !== undefined) {
      cli.out.warn(`This can't be a new passphrase. ${weakness}`);
      continue;
    }
    const repeated = await promptHidden(
      cli,
      newest === undefined
        ? 'Enter the passphrase again: '
        : 'To use it as a new passphrase, enter it again. To correct it, press Enter: ',
    );
    if (repeated === typed) return typed;
    if (repeated === undefined) return undefined;
    if (repeated !== '') cli.out.warn('The passphrases did not match. Try again.');
  }
}

/**
 * Sets the exit code if a passphrase from the environment is new and breaks the rule for new ones. It is not refused,
 * because an unattended backup matters more.
 */
export async function reportWeakPassphrase(
  cli: Cli,
  { encryption, backupFolder, connected }: ResolvedCluster,
): Promise<void> {
  if (encryption.kind !== 'passphrase') return;
  const { passphrase } = encryption;
  const problem = newPassphraseProblem(passphrase);
  if (problem === undefined) return;
  if (await opensNewestBackup(cli, { backupFolder, cluster: connected.name }, passphrase)) return;
  cli.out.alert(`Choose another passphrase for "${connected.name}". ${problem}`);
  cli.outcome.exit ||= EXIT.incomplete;
}

/** Tries a passphrase on the newest backup that has one. Returns undefined if there is no such backup to try. */
export async function tryOnNewestBackup(
  cli: Cli,
  opens: SecretNeed['opens'],
  passphrase: string,
): Promise<PassphraseTestResult | undefined> {
  if (opens === undefined) return undefined;
  try {
    const operations = await cli.operations();
    const decryption = { passphrase };
    const [newest] = await operations.tryPassphrases(
      { ...opens, decryption, newest: true },
      cli.context,
    );
    return newest;
  } catch (error) {
    throwIfCancelled(cli.context.signal);
    cli.context.log.info(`The passphrase could not be tested: ${toErrorInfo(error).message}`);
    return undefined;
  }
}

export function promptHidden(cli: Cli, question: string): Promise<string | undefined> {
  cli.out.clearProgress();
  return promptLine(cli.terminal, question, { hidden: true, signal: cli.context.signal });
}
