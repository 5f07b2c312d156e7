import { importResticImage } from '../../../programs/storage/restic';
import { DatabaseMachine } from './databaseMachine';
import { SHOP_PROJECT, sqlIn } from './postgres';

export const SHOP_DB = 'shop-db-1';

/** Keeps a rehearsal from starting an engine of its own, which takes most of its time. */
export const WITHOUT_DOCKERD = { PATH: '/nowhere' };

/** Starts a PostgreSQL with 1,000 orders and 2 customers. Call `at.remove` at the end. */
export async function startShopDatabase() {
  const at = await DatabaseMachine.make('postgres:17');
  // It measures the free space for a rehearsal.
  await importResticImage(at.machine.engine);
  await at.machine.up('shop', SHOP_PROJECT);
  const sql = sqlIn(at, SHOP_DB);
  await sql(
    'shop',
    `CREATE TABLE orders (n int PRIMARY KEY); INSERT INTO orders SELECT generate_series(1, 1000);
    CREATE TABLE customers AS VALUES ('Ada'), ('Grace')`,
  );
  return { at, sql };
}

/** Lists the containers and volumes of the engine. */
export async function objectsOn({ machine: { engine } }: DatabaseMachine): Promise<string[]> {
  const containers = await engine.docker('ps', '--all', '--format', '{{.Names}}');
  const volumes = await engine.docker('volume', 'ls', '--quiet');
  return (containers + volumes).trim().split('\n');
}

/** Runs `open-database` as a filter. */
export function filter(at: DatabaseMachine, input: string, ...args: string[]) {
  const { child, result } = at.cli.start(['manage', 'open-database', ...args], { stdio: 'pipe' });
  child.stdin?.on('error', () => undefined).end(input);
  return result;
}
