import assert from 'node:assert/strict';
import { join } from 'node:path';
import { z } from 'zod';
import { CLI } from '../integration/cli/support/cliWorkspace';
import { DatabaseMachine } from '../integration/databases/support/databaseMachine';
import { run } from '../programs/processes';
import { ensureRestic } from '../programs/storage/restic';
import { measureCommand, memory, type BenchRow } from './measure';

/** With its indexes, the table has about 1 GB. */
const ROWS = 4_500_000;
const DB = 'shop-db-1';
const SHOP = `services:
  db:
    image: postgres:17
    environment: { POSTGRES_PASSWORD: secret }
    volumes: ['db:/var/lib/postgresql/data']
volumes: { db: {} }
`;
const TABLE = `CREATE TABLE orders (id bigint, customer int, placed timestamptz, total numeric, token uuid, note text)`;
const rows = (from: number, to: number) => `INSERT INTO orders SELECT n, n * 7919 % 100000,
  to_timestamp(1600000000 + n * 20), n % 50000 / 100.0, md5(n::text)::uuid,
  'Leave the parcel with a neighbour if nobody is at home, and call ' || n * 31 || ' beforehand. Reference ' || n
  FROM generate_series(${from}::bigint, ${to}) n`;
const INDEXES = 'ALTER TABLE orders ADD PRIMARY KEY (id); CREATE INDEX ON orders (customer)';
/** Commits ten times a second. */
const WRITER = `while sleep 0.1; do echo 'INSERT INTO beats VALUES (now());'; done | psql -qU postgres -v ON_ERROR_STOP=1`;
const LONGEST_GAP = `SELECT round(extract(epoch FROM max(gap)) * 1000) FROM (SELECT at - lag(at) OVER (ORDER BY at) AS gap FROM beats) gaps`;

/** About 10 MB. */
const CUSTOMERS = `CREATE TABLE customers (id int PRIMARY KEY, email text UNIQUE, address text);
  INSERT INTO customers SELECT n, n || '@example.com', repeat(md5(n::text), 3) FROM generate_series(1, 50000) n`;
const CUSTOMERS_DIGEST = `SELECT md5(string_agg(customers::text, '' ORDER BY id)) FROM customers`;
/** Times each write. It ends if one has to wait for a lock. */
const TIMED_WRITER = String.raw`while sleep 0.1; do echo 'UPDATE orders SET total = total + 1 WHERE id = 1;'; done |
  PGOPTIONS='-c lock_timeout=1' psql -qU postgres -v ON_ERROR_STOP=1 -c '\timing' -f - >>/tmp/writes 2>&1`;

const A_SECOND = { floor: 'a second', floorValue: 1000, unit: 'ms' } as const;

const createdSchema = z.object({
  backup: z.object({ added: z.number(), manifest: z.object({ id: z.string() }) }),
});

export const parts = {
  server: () => onNewMachine(measureServer),
  table: () => onNewMachine(measureTable),
};

/** Compares backups and restores of a PostgreSQL with its own programs. */
export async function bench(): Promise<BenchRow[]> {
  return onNewMachine(measureServer, measureTable);
}

async function onNewMachine(...all: (typeof measureServer)[]): Promise<BenchRow[]> {
  await ensureRestic();
  const at = await DatabaseMachine.make('postgres:17');
  try {
    const results: BenchRow[] = [];
    for (const measurePart of all) results.push(...(await measurePart(at)));
    return results;
  } finally {
    await at.remove();
    await at.machine.engine.stop();
  }
}

function commandsOn(at: DatabaseMachine) {
  const { engine } = at.machine;
  const env = { ...at.cli.env, HOME: at.cli.folder, CLUSTER_BACKUP_CONFIG: at.cli.config };
  /** No command pays for the writes of the one before. */
  const measure = async (program: string, ...args: string[]) => {
    await run('sync', []);
    return measureCommand(program, args, env);
  };
  const file = join(at.cli.folder, 'dump');
  const byHand = (script: string) =>
    measure('sh', '-c', `"$0" --host "$1" exec ${script}`, engine.cli, engine.host, file);
  const cli = (...args: string[]) => measure(process.execPath, CLI, '--quiet', ...args);
  const sql = (text: string) => engine.docker('exec', DB, 'psql', '-U', 'postgres', '-Atc', text);
  const start = async () => {
    await at.machine.up('shop', SHOP);
    await at.until(DB, 'pg_isready -h 127.0.0.1');
  };
  const backUp = async () => {
    const measured = await cli('backup', 'shop', '--json', '--no-part', 'images');
    return { ...measured, ...createdSchema.parse(JSON.parse(measured.out)).backup };
  };
  const startFilled = async (...more: string[]) => {
    await at.machine.lose();
    await start();
    for (const text of [TABLE, rows(1, ROWS), INDEXES, ...more, 'VACUUM FREEZE', 'CHECKPOINT'])
      await sql(text);
  };
  /** Loads the last dump that was made by hand, on an empty machine. */
  const loadByHand = async () => {
    await at.machine.lose();
    const began = performance.now();
    await start();
    await byHand(`-i ${DB} psql -U postgres -q -v ON_ERROR_STOP=1 <"$2"`);
    return { floor: 'psql in a new container', floorValue: performance.now() - began };
  };
  return { engine, byHand, cli, sql, backUp, startFilled, loadByHand };
}

