import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import type { RunningEngine } from '../../programs/docker/engine';
import { waitFor } from '../../programs/wait';
import type { DatabaseServer } from './databaseServers';

const execArgs = (engine: RunningEngine, container: string, { client }: DatabaseServer) => [
  '--host',
  engine.host,
  'exec',
  '-i',
  container,
  ...client,
];

/** Runs SQL in a container and returns the output. */
export async function query(
  engine: RunningEngine,
  container: string,
  server: DatabaseServer,
  sql: string,
): Promise<string> {
  const child = spawn(engine.cli, execArgs(engine, container, server));
  let out = '';
  let err = '';
  child.stdout.on('data', (bytes: Buffer) => (out += bytes.toString()));
  child.stderr.on('data', (bytes: Buffer) => (err += bytes.toString()));
  child.stdin.on('error', () => undefined);
  child.stdin.end(`${sql}\n`);
  const [code] = (await once(child, 'close')) as [number | null];
  if (code !== 0) throw new Error(`${sql}: ${err}`);
  return out;
}

/** Waits until a server accepts queries. */
export async function waitForDatabase(
  engine: RunningEngine,
  container: string,
  server: DatabaseServer,
): Promise<void> {
  await waitFor('the database', () => query(engine, container, server, 'SELECT 1;'), {
    timeoutMs: 120_000,
  });
}

/** Commits one row after the other, and records outside of the database when each commit was confirmed. */
export class DatabaseWriter {
  /** Milliseconds since 1970 by row; the first row is 1. */
  readonly committed: number[] = [];
  private err = '';
  private isStopping = false;

  private constructor(private readonly child: ChildProcess) {
    child.stderr?.on('data', (bytes: Buffer) => (this.err += bytes.toString()));
    child.stdin?.on('error', () => undefined);
    let line = '';
    child.stdout?.on('data', (bytes: Buffer) => {
      line += bytes.toString();
      if (!line.endsWith('\n')) return;
      if (Number(line) !== this.committed.length + 1) this.err += `unexpected answer: ${line}`;
      line = '';
      this.committed.push(Date.now());
      if (this.isStopping) child.stdin?.end();
      else this.next();
    });
  }

  static async start(
    engine: RunningEngine,
    container: string,
    server: DatabaseServer,
  ): Promise<DatabaseWriter> {
    await query(engine, container, server, 'CREATE TABLE written (n INT PRIMARY KEY, t TEXT);');
    const writer = new DatabaseWriter(spawn(engine.cli, execArgs(engine, container, server)));
    writer.next();
    return writer;
  }

  /** Waits for further commits. */
  async waitForRows(count: number): Promise<void> {
    const wanted = this.committed.length + count;
    await waitFor(`${count} more rows`, () => this.committed.length >= wanted || undefined, {
      timeoutMs: 60_000,
      everyMs: 20,
      giveUp: () => (this.child.exitCode === null ? undefined : `the client ended: ${this.err}`),
    });
  }

  /** @throws if the client ever received an unexpected response */
  async stop(): Promise<void> {
    this.isStopping = true;
    if (this.child.exitCode === null) await once(this.child, 'close');
    if (this.err !== '') throw new Error(`The client of the database: ${this.err}`);
  }

  private next(): void {
    const row = this.committed.length + 1;
    // The SELECT is a separate statement, so its result arrives only after the commit.
    const text = 'x'.repeat(row % 500);
    this.child.stdin?.write(`INSERT INTO written VALUES (${row}, '${text}');\nSELECT ${row};\n`);
  }
}
