import { stripVTControlCharacters } from 'node:util';
import { type Command, Option } from 'commander';
import { STDIN } from '../../runtime/storage/stdinSource';
import { decodeText } from '../../core/util/textEncoding';
import { defined } from '../../core/util/defined';
import type { AskKey, RunContext } from '../../core/ports';
import type { Cli } from '../cli';
import { cliErrors } from '../cliErrors';
import { readSecretVariable, resolveDecryptionSecrets } from '../secrets';
import { promptLine } from '../terminal/prompt';
import { readSecretFile, readSecretFromStdin } from './secretValues';
import { isClusterBackupError } from '../../core/errors';
import type { ClusterConfig } from '../../core/config/parse';

export interface KeyOptions {
  keysFile?: string;
  keysEnv?: string;
  yes?: boolean;
}

/** Adds the options with which a script answers `RunContext.askKey`. */
export function withKeyOptions(command: Command): Command {
  return command
    .option(
      '--keys-file <file>',
      'keys that the cluster may ask for, such as unseal keys, one per line; - for standard input',
    )
    .addOption(
      new Option('--keys-env <name>', 'environment variable with these keys').conflicts('keysFile'),
    );
}

/**
 * Returns a `Cli` whose operations can ask for keys: from the options, or else from the user.
 *
 * @throws `cli.usage`, `cli.variableMissing`, `config.unreadable`
 */
export async function withKeys(cli: Cli, options: KeyOptions): Promise<Cli> {
  const text = await readKeysText(cli, options);
  const prompt = cli.interactive && options.yes !== true ? promptForKey(cli) : undefined;
  const keys = text === undefined ? defined({ askKey: prompt }) : keysFromText(cli, text);
  return { ...cli, context: { ...cli.context, ...keys } };
}

async function readKeysText(cli: Cli, { keysFile, keysEnv }: KeyOptions) {
  if (keysEnv !== undefined) return readSecretVariable(cli, keysEnv, '--keys-env');
  if (keysFile === undefined) return undefined;
  if (keysFile === STDIN && cli.terminal.isTerminal.stdin) {
    throw cliErrors.usage({
      message: 'With --keys-file -, the terminal would show the keys that you type.',
      next: 'Leave out --keys-file and --yes. You are then asked for each key.',
    });
  }
  const bytes = await (keysFile === STDIN
    ? readSecretFromStdin(cli)
    : readSecretFile(cli, keysFile));
  return decodeText(bytes, 'The list of keys', cliErrors.usage).text;
}

/** If lines are labelled like "Unseal Key 1: …", the rest is a tool's other output, which may contain a token. */
export function parseKeys(saved: string): string[] {
  // A terminal's log has colours, and a web page has no-break spaces.
  const text = stripVTControlCharacters(saved).replaceAll('\u00a0', ' ');
  const labelled = text
    .split(/[\r\n]/)
    .flatMap((line) => /\bkey \d+: *(\S+)/i.exec(line)?.[1] ?? []);
  return [...new Set(labelled.length > 0 ? labelled : text.match(/[^\s,]+/g))];
}

function keysFromText(cli: Cli, text: string): Pick<RunContext, 'askKey' | 'givenKeyCount'> {
  const keys = parseKeys(text);
  if (keys.length === 0) {
    throw cliErrors.usage({
      message: 'The list of keys is empty.',
      next: 'Give one key per line.',
    });
  }
  for (const key of keys) cli.out.maskSecret(key);
  return { askKey: ({ index }) => Promise.resolve(keys[index]), givenKeyCount: keys.length };
}

function promptForKey({ out, terminal, context: { signal } }: Cli): AskKey {
  return async ({ title }) => {
    out.clearProgress();
    const question = `${title} (press Enter to skip): `;
    const key = (await promptLine(terminal, question, { hidden: true, signal }))?.trim();
    if (!key) return undefined;
    out.maskSecret(key);
    return key;
  };
}

/** If the decryption secrets are missing, the stored bytes are still verified. */
export async function availableDecryption(cli: Cli, cluster: ClusterConfig) {
  try {
    return await resolveDecryptionSecrets(cli, cluster);
  } catch (error) {
    if (!isClusterBackupError(error) || error.code !== 'config.secretMissing') throw error;
    cli.out.warn(`${error.message} Only the checksum of the stored file is verified.`);
    return {};
  }
}