async function measureTable(at: DatabaseMachine): Promise<BenchRow[]> {
  const { engine, byHand, cli, sql, backUp, startFilled, loadByHand } = commandsOn(at);
  await startFilled(CUSTOMERS);
  const digest = await sql(CUSTOMERS_DIGEST);
  await byHand(`${DB} pg_dump -U postgres >"$2"`);
  await at.configure({ encryption: { passphrase: { env: 'PASSPHRASE' } } });
  const inFile = await backUp();
  await at.configureIncremental();
  const incremental = await backUp();

  await run('sync', []);
  await engine.docker('exec', '-d', DB, 'sh', '-c', TIMED_WRITER);
  const restore = async (id: string) => {
    await sql('UPDATE customers SET address = NULL');
    const path = `dump/${DB}/postgres/postgres/customers`;
    const measured = await cli('restore', id, '--only', path, '--conflict', 'replace', '--yes');
    assert.equal(await sql(CUSTOMERS_DIGEST), digest);
    return measured;
  };
  const fromFile = await restore(inFile.manifest.id);
  const fromRepository = await restore(incremental.manifest.id);
  const writes = await at.exec(DB, 'cat /tmp/writes');
  assert.match(writes, /^(Time: .*\n)+$/, 'A write has failed, or has waited for a lock.');
  const times = [...writes.matchAll(/Time: ([\d.]+)/g)].map(([, ms]) => Number(ms));

  const target = { ...(await loadByHand()), unit: 'ms', atMost: 0.5 } as const;
  return [
    { what: 'Restore a table of 10 MB into a PostgreSQL of 1 GB', ...target, ours: fromFile.ms },
    { what: 'Restore that table from an incremental backup', ...target, ours: fromRepository.ms },
    { what: 'Longest write to another table meanwhile', ...A_SECOND, ours: Math.max(...times) },
    memory('Memory to restore that table', fromFile, fromRepository),
  ];
}

async function measureServer(at: DatabaseMachine): Promise<BenchRow[]> {
  const { engine, byHand, cli, sql, backUp, startFilled, loadByHand } = commandsOn(at);
  await startFilled();
  const plain = await byHand(`${DB} pg_dump -U postgres >"$2"`);
  const size = await at.exec(DB, 'du -sk $PGDATA/base');
  await at.configure({ encryption: { passphrase: { env: 'PASSPHRASE' } } });
  const inFile = await backUp();
  await at.configureIncremental();
  await sql('CREATE TABLE beats (at timestamptz)');
  await engine.docker('exec', '-d', DB, 'sh', '-c', WRITER);
  await backUp();
  const longestGap = Number(await sql(LONGEST_GAP));
  await sql('DROP TABLE beats');
  await sql(rows(ROWS + 1, ROWS * 1.01));
  const later = await backUp();

  const load = await loadByHand();
  const restore = async (id: string) => {
    await at.machine.lose();
    await run('sync', []);
    const begun = performance.now();
    // The command goes on for a moment, to see whether the server crashes.
    const answered = at
      .until(DB, `psql -U postgres -c 'SELECT * FROM orders WHERE id = 1'`)
      .then(() => performance.now() - begun);
    const [{ rss }, ms] = await Promise.all([
      cli('restore', id, '--to', 'shop', '--yes'),
      answered,
    ]);
    return { rss, ms };
  };
  const fromFile = await restore(inFile.manifest.id);
  const fromRepository = await restore(later.manifest.id);

  const dump = { floor: 'pg_dump', floorValue: plain.ms, unit: 'ms' } as const;
  return [
    { what: 'Back up a PostgreSQL of 1 GB', ...dump, ours: inFile.ms, atMost: 1.3 },
    {
      what: 'A later incremental backup of a PostgreSQL of 1 GB',
      ...dump,
      ours: later.ms,
      atMost: 1.3,
    },
    {
      what: 'Stored after 1% of new rows',
      floor: 'the data folder without its log',
      floorValue: (Number.parseInt(size, 10) * 1024) / 1e6,
      ours: later.added / 1e6,
      unit: 'MB',
      atMost: 0.05,
    },
    { what: 'Restore a PostgreSQL of 1 GB', ...load, ours: fromFile.ms, unit: 'ms', atMost: 0.5 },
    {
      what: 'Restore it from an incremental backup',
      ...load,
      ours: fromRepository.ms,
      unit: 'ms',
      atMost: 0.5,
    },
    { what: 'Longest time between two commits during a backup', ...A_SECOND, ours: longestGap },
    memory('Memory to back it up', inFile, later),
    memory('Memory to restore it', fromFile, fromRepository),
  ];
}
