import assert from 'node:assert/strict';
import { shellWord } from '../../../../src/text/escape';
import { SMALL_LOG } from '../../../programs/databases/postgres';
import type { DatabaseMachine } from './databaseMachine';

export const SHOP_VARIABLES = {
  POSTGRES_USER: 'boss',
  POSTGRES_DB: 'shop',
  POSTGRES_PASSWORD: 'secret',
  POSTGRES_INITDB_ARGS: SMALL_LOG,
};

/** A Compose project with only the server. */
export const SHOP_PROJECT = `services:
  db:
    image: postgres:17
    environment: ${JSON.stringify(SHOP_VARIABLES)}
    volumes: ['db:/var/lib/postgresql/data']
volumes: { db: {} }
`;

/** Runs SQL as a program does: over the network, with a password. It waits for the server. */
export function sqlIn(at: DatabaseMachine, container: string, user = 'boss') {
  const client = (database: string) =>
    `PGPASSWORD=secret psql -h "$(hostname -i 2>/dev/null || echo 127.0.0.1)" -U ${user} -d ${shellWord(database)} -XAtq -v ON_ERROR_STOP=1`;
  return async (database: string, text: string): Promise<string> => {
    const send = () => at.exec(container, `${client(database)} -c ${shellWord(text)}`);
    const output = await send().catch(async (error: unknown) => {
      if (/^ERROR: /m.test(String(error))) throw error;
      await at.until(container, `${client('postgres')} -c 'SELECT 1'`);
      return send();
    });
    return output.trim();
  };
}

export type Sql = ReturnType<typeof sqlIn>;

/** Starts a program that moves money between two tables without end, in one transaction each, with checkpoints. */
export async function startTransfers(at: DatabaseMachine, container: string, sql: Sql) {
  await sql(
    'shop',
    'CREATE TABLE moves (n serial PRIMARY KEY); CREATE TABLE total AS SELECT 0 AS n',
  );
  const move = 'INSERT INTO moves DEFAULT VALUES; UPDATE total SET n = n + 1';
  // The server sleeps too, so that its checkpointer rests even if the lines pile up.
  const loop = `while echo '${move.replace(';', ' \\;')}; CHECKPOINT; SELECT pg_sleep(0.03);'; do sleep 0.05; done | psql -U boss -d shop -q`;
  await at.machine.engine.docker('exec', '--detach', container, 'sh', '-c', loop);
  await at.until(container, `psql -U boss -d shop -Atc 'SELECT n FROM total WHERE n > 2' | grep .`);
}

/** @param committed the number of moves before the backup began */
export async function assertTransfers(sql: Sql, committed: string): Promise<void> {
  const check = `SELECT count(*) >= ${committed}, count(*) = (SELECT n FROM total) FROM moves`;
  assert.equal(await sql('shop', check), 't|t');
}
