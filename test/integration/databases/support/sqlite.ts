import assert from 'node:assert/strict';
import { z } from 'zod';
import type { DatabaseMachine } from './databaseMachine';

export const APP = 'shop-app-1';
const MODES = ['wal', 'delete'];

export function sqliteProject(mount = 'data:/data', more = ''): string {
  return `services:
  app:
    image: sqlite-app:1
    volumes: ['${mount}']
    ${more}
volumes: { data: {} }
`;
}

/** One has a usual name, and one has none. */
const fileOf = (mode: string) => (mode === 'wal' ? '/data/app.db' : '/data/state');
const ask = (mode: string, sql: string) =>
  `PATH=$PATH:/tmp; sqlite3 -cmd '.timeout 20000' ${fileOf(mode)} "${sql}"`;

/** Starts two programs that never stop writing, with a write-ahead log and with a rollback journal. */
export async function startWriters(at: DatabaseMachine): Promise<void> {
  const tables = `CREATE TABLE moves (n INTEGER PRIMARY KEY, body); CREATE INDEX bodies ON moves (body);
    CREATE TABLE total AS SELECT 0 AS n`;
  const move = `BEGIN IMMEDIATE; INSERT INTO moves (body) VALUES (randomblob(900)); UPDATE total SET n = n + 1; COMMIT;`;
  for (const mode of MODES) {
    await at.exec(APP, ask(mode, `PRAGMA journal_mode = ${mode}; ${tables}`));
    const loop = `while echo '${move}'; do sleep 0.01; done |
      sqlite3 -cmd '.timeout 20000' -cmd 'PRAGMA wal_autocheckpoint = 20' ${fileOf(mode)}`;
    await at.machine.engine.docker('exec', '--detach', APP, 'sh', '-c', loop);
    await at.until(APP, `${ask(mode, 'SELECT n FROM total WHERE n > 9')} | grep .`);
  }
}

/** Most images have no program that could make a dump. */
export async function hideClient(at: DatabaseMachine): Promise<void> {
  await at.exec(APP, 'mv /usr/bin/sqlite3 /tmp/');
}

/** Returns the number of transactions in each database. */
export function committedIn(at: DatabaseMachine): Promise<string[]> {
  return Promise.all(MODES.map((mode) => at.exec(APP, ask(mode, 'SELECT n FROM total'))));
}

export async function assertCommitted(at: DatabaseMachine, committed: string[]): Promise<void> {
  for (const [index, mode] of MODES.entries()) {
    const counts = `SELECT count(*) >= ${committed[index] ?? ''}, count(*) = (SELECT n FROM total) FROM moves`;
    const said = await at.exec(APP, ask(mode, `${counts}; PRAGMA integrity_check`));
    assert.equal(said, '1|1\nok\n', mode);
  }
}

const reasonSchema = z.object({ code: z.string(), text: z.string(), next: z.string() });
const statusSchema = z.object({
  clusters: z.tuple([z.object({ verdict: z.object({ reasons: z.array(reasonSchema) }) })]),
});

/** Returns the reasons of the verdict, except that images are left out. */
export async function reasonsOf({ cli }: DatabaseMachine) {
  const { clusters } = statusSchema.parse(JSON.parse((await cli.run(['status', '--json'])).out));
  return clusters[0].verdict.reasons.filter(({ code }) => code !== 'imageNotSaved');
}
