import { shellWord } from '../../text/escape';
import { absolutePath, type Terminal } from './terminal';

interface GivenOptions {
  config?: string;
  passphraseEnv?: string;
  privateKey?: string;
  secret?: [name: string, file: string][];
  secretEnv?: [name: string, variable: string][];
}

/** Other commands print the contents of backups, which must stay as they are. */
export const COMMANDS_WITH_ADVICE = ['restore', 'undo', 'resume', 'create', 'clusters', 'doctor'];

const RESUME_COMMAND = /"(cluster-backup resume [\w-]+(?: --keep|( --finish| --go-back))?)"/g;

/** Adds the options of this invocation to the `resume` commands in a text, so that they work as printed, in any folder. */
export function withGivenOptions(text: string, given: GivenOptions, terminal: Terminal): string {
  return text.replace(RESUME_COMMAND, (_, command: string, wayOut: string | undefined) => {
    const words = [
      ...(given.config ? ['--config', absolutePath(terminal, given.config)] : []),
      ...(wayOut === undefined ? [] : restoreWords(given, terminal)),
    ];
    return `"${[command, ...words.map(shellWord)].join(' ')}"`;
  });
}

function restoreWords(given: GivenOptions, terminal: Terminal): string[] {
  const { passphraseEnv, privateKey, secret = [], secretEnv = [] } = given;
  // Standard input can't be read again.
  const files = secret.filter(([, file]) => file !== '-');
  return [
    ...(passphraseEnv ? ['--passphrase-env', passphraseEnv] : []),
    ...(privateKey ? ['--private-key', absolutePath(terminal, privateKey)] : []),
    ...files.flatMap(([name, file]) => ['--secret', `${name}=${absolutePath(terminal, file)}`]),
    ...secretEnv.flatMap(([name, variable]) => ['--secret-env', `${name}=${variable}`]),
  ];
}
