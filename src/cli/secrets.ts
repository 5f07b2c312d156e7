import { configErrors } from '../core/config/configErrors';
import type { ClusterConfig } from '../core/config/parse';
import { secretVariable, readSecret, secretProblem } from '../core/config/secrets';
import type { SecretLookup, SecretNeed } from '../core/config/secrets';
import type { ResolvedCluster } from '../app/resolvedCluster';
import { coreErrors, throwIfCancelled, toErrorInfo } from '../core/errors';
import type { Cli } from './cli';
import { cliErrors } from './cliErrors';
import { environmentSecret, formerSecrets } from '../app/environmentSecret';
import type { TriedBackup } from '../app/passphraseOperations';
import { ask } from './prompt';

/**
 * A cluster with all its secrets, to be talked to.
 *
 * @param options.ask whether the person may be asked for a stored secret
 * @throws `config.secretMissing`, `config.unreadable`
 */
export async function resolved(
  cli: Cli,
  cluster: ClusterConfig,
  options: { ask: boolean } = { ask: true },
): Promise<ResolvedCluster> {
  return resolve(cli, cluster, secretLookup(cli, options.ask, askPassphrase));
}

async function resolve(cli: Cli, cluster: ClusterConfig, lookup: SecretLookup) {
  const { resolveCluster } = await import('../app/resolvedCluster');
  return resolveCluster(cluster, await systemOf(cli, cluster), lookup);
}

/** Only what opens a cluster's backups: no token is looked up for it. */
export async function resolvedDecryption(cli: Cli, cluster: ClusterConfig) {
  const system = await systemOf(cli, cluster);
  const connection = Object.fromEntries(
    Object.entries(cluster.connection).filter(([field]) => !system.secretFields.includes(field)),
  );
  return (await resolve(cli, { ...cluster, connection }, secretLookup(cli, true))).decryption;
}

/** What goes into a cluster as it is; and a passphrase, which is tried as it is first. */
const AS_IT_IS = ['--secret-env', '--passphrase-env'];

/**
 * The value of an environment variable that an option names.
 *
 * @throws `cli.variableMissing`, `config.badSecret`
 */
export function fromVariable(cli: Cli, name: string, option: string): string {
  const text = cli.terminal.env[name];
  const where = `The environment variable ${name}, which ${option} names,`;
  if (text === undefined || text === '') {
    const why = text === undefined ? 'not set' : 'empty';
    throw cliErrors.variableMissing({ message: `${where} is ${why}.` });
  }
  cli.out.hide(text);
  if (AS_IT_IS.includes(option)) return text;
  const { value, problem } = readSecret(text);
  if (problem !== undefined) throw configErrors.badSecret({ message: `${where} ${problem}.` });
  cli.out.hide(value);
  return value;
}

async function systemOf(cli: Cli, cluster: ClusterConfig) {
  const system = (await cli.services.systems()).find((s) => s.id === cluster.system);
  if (system !== undefined) return system;
  throw coreErrors.unknownSystem({
    message: `Cluster "${cluster.name}" has an unknown cluster type: "${cluster.system}".`,
  });
}

/** How the person is asked for a secret that is not there; undefined when they give up. */
type AskSecret = (cli: Cli, need: SecretNeed) => Promise<string | undefined>;

/**
 * `{env}` from the environment or a file that it names; `{secret}` from its variable, else the person is asked where
 * that is allowed. It throws `config.secretMissing`, `config.badSecret`.
 *
 * @param asking for passphrases with which something is encrypted: asks so that no mistyped one is used
 */
export function secretLookup(
  cli: Cli,
  mayAsk: boolean,
  asking: AskSecret = askSecret,
): SecretLookup {
  const { env } = cli.terminal;
  const variableOf = ({ reference }: SecretNeed) =>
    'env' in reference ? reference.env : secretVariable(reference.secret);
  const lookup = async (need: SecretNeed) => {
    const { reference } = need;
    const variable = variableOf(need);
    let value = await environmentSecret(env, variable);
    // What was typed for one address is not sent to another.
    const purpose = `${variable} ${need.binding}`;
    if (!value && 'secret' in reference) value = cli.answers.get(purpose);
    if (!value && 'secret' in reference && mayAsk && cli.interactive) {
      value = await (need.opens === undefined ? askSecret : asking)(cli, need);
      if (value) cli.answers.set(purpose, value);
    }
    if (!value) throw missing(need, variable, env[variable]);
    cli.out.hide(value);
    return value;
  };
  const former = async (need: SecretNeed) => {
    const found = await formerSecrets(env, variableOf(need));
    for (const secret of found) cli.out.hide(secret);
    return found;
  };
  return Object.assign(lookup, { former });
}

function missing(need: SecretNeed, variable: string, value: string | undefined) {
  const why = value === undefined ? 'not set' : 'empty';
  return configErrors.secretMissing({
    message: `The ${need.title} is missing: the environment variable ${variable} is ${why}.`,
    next:
      'env' in need.reference
        ? `Set ${variable}, or set ${variable}_FILE to the path of a file that contains the secret.`
        : `Set ${variable}, or set ${variable}_FILE to the path of a file that contains the secret. In a terminal, you can also enter it when asked.`,
  });
}

/** Asks for a secret, unseen; undefined when nothing is given. */
async function askSecret(cli: Cli, { title }: SecretNeed): Promise<string | undefined> {
  return hidden(cli, `${title.charAt(0).toUpperCase()}${title.slice(1)}: `);
}

/**
 * Asks for a passphrase with which something is encrypted. It has to open the newest backup, or is typed twice: what
 * was mistyped would be known to nobody.
 */
async function askPassphrase(cli: Cli, need: SecretNeed): Promise<string | undefined> {
  for (;;) {
    const typed = await askSecret(cli, need);
    if (!typed) return undefined;
    const problem = secretProblem(typed);
    if (problem !== undefined) {
      cli.out.warn(`Your input ${problem}. Enter it again.`);
      continue;
    }
    const newest = await newestBackup(cli, need, typed);
    if (newest?.opens === 'present') return typed;
    if (newest !== undefined) {
      cli.out.warn(`This passphrase does not open the newest backup, ${newest.file}.`);
    }
    const again = await hidden(
      cli,
      newest === undefined
        ? 'Enter the new passphrase again: '
        : 'To use it as a new passphrase, enter it again. To correct it, press Enter: ',
    );
    if (again === typed) return typed;
    if (again === undefined) return undefined;
    if (again !== '') cli.out.warn('The passphrases did not match. Try again.');
  }
}

/** The newest backup with a passphrase, and whether this one opens it; undefined where there is none to try. */
async function newestBackup(
  cli: Cli,
  { opens }: SecretNeed,
  passphrase: string,
): Promise<TriedBackup | undefined> {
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

function hidden(cli: Cli, question: string): Promise<string | undefined> {
  cli.out.clear();
  return ask(cli.terminal, question, { hidden: true, signal: cli.context.signal });
}
