import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { PassThrough, Readable } from 'node:stream';
import { text } from 'node:stream/consumers';
import { databaseTypeOf } from '../../../../src/databases/engines/types';
import { connectionThrough, ownConnection } from '../../../../src/databases/serverConnection';
import { FUNCTIONS, runCommand, type Shell } from '../../../../src/databases/scripts';
import { shellScript, type ScriptVariables } from '../../../../src/text/script';
import { DatabaseMachine } from './databaseMachine';
import { mariadbServer, mysqlServer } from './mysql';
import { DB, startServer, type ServerUnderTest } from './serverTrials';

/**
 * Starts a server with the database `shop` before the tests of the calling suite, and returns the ways to reach it.
 *
 * @param changes for example, a `service` without the unusual options
 */
export function useMysqlSite(id: 'mysql' | 'mariadb', changes: Partial<ServerUnderTest> = {}) {
  const server = { ...(id === 'mysql' ? mysqlServer() : mariadbServer()), ...changes };
  const type = databaseTypeOf(server);
  const { signal } = new AbortController();
  const client = `${id} -NB --binary-mode --comments --unbuffered shop`;
  let at: DatabaseMachine;

  const shell: Shell = ({ command, input }) => {
    const { cli, host } = at.machine.engine;
    const child = spawn(cli, ['--host', host, 'exec', '-i', DB, ...command]);
    input.pipe(child.stdin.on('error', () => undefined));
    const ended = Promise.all([once(child, 'close'), text(child.stderr)]);
    const end = () => ended.then(([[code], errors]) => ({ code: Number(code), errors }));
    return Promise.resolve({ output: child.stdout, end });
  };
  const asRoot = (program: string) => [
    'sh',
    '-c',
    `MYSQL_PWD=s3cret ${program} -u root --default-character-set=utf8mb4`,
  ];
  async function run(program: string, input: string | Buffer = '') {
    const { code, output, errors } = await runCommand(
      shell,
      asRoot(program),
      signal,
      Readable.from([input]),
    );
    assert.equal(code, 0, errors);
    return output.trim();
  }
  const sql = (statements: string | Buffer) => run(client, statements);

  /** MariaDB keeps the head of a trigger as it was typed, so its quotes, spaces and letter case may differ. */
  async function dump(options: string) {
    const dumper = id === 'mysql' ? 'mysqldump --set-gtid-purged=OFF' : 'mariadb-dump';
    const output = await run(`${dumper} --routines --events --hex-blob --skip-comments ${options}`);
    return output.replace(/\b50003 TRIGGER\s.*?\sFOR EACH ROW/gis, (head) =>
      head.replaceAll('`', '').replace(/\s+/g, ' ').toUpperCase(),
    );
  }

  /** Runs statements, and keeps their session until `end`. */
  async function openSession(statements: string) {
    const input = new PassThrough();
    const running = await shell({ command: asRoot(client), input, signal });
    input.write(`${statements}; SELECT 1;\n`);
    await once(running.output, 'data');
    return {
      async end(last: string) {
        input.end(last);
        const { code, errors } = await running.end();
        assert.equal(code, 0, errors);
      },
    };
  }

  async function crashAndStart() {
    await at.machine.engine.docker('kill', DB);
    await at.machine.engine.docker('wait', DB);
    await at.machine.engine.docker('start', DB);
    await at.until(DB, server.ready);
    await sql(`SET GLOBAL time_zone = '+05:30'`);
  }

  before(async () => {
    at = await DatabaseMachine.make(server.image);
    await startServer(at, server);
    await sql(
      `CREATE USER app IDENTIFIED BY 'app'; GRANT ALL ON shop.* TO app; SET GLOBAL time_zone = '+05:30'`,
    );
  });
  after(() => at.remove());

  const login = { site: 'network', host: '127.0.0.1', port: 3306, user: 'app', password: 'app' };
  const commandOf = (script: string, variables: ScriptVariables) => [
    'sh',
    '-c',
    `${FUNCTIONS}\n${shellScript([script], { ...variables, ...login })}`,
  ];
  return {
    own: ownConnection(
      { type, name: DB, shell, dialogue: shell, variables: { pid: 1 }, hints: undefined },
      signal,
    ),
    network: connectionThrough({ type, shell, commandOf }, signal),
    sql,
    dump,
    openSession,
    crashAndStart,
  };
}
