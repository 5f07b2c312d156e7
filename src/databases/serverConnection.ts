import { Readable } from 'node:stream';
import { asError } from '../core/util/catchErrors';
import { maskSharePasswords } from '../core/util/redact';
import { shellScript, type ScriptVariables } from '../text/script';
import { databaseErrors } from './errors';
import type { Shell } from './scripts';
import { serverCommand, type ServerAccess } from './serverCommands';
import logIn from './scripts/logIn.sh';
import waitForSave from './scripts/waitForSave.sh';

/** Bytes for a script, which has to count them. */
export interface DumpStream {
  chunks: AsyncIterable<Buffer>;
  bytes: number;
}

export interface ScriptInput extends DumpStream {
  /** The lines for `waitForSave.sh`, which follow the counted bytes. */
  words?: AsyncIterable<Buffer> | undefined;
}

/**
 * Runs scripts next to the client programs of a running server. `$site` tells a script where it is:
 *
 * - `own`: in the server's container, with the type's functions, after `login`.
 * - `temporary`: in a temporary container, with the type's functions, after `enter`.
 * - `network`: in another container, with only `$host`, `$port`, `$user` and `$password`. That user owns its database,
 *   and is no superuser.
 */
export interface ServerConnection {
  /** A `DatabaseType.id`. */
  type: string;
  /**
   * Returns the output, which ends only if the script has succeeded. The script may use `functions.sh`. Its input ends
   * after the given bytes, or earlier if we are killed.
   *
   * @throws `database.failed` with the end of the script's errors
   */
  run(script: string, variables?: ScriptVariables, input?: ScriptInput): AsyncIterable<Buffer>;
}

interface Site {
  type: { id: string; title: string };
  shell: Shell;
  commandOf(script: string, variables: ScriptVariables): string[];
  /** What the command reads before the script's input. */
  greeting?: string | undefined;
}

function callsOf(script: string, input: ScriptInput | undefined): string {
  const body = `{\n${shellScript([script])}\n}`;
  if (input === undefined) return `${body} </dev/null`;
  const calls = `first_bytes ${input.bytes} | ${body}`;
  return input.words ? `${shellScript([waitForSave])}\n{ ${calls}; } 8<&0` : calls;
}

export function connectionThrough(site: Site, signal: AbortSignal): ServerConnection {
  return {
    type: site.type.id,
    async *run(script, variables = {}, given) {
      const sent: { failure?: Error } = {};
      const ended = new AbortController();
      async function* chunks() {
        if (site.greeting !== undefined) yield Buffer.from(site.greeting);
        try {
          yield* given?.chunks ?? [];
          yield* given?.words ?? [];
        } catch (error) {
          sent.failure = asError(error);
          ended.abort();
        }
      }
      const calls = callsOf(script, given);
      try {
        const running = await site.shell({
          command: site.commandOf(calls, variables),
          input: Readable.from(chunks(), { objectMode: false }),
          signal: AbortSignal.any([signal, ended.signal]),
        });
        yield* running.output as AsyncIterable<Buffer>;
        const { code, errors } = await running.end();
        if (code === 0) return;
        const said = maskSharePasswords(errors.replace(/\s+/g, ' ')).trim().slice(-600);
        throw databaseErrors.failed({
          message: `${site.type.title} reports: ${said || `exit code ${code}`}`,
        });
      } catch (error) {
        throw sent.failure ?? error;
      } finally {
        ended.abort();
      }
    },
  };
}

/** Connects to a server in its own container. */
export function ownConnection(access: ServerAccess, signal: AbortSignal): ServerConnection {
  const commandOf: Site['commandOf'] = (script, variables) =>
    serverCommand(access, `${logIn}\n${script}`, { ...variables, site: 'own' });
  return connectionThrough({ ...access, greeting: access.hints, commandOf }, signal);
}
