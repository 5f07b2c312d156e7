import { mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { loadDatabaseImages } from '../../programs/databases/images';
import { ensureEnginePrograms, chosenRelease } from '../../programs/docker/binaries';
import { ensureCompose } from '../../programs/docker/compose';
import { type RunningEngine, startEngine } from '../../programs/docker/engine';
import { startRegistry } from '../../programs/docker/registry';
import type { Log } from '../../programs/log';
import { run } from '../../programs/processes';
import { waitFor } from '../../programs/wait';

const WEB_IMAGE = 'shop/web:4.2';

const filesOf = (postgres: string) => ({
  'compose.yaml': `services:
  web:
    image: ${WEB_IMAGE}
    command: httpd -f -h /www
    stop_grace_period: 0s
    volumes: ['./public:/www']
    depends_on: [db]
  db:
    image: ${postgres}
    environment:
      POSTGRES_DB: shop
      POSTGRES_PASSWORD: \${DB_PASSWORD}
    volumes: ['db:/var/lib/postgresql/data']
volumes:
  db: {}
`,
  '.env': 'DB_PASSWORD=made-up\n',
  'public/index.html': '<h1>Shop</h1>\n',
});

export type ComposeShop = Awaited<ReturnType<typeof startComposeShop>>;

/**
 * Starts a private engine with the Compose project `shop`: a web server, and a PostgreSQL with 1,000 orders. The image
 * of PostgreSQL is in a registry, as the real one is, so backups don't contain it.
 *
 * @param onStarted receives the function that stops a server, as soon as that server runs
 * @throws MissingPart if Docker or PostgreSQL can't run here
 */
export async function startComposeShop(log: Log, onStarted: (stop: () => Promise<void>) => void) {
  // A machine that can't run Docker downloads nothing.
  await ensureEnginePrograms(chosenRelease(), log);
  const [compose, registry] = await Promise.all([ensureCompose(log), startRegistry(log)]);
  onStarted(registry.stop);
  const startMachine = async (): Promise<RunningEngine> => {
    const started = await startEngine({ hostname: 'shop1', args: registry.trusted, log });
    onStarted(started.stop);
    return started;
  };
  const engine = await startMachine();
  const postgres = `${registry.address}/postgres:17`;
  await Promise.all([loadDatabaseImages(engine, 'postgres:17'), engine.importBusybox(WEB_IMAGE)]);
  await engine.docker('tag', 'postgres:17', postgres);
  await engine.docker('push', postgres);

  const folder = join(engine.folder, 'shop');
  await mkdir(join(folder, 'public'), { recursive: true });
  for (const [name, text] of Object.entries(filesOf(postgres)))
    await writeFile(join(folder, name), text);
  const env = { PATH: process.env['PATH'], HOME: engine.folder, DOCKER_HOST: engine.host };
  await run(compose, ['up', '--detach'], { cwd: folder, env });
  await queryShop(
    engine,
    `CREATE TABLE customers AS SELECT * FROM (VALUES (1, 'Ada'), (2, 'Grace')) AS c (id, name);
    CREATE TABLE orders AS SELECT n AS id, 1 + n % 2 AS customer FROM generate_series(1, 1000) n`,
  );
  /** `startMachine` starts another, empty engine that reaches the registry. */
  return { engine, folder, startMachine };
}

/** Waits for the shop's database, and runs SQL in it. */
export async function queryShop(engine: RunningEngine, sql: string): Promise<string> {
  // While the image sets up the database, its temporary server has only a socket.
  const psql = ['psql', '-h', '127.0.0.1', '-U', 'postgres', '-d', 'shop', '-XAtqc'];
  const query = (text: string) =>
    engine.docker('exec', '--env', 'PGPASSWORD=made-up', 'shop-db-1', ...psql, text);
  await waitFor('PostgreSQL', () => query('SELECT 1'), { timeoutMs: 180_000, everyMs: 500 });
  return (await query(sql)).trim();
}
