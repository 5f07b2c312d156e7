import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { loadDatabaseImages } from '../../programs/databases/images';
import { SMALL_LOG } from '../../programs/databases/postgres';
import type { RunningEngine } from '../../programs/docker/engine';
import { temporaryFolder } from '../../programs/folders';
import { waitFor } from '../../programs/wait';
import { itIsSafeWithDefaults, PLANTED_SECRET } from '../../support/safeDefaults';
import { createService } from './support/adapterFixture';
import { sharedSwarm } from './support/sharedSwarm';
import { wipeEngine } from './support/swarmFixture';

const DATABASE = [
  ...['service', 'create', '--detach', '--no-resolve-image', '--name', 'db'],
  ...['--env', 'POSTGRES_PASSWORD=secret', '--env', `POSTGRES_INITDB_ARGS=${SMALL_LOG}`],
  ...['--mount', 'type=volume,source=db,target=/var/lib/postgresql/data', 'postgres:17'],
];
const ACCOUNTS = "SELECT count(*), md5(string_agg(n::text, ',' ORDER BY n)) FROM accounts";

describe('Docker Swarm with default settings @repeatable', function () {
  this.timeout(600_000);
  let engine: RunningEngine;
  let folder: Awaited<ReturnType<typeof temporaryFolder>>;

  /** Runs a command in the service's task, as soon as it succeeds. */
  const inTask = (service: string, ...command: string[]) =>
    waitFor(
      `${service} to answer`,
      async () => {
        const task = await engine.docker('ps', '--quiet', '--filter', `name=^${service}\\.`);
        return engine.docker('exec', task.trim(), ...command);
      },
      { timeoutMs: 180_000, everyMs: 250 },
    );
  const sql = (text: string) =>
    inTask('db', 'psql', '-h', '127.0.0.1', '-XAtqUpostgres', '-c', text);

  before(async () => {
    folder = await temporaryFolder('swarm-defaults');
    engine = await sharedSwarm('node1');
    await loadDatabaseImages(engine, 'postgres:17');
    await engine.docker(...DATABASE);
    await createService(engine, 'web', ['--env', `DATABASE_URL=postgres://a:${PLANTED_SECRET}@db`]);
    await sql('CREATE TABLE accounts AS SELECT generate_series(1, 1000) AS n');
  });
  after(async () => {
    await wipeEngine(engine);
    await folder.remove();
  });

  itIsSafeWithDefaults(() => ({
    entry: { system: 'swarm', host: engine.host },
    addData: async () => {
      const file = join(folder.path, 'key');
      await writeFile(file, PLANTED_SECRET);
      await engine.docker('secret', 'create', 'key', file);
      await createService(engine, 'billing', ['--secret', 'key']);
      await sql('INSERT INTO accounts SELECT generate_series(1001, 5000)');
    },
    readData: async () => ({
      accounts: await sql(ACCOUNTS),
      url: await inTask('web', 'sh', '-c', 'echo "$DATABASE_URL"'),
      key: await inTask('billing', 'cat', '/run/secrets/key'),
    }),
    loseData: async () => {
      await engine.docker('service', 'rm', 'db', 'web', 'billing');
      await engine.docker('secret', 'rm', 'key');
      await waitFor('the volume to be free', () => engine.docker('volume', 'rm', 'db'), {
        timeoutMs: 120_000,
        everyMs: 250,
      });
    },
  }));
});
