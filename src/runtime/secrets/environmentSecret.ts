import { configErrors } from '../../core/config/configErrors';
import {
  parsePreviousValues,
  previousValuesVariable,
  readSecret,
  type SecretText,
} from '../../core/config/secrets';
import { FileLimitError, readSmallFile, unreadableReasonText } from '../../host/fs/smallFile';
import type { Environment } from '../../core/util/environment';

/** A secret is a password or a key. A larger file was named by mistake. */
const MAX_SECRET_BYTES = 64 * 1024;

/**
 * Reads a secret from a variable, or from the file that `<variable>_FILE` names, as is usual with systemd, Swarm and
 * Kubernetes. It is not cached, because a secret may change while an agent runs. Returns undefined if neither is set.
 *
 * @throws `config.unreadable`, `config.badSecret`, `config.secretMissing` for an empty file
 */
export async function readEnvironmentSecret(
  env: Environment,
  variable: string,
): Promise<string | undefined> {
  const found = await readVariableOrFile(env, variable);
  if (found === undefined) return undefined;
  const { value, problem, where } = found;
  if (problem !== undefined) throw configErrors.badSecret({ message: `${where} ${problem}.` });
  if (value !== '') return value;
  throw configErrors.secretMissing({
    message: `${where} is empty.`,
    next: 'Set it to the secret.',
  });
}

/**
 * Reads the passphrases that may open older backups: those in `<variable>_FORMER` or in the file that
 * `<variable>_FORMER_FILE` names, and the current one as earlier versions read it.
 *
 * @throws `config.unreadable`
 */
export async function readPreviousSecrets(env: Environment, variable: string): Promise<string[]> {
  const current = await readVariableOrFile(env, variable);
  const name = previousValuesVariable(variable);
  // Both count, because the variable may come from the stored secrets.
  const inVariable = await readVariableOrFile({ [name]: env[name] }, name);
  const inFile = await readVariableOrFile({ [`${name}_FILE`]: env[`${name}_FILE`] }, name);
  // The file may be the one that had the passphrase, with whatever lines.
  const wholeFile = [inFile?.value ?? '', inFile?.before ?? ''];
  const texts = [inVariable?.value ?? '', inVariable?.before ?? '', ...wholeFile];
  const all = new Set([current?.before ?? '', ...texts.flatMap(parsePreviousValues), ...wholeFile]);
  return [...all].filter((value) => value !== '' && value !== current?.value);
}

/** Says what to do if `gpg --passphrase-file` would read another passphrase: it takes the bytes before the first LF. */
export async function gpgDifferenceText(
  env: Environment,
  variable: string,
): Promise<string | undefined> {
  const found = await readVariableOrFile(env, variable);
  if (found === undefined) return undefined;
  const { value, where, bytes } = found;
  if (value.includes('\n'))
    return `${where} has several lines, but gpg reads only the first, so it does not open the backups. Change to a passphrase of one line, and keep this one in ${previousValuesVariable(variable)}${bytes ? '_FILE' : ''}.`;
  if (bytes === undefined || bytes.toString().split('\n')[0] === value) return undefined;
  return `${where} does not open the backups with "gpg --passphrase-file". Save it as UTF-8 with LF, without a byte-order mark and surrounding spaces. The passphrase stays the same.`;
}

async function readVariableOrFile(
  env: Environment,
  variable: string,
): Promise<(SecretText & { where: string; bytes?: Buffer }) | undefined> {
  const text = env[variable];
  if (text) return { ...readSecret(text), where: `The environment variable ${variable}` };
  const file = env[`${variable}_FILE`];
  if (!file) return undefined;
  const where = `The file ${file} from the environment variable ${variable}_FILE`;
  try {
    const bytes = await readSmallFile(file, MAX_SECRET_BYTES);
    return { ...readSecret(bytes), where, bytes };
  } catch (cause) {
    if (cause instanceof FileLimitError && cause.limit === 'size') {
      throw configErrors.unreadable({
        message: `${where} is too large for a secret: it has more than ${MAX_SECRET_BYTES / 1024} KiB.`,
        next: 'Use a file that contains only the secret.',
      });
    }
    throw configErrors.unreadable({ message: `${where} ${unreadableReasonText(cause)}.`, cause });
  }
}
