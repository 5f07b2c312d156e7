import { resolve } from 'node:path';
import type { Readable } from 'node:stream';
import type { Command } from 'commander';
import { open } from '../vault/patient';
import { whileResponding, whyUnreadable } from '../vault/smallFile';
import { configErrors } from '../core/config/configErrors';
import { throwIfCancelled } from '../core/errors';
import { pairs } from './choiceOptions';
import type { Cli } from './cli';
import { cliErrors } from './cliErrors';
import { fromVariable } from './secrets';
import { atMinimumRate } from '../vault/reader';

/** More than any system accepts for one secret. */
const LIMIT = 1 << 20;
const HIDDEN_LINES = 200;
const HIDDEN_LENGTH = 8;
const STDIN = '-';

export interface PayloadOptions {
  secret?: [name: string, file: string][];
  secretEnv?: [name: string, variable: string][];
}

/**
 * Adds the options for the secret values that a backup can't contain. The values themselves never appear on the command
 * line.
 */
export function withPayloadOptions(command: Command): Command {
  return command
    .option(
      '--secret <name=file>',
      'value of a secret from a file, or - for standard input; repeatable',
      pairs,
    )
    .option(
      '--secret-env <name=variable>',
      'value of a secret from an environment variable; repeatable',
      pairs,
    );
}

/**
 * Returns the secret values as base64, by the ID of the change. Files are read byte for byte.
 *
 * @param options.canAsk whether the user may still be prompted, which needs stdin
 * @throws `cli.usage`, `cli.variableMissing`, `config.unreadable`
 */
export async function readPayloads(
  cli: Cli,
  { secret = [], secretEnv = [] }: PayloadOptions,
  { canAsk }: { canAsk: boolean },
): Promise<Record<string, string>> {
  const twice = secret.find(([name]) => secretEnv.some(([other]) => other === name));
  if (twice !== undefined) {
    throw usage(
      `The secret "${twice[0]}" is given twice.`,
      'Use the option only once for each secret.',
    );
  }
  const fromStdin = secret.filter(([, file]) => file === STDIN);
  if (fromStdin.length > 1)
    throw usage('Only one secret can come from standard input.', 'Use files for the others.');
  if (fromStdin.length > 0 && canAsk) {
    throw usage(
      "Standard input can't be used for a secret and for answers at the same time.",
      'Add --yes or --dry-run, or use a file.',
    );
  }
  const payloads: Record<string, string> = {};
  for (const [name, file] of secret) {
    const bytes = await (file === STDIN ? fromInput(cli) : fromFile(cli, file));
    payloads[payloadId(name)] = checked(cli, name, bytes);
  }
  for (const [name, variable] of secretEnv) {
    const value = fromVariable(cli, variable, '--secret-env');
    payloads[payloadId(name)] = checked(cli, name, Buffer.from(value));
  }
  return payloads;
}

/** Accepts a secret's name or its full ID. */
function payloadId(name: string): string {
  return name.startsWith('secret/') ? name : `secret/${name}`;
}

function checked(cli: Cli, name: string, bytes: Buffer): string {
  if (bytes.length === 0)
    throw usage(
      `The value of secret "${name}" is empty.`,
      'Use a file or variable that contains the value.',
    );
  if (bytes.length > LIMIT) {
    throw usage(
      `The value of secret "${name}" is larger than ${LIMIT} bytes.`,
      'Check that it is the right file.',
    );
  }
  // Masks the value in case an engine's response contains it. Shorter lines may be ordinary words, and are not masked.
  for (const line of bytes.toString('utf8').split('\n').slice(0, HIDDEN_LINES)) {
    if (line.trim().length >= HIDDEN_LENGTH) cli.out.hide(line.trim());
  }
  return bytes.toString('base64');
}

async function fromFile(cli: Cli, file: string): Promise<Buffer> {
  const path = resolve(cli.terminal.cwd, file);
  try {
    return await whileResponding(path, async () => {
      const handle = await open(path, 'r');
      try {
        return await upToLimit(cli, handle.createReadStream({ autoClose: false, end: LIMIT }));
      } finally {
        await handle.close();
      }
    });
  } catch (cause) {
    throwIfCancelled(cli.context.signal);
    throw configErrors.unreadable({ message: `The file ${file} ${whyUnreadable(cause)}.`, cause });
  }
}

async function fromInput(cli: Cli): Promise<Buffer> {
  const input = cli.terminal.stdin();
  const end = () => input.destroy();
  cli.context.signal.addEventListener('abort', end, { once: true });
  try {
    return await upToLimit(cli, input);
  } finally {
    cli.context.signal.removeEventListener('abort', end);
    throwIfCancelled(cli.context.signal);
  }
}

async function upToLimit(cli: Cli, stream: Readable): Promise<Buffer> {
  const chunks: Buffer[] = [];
  let bytes = 0;
  for await (const chunk of atMinimumRate<Buffer>('the secret', stream)) {
    throwIfCancelled(cli.context.signal);
    chunks.push(Buffer.from(chunk));
    bytes += chunk.length;
    if (bytes > LIMIT) break;
  }
  return Buffer.concat(chunks);
}

function usage(message: string, next: string) {
  return cliErrors.usage({ message, next });
}
