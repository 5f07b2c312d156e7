import { createInterface } from 'node:readline';
import { Writable } from 'node:stream';
import { setImmediate as nextTurn, setTimeout as delay } from 'node:timers/promises';
import { ReadStream } from 'node:tty';
import { coreErrors, throwIfCancelled } from '../../core/errors';
import type { Cli } from '../cli';
import { cliErrors } from '../cliErrors';
import type { Terminal } from './terminal';
import { wrapProse } from './wrapProse';
import { printable } from '../../text/escape';

/**
 * Prompts for one line. Returns undefined if the input ends without an answer.
 *
 * @param options.hidden does not echo the answer
 * @throws `core.cancelled` on Ctrl-C and when the signal is aborted
 */
export async function promptLine(
  terminal: Terminal,
  question: string,
  options: { hidden: boolean; signal: AbortSignal },
): Promise<string | undefined> {
  const { hidden, signal } = options;
  throwIfCancelled(signal);
  const { stderr, laptop } = terminal;
  if (laptop !== undefined) return laptop.prompt(question, hidden);
  // readline echoes the answer to its output, so a hidden prompt discards that output.
  const discard = new Writable({ write: (_chunk, _encoding, done) => done() });
  const lines = createInterface({
    input: terminal.stdin(),
    output: hidden ? discard : stderr,
    terminal: true,
    historySize: 0,
  });
  // Prints the question only now: until readline controls the terminal, the terminal itself echoes what is typed.
  const prompt = wrapProse(printable(question), terminal);
  if (hidden) stderr.write(prompt);
  else {
    lines.setPrompt(prompt);
    lines.prompt();
  }
  const asked = new AbortController();
  try {
    return await new Promise<string | undefined>((resolve, reject) => {
      const cancel = () => reject(coreErrors.cancelled({ message: 'Cancelled.' }));
      signal.addEventListener('abort', cancel, { signal: asked.signal });
      lines.once('SIGINT', cancel);
      lines.once('line', resolve);
      lines.once('close', () => resolve(undefined));
    });
  } finally {
    asked.abort();
    lines.close();
    if (hidden) stderr.write('\n');
  }
}

/** Prompts without an echo, and keeps the answer out of all later output. Returns undefined for no answer. */
export async function promptSecret({ out, terminal, context }: Cli, question: string) {
  out.clearProgress();
  const secret = await promptLine(terminal, question, { hidden: true, signal: context.signal });
  if (!secret) return undefined;
  out.maskSecret(secret);
  return secret;
}

/**
 * Requires --yes if the user can't be prompted. Call this before anything is read or changed.
 *
 * @throws `cli.confirmationNeeded`
 */
export function assertCanConfirm(cli: Cli, yes: boolean | undefined, action: string): void {
  if (yes || cli.interactive) return;
  throw cliErrors.confirmationNeeded({ message: `${action} needs your confirmation.` });
}

/**
 * Asks the user to type a word, unless --yes was given.
 *
 * @throws `cli.notConfirmed` for any other input
 */
export async function confirmByTyping(
  cli: Cli,
  yes: boolean | undefined,
  question: string,
  word: string,
): Promise<void> {
  if (yes) return;
  cli.out.clearProgress();
  await discardTypedInput(cli.terminal);
  const answer = await promptLine(cli.terminal, question, {
    hidden: false,
    signal: cli.context.signal,
  });
  if (answer?.trim() === word) return;
  throw cliErrors.notConfirmed({ message: `Your input was not "${word}".` });
}

/** The time in which a terminal delivers the input that it has buffered. */
const DISCARD_MS = 30;

/** Discards what was typed before the question, because it can't be an answer to the plan above the question. */
export async function discardTypedInput(terminal: Terminal): Promise<void> {
  const input = terminal.stdin();
  if (!(input instanceof ReadStream)) return;
  // In raw mode, the terminal also delivers an unfinished line.
  input.setRawMode(true).resume();
  await delay(DISCARD_MS);
  // On a busy machine, the timer can end before the input is read.
  await nextTurn();
  input.pause().setRawMode(false);
}
