import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readdir, readFile, readlink } from 'node:fs/promises';
import { Readable } from 'node:stream';
import { buffer, text } from 'node:stream/consumers';
import { postgresEngine } from '../../../../src/databases/engines/postgres/live/engine';
import { postgres } from '../../../../src/databases/engines/postgres/postgres';
import {
  connectionThrough,
  ownConnection,
  type ServerConnection,
} from '../../../../src/databases/serverConnection';
import type { Extract, Load, LoadRequest } from '../../../../src/databases/liveEngine';
import { FUNCTIONS, runCommand, type Shell } from '../../../../src/databases/scripts';
import { shellScript, type ScriptVariables } from '../../../../src/text/script';
import { PATH } from '../../../programs/databases/base';
import { waitFor } from '../../../programs/wait';
import type { DatabaseMachine } from './databaseMachine';
import { memoryExtract } from './memoryExtract';

const { signal } = new AbortController();
const PSQL = ['psql', '-XAtq', '-v', 'ON_ERROR_STOP=1'];

/** A real server for the engine's own tests. They run hundreds of commands, for which `docker exec` is too slow. */
export class LivePostgres {
  private constructor(private readonly pid: string) {}

  static async start(at: DatabaseMachine, image: string): Promise<LivePostgres> {
    const { engine } = at.machine;
    const name = image.replace(/\W/g, '');
    const options = ['--name', name, '--network', 'none', '--env', 'POSTGRES_PASSWORD=secret'];
    await engine.docker('run', '--detach', ...options, image, '-c', 'fsync=off');
    await at.until(name, 'pg_isready -h 127.0.0.1');
    // The engine has its own process IDs, so the container is found by its namespace.
    const namespace = await at.exec(name, 'stat -L -c %i /proc/self/ns/pid');
    const members = await readdir('/proc');
    for (const pid of members) {
      const link = await readlink(`/proc/${pid}/ns/pid`).catch(() => '');
      if (link !== `pid:[${namespace.trim()}]`) continue;
      const status = await readFile(`/proc/${pid}/status`, 'utf8').catch(() => '');
      if (/^NSpid:.*\t1$/m.test(status)) return new LivePostgres(pid);
    }
    return assert.fail(`${name} has no process.`);
  }

  #spawn(command: readonly string[]) {
    const env = { PATH, PGUSER: 'postgres', PGCLIENTENCODING: 'UTF8' };
    return spawn('nsenter', ['--target', this.pid, '--mount', '--pid', '--net', ...command], {
      env,
    });
  }

  readonly #shell: Shell = ({ command, input }) => {
    const child = this.#spawn(command);
    input.pipe(child.stdin.on('error', () => undefined));
    const ended = Promise.all([text(child.stderr), once(child, 'close')]);
    const end = () => ended.then(([errors]) => ({ code: child.exitCode ?? 1, errors }));
    return Promise.resolve({ output: child.stdout, end });
  };

  get own(): ServerConnection {
    const shell = this.#shell;
    const access = { type: postgres, name: 'db', shell, dialogue: shell, hints: undefined };
    return ownConnection({ ...access, variables: { pid: 1 } }, signal);
  }

  networkAs(user: string, port = 5432): ServerConnection {
    return this.#connect({ site: 'network', host: '127.0.0.1', port, user, password: 'secret' });
  }

  /** Reads tables as from a temporary server. */
  get temporary(): ServerConnection {
    return this.#connect({ site: 'temporary' });
  }

  #connect(login: ScriptVariables): ServerConnection {
    const commandOf = (script: string, variables: ScriptVariables) => [
      'sh',
      '-c',
      `${FUNCTIONS}\n${shellScript([script], { ...variables, ...login })}`,
    ];
    return connectionThrough({ type: postgres, shell: this.#shell, commandOf }, signal);
  }

  async run(command: readonly string[], input = ''): Promise<string> {
    const result = await runCommand(this.#shell, command, signal, Readable.from([input]));
    assert.equal(result.code, 0, result.errors);
    return result.output.trim();
  }

  sql(database: string, statements: string): Promise<string> {
    return this.run([...PSQL, database], statements);
  }

  /** The sorted lines of a dump, because rows have no order. */
  async dump(database: string, ...options: string[]): Promise<string[]> {
    const lines = (await this.run(['pg_dump', ...options, database])).split('\n');
    return lines.filter((line) => !/^(\\(un)?restrict|--|$)/.test(line)).sort();
  }

  /** Begins a transaction, and returns the function that ends it with further statements. */
  async begin(database: string, statements: string): Promise<(last?: string) => Promise<string>> {
    const child = this.#spawn([...PSQL, database]);
    const errors = text(child.stderr);
    child.stdin.write(`BEGIN; ${statements}; SELECT 'begun';\n`);
    await once(child.stdout, 'data');
    return (last = '') => {
      child.stdin.end(`${last}; COMMIT;`);
      return errors;
    };
  }

  async until(query: string): Promise<void> {
    const probe = async () => (await this.sql('postgres', query)) || undefined;
    await waitFor(query, probe, { timeoutMs: 60_000 });
  }
}

export function extractOf(
  from: ServerConnection,
  database: string,
  tables?: string[],
): Promise<Extract> {
  const selection = { database, tables };
  return memoryExtract(selection, (store) => postgresEngine.extract(from, selection, store));
}

/** Loads all of an extract in the same way. */
export function requestOf(
  extract: Extract,
  mode: Load['mode'],
  more: Partial<LoadRequest> = {},
): LoadRequest {
  const loads = extract.tables?.map((table) => ({ table, mode })) ?? [{ mode }];
  const { database } = extract;
  return { extract, database, loads, isOtherServer: false, lockSeconds: 60, ...more };
}

/** As if we were killed: the input ends right after this text, and no later command runs. */
export function cutAfter(connection: ServerConnection, last: string): ServerConnection {
  let isKilled = false;
  return {
    type: connection.type,
    async *run(script, variables, input) {
      if (isKilled) throw new Error('Killed.');
      const whole = await buffer(Readable.from(input?.chunks ?? []));
      isKilled = /^run_(sql|change)$/.test(String(variables?.['call'])) && whole.includes(last);
      const sent = isKilled ? whole.subarray(0, whole.indexOf(last) + last.length) : whole;
      yield* connection.run(
        script,
        variables,
        input && { ...input, chunks: Readable.from([sent]) },
      );
    },
  };
}

/** Changes the input of the session that writes. */
export function withInput(
  connection: ServerConnection,
  change: (input: string) => string,
): ServerConnection {
  return {
    type: connection.type,
    async *run(script, variables, input) {
      if (!input || variables?.['call'] !== 'run_change')
        return yield* connection.run(script, variables, input);
      const changed = Buffer.from(change(await text(Readable.from(input.chunks))));
      const chunks = Readable.from([changed]);
      yield* connection.run(script, variables, { ...input, chunks, bytes: changed.length });
    },
  };
}
