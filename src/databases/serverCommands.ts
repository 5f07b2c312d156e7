import { PassThrough, Readable } from 'node:stream';
import type { RunContext } from '../core/ports';
import { linesOf } from '../restic/read/rawPaths';
import { maskSharePasswords } from '../core/util/redact';
import type { ScriptVariables } from '../text/script';
import type { DatabaseType } from './databaseType';
import { databaseErrors } from './errors';
import { ScriptOutput, type Shell, scriptCommand } from './scripts';
import callServer from './scripts/callServer.sh';

const STALL_MINUTES = 30;

/** How to run the functions of a type in a server's own container. */
export interface ServerAccess {
  type: DatabaseType;
  /** For messages. */
  name: string;
  /** Its output is complete, or fails. */
  shell: Shell;
  /** Its output is never held back. */
  dialogue: Shell;
  variables: ScriptVariables;
  /** For `login`. It may contain a password. */
  hints: string | undefined;
}

/** @param calls a script's file */
export function serverCommand(
  { type, variables }: ServerAccess,
  calls: string,
  more: ScriptVariables = {},
): string[] {
  const script = [type.script, type.backupScript ?? ''].join('\n');
  return scriptCommand({ ...type, script }, { ...variables, ...more }, calls);
}

/** Returns the command that logs in, and calls one function. */
export function callCommand(access: ServerAccess, call: string, more: ScriptVariables = {}) {
  return serverCommand(access, callServer, { ...more, call });
}

/** Ends only if the command has succeeded. @throws `database.failed`, and the errors of the shell */
export async function* commandOutput(
  access: ServerAccess,
  command: readonly string[],
  context: RunContext,
): AsyncGenerator<Buffer> {
  const input = Readable.from(access.hints ?? []);
  const running = await access.shell({ command, input, signal: context.signal });
  const stall = watchStall(running.output, access);
  try {
    for await (const chunk of running.output as AsyncIterable<Buffer>) {
      stall.refresh();
      yield chunk;
    }
  } finally {
    clearTimeout(stall);
  }
  const { code, errors } = await running.end();
  if (code !== 0) throw failure(access, `ended with exit code ${code}`, errors, context);
}

/** One run of a type's `session`. Whatever it has begun in the server ends with it. */
export class ServerSession {
  readonly #input = new PassThrough().on('error', () => undefined);
  readonly #closed = new AbortController();
  readonly #started: Promise<{ output: Readable; lines: AsyncIterator<string, undefined> }>;
  #errors = '';

  constructor(
    private readonly access: ServerAccess,
    private readonly context: RunContext,
    variables: ScriptVariables = {},
  ) {
    const starting = access.dialogue({
      command: callCommand(access, 'session', variables),
      input: this.#input,
      onErrorOutput: (chunk) => (this.#errors = (this.#errors + chunk.toString()).slice(-1000)),
      signal: AbortSignal.any([context.signal, this.#closed.signal]),
    });
    // `readUntil` reports both errors.
    this.#started = starting.then(({ output }) => ({
      output: output.on('error', () => undefined),
      lines: linesOf(output),
    }));
    this.#started.catch(() => undefined);
  }

  send(text: string): void {
    this.#input.write(`${text}\n`);
  }

  /** Returns what the session says, up to this key. @throws `database.failed`, and the errors of the shell */
  async readUntil(key: string): Promise<ScriptOutput> {
    const { output, lines } = await this.#started;
    const stall = watchStall(output, this.access);
    const said = new ScriptOutput();
    try {
      while (said.rows(key).length === 0) {
        const { value: line } = await lines.next();
        if (line === undefined || line.startsWith('failed\t'))
          throw failure(this.access, 'ended too early', this.#errors, this.context);
        said.add(line.split('\t'));
      }
    } finally {
      clearTimeout(stall);
    }
    return said;
  }

  close(): void {
    this.#closed.abort();
    this.#started.then(({ output }) => output.destroy()).catch(() => undefined);
  }
}

function watchStall(output: Readable, { type }: ServerAccess): NodeJS.Timeout {
  const message = `A program of ${type.title} printed nothing for ${STALL_MINUTES} minutes.`;
  return setTimeout(
    () => output.destroy(databaseErrors.failed({ message })),
    STALL_MINUTES * 60_000,
  );
}

/** The message goes into the unencrypted manifest, so what may name tables or quote rows is only logged. */
function failure({ type, name }: ServerAccess, what: string, errors: string, { log }: RunContext) {
  if (errors !== '') log.warn(`${name}: ${maskSharePasswords(errors.trim())}`);
  return databaseErrors.failed({
    message: `A program of ${type.title} ${what}.`,
    next: 'Fix the cause in the log of this backup, and back up again.',
  });
}
