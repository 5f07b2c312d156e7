import { adviceText, type Advice, type AdvicePart } from '../../core/advice';
import { shellWord } from '../../text/escape';
import { absolutePath, type Terminal } from './terminal';
import { serverOption } from './programCall';

export interface GivenOptions {
  config?: string;
  passphraseEnv?: string;
  privateKey?: string;
  secret?: [name: string, file: string][];
  secretEnv?: [name: string, variable: string][];
}

/** The commands that advise `repair` or `restore`, and whose options mean the same there. */
export const COMMANDS_WITH_ADVICE = [
  'restore',
  'undo',
  'repair',
  'backup',
  'status',
  'find',
  'history',
  'init',
];

/** Adds the options of this invocation to the commands that need them, so that they work as printed, in any folder and on a laptop. */
export function renderAdvice(advice: Advice, given: GivenOptions, terminal: Terminal): string {
  const parts = advice.map((part) => {
    const isCommand = part.isCommand === true || part.needs !== undefined;
    if (!isCommand || part.action === 'addServer') return part;
    const words = [
      ...(part.needs && given.config ? ['--config', absolutePath(terminal, given.config)] : []),
      ...(part.needs === 'secrets' ? restoreWords(given, terminal) : []),
      ...serverOption(),
    ];
    return { ...part, text: [part.text, ...words.map(shellWord)].join(' ') };
  });
  return adviceText(parts);
}

/**
 * Renders the `advice` of an error, a plan line or a notice into the member that it describes. Documents also contain
 * data from clusters, so any other value stays as it is.
 */
export function withRenderedAdvice(value: unknown, render: (advice: Advice) => string): unknown {
  if (typeof value !== 'object' || value === null || !('advice' in value)) return value;
  const { advice, ...rest } = value as Record<string, unknown>;
  if (!isAdvice(advice)) return value;
  const member = ['next', 'detail', 'text'].find((name) => rest[name] === adviceText(advice));
  return member === undefined ? value : { ...rest, [member]: render(advice) };
}

function isAdvice(value: unknown): value is Advice {
  const isPart = (part: unknown) => typeof (part as Partial<AdvicePart> | null)?.text === 'string';
  return Array.isArray(value) && value.length > 0 && value.every(isPart);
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
