import assert from 'node:assert/strict';
import { readdir, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { loadDatabaseImages } from '../../programs/databases/images';
import { type Laptop, startLaptop } from '../../programs/server/laptop';
import { startServer } from '../../programs/server/server';
import { waitFor } from '../../programs/wait';
import { onLaptop } from '../cli/support/onLaptop';

const START =
  'run --detach --name db --env POSTGRES_PASSWORD=secret --volume db:/var/lib/postgresql/data postgres:17';
const PSQL = 'exec db psql -h 127.0.0.1 -U postgres -c';
const DATABASE = 'dump/db/postgres/postgres';
/** Its file takes several messages. */
const ROWS = 200_000;

describe('A dropped table of a cluster on a server', () => {
  let laptop: Laptop;

  before(async () => {
    laptop = await startLaptop();
    const server = await startServer(laptop, { docker: true });
    const engine = server.engine ?? assert.fail();
    const sql = (text: string) => engine.docker(...PSQL.split(' '), text);
    await loadDatabaseImages(engine, 'postgres:17');
    await engine.docker(...START.split(' '));
    await waitFor('PostgreSQL', () => sql('SELECT 1'), { timeoutMs: 180_000, everyMs: 500 });
    await sql(
      `CREATE TABLE orders AS SELECT generate_series(1, ${ROWS}) AS id; CREATE TABLE carts AS SELECT '=1+1' AS note, -5 AS amount`,
    );
    await server.run(
      'mkdir -p .config/cluster-backup; cat > .config/cluster-backup/cluster-backup.jsonc',
      JSON.stringify({ clusters: { shop: { system: 'docker', databases: true } } }),
    );
    await laptop.run('init', '--server', server.address, '--yes');
    await laptop.run('backup', 'shop', '--no-part', 'images');
    await sql('DROP TABLE orders');
  });
  after(() => laptop.stop());

  it('arrives on the laptop as a complete file, or not at all', async () => {
    const save = (table: string) =>
      onLaptop(laptop, `export shop saved --only ${DATABASE}/${table} --format csv`);
    const { code, err } = await save('orders');
    assert.equal(code, 0, err);
    const lines = Array.from({ length: ROWS }, (_, at) => `${at + 1}\n`);
    const text = await readFile(join(laptop.home, 'saved/orders.csv'), 'utf8');
    assert.ok(text === `id\n${lines.join('')}`, text.slice(-100));
    assert.equal((await save('nothing')).code, 2);
    assert.deepEqual(await readdir(join(laptop.home, 'saved')), ['orders.csv']);
  });

  it('has no value that a spreadsheet would run, and keeps a negative number', async () => {
    const { code, out, err } = await onLaptop(
      laptop,
      `cat shop ${DATABASE}/carts --format csv --quiet`,
    );
    assert.equal(code, 0, err);
    assert.equal(out, "note,amount\n'=1+1,-5\n");
    assert.doesNotMatch(err, /Warning/);
  });

  it('is offered with a command that names the server', async () => {
    const { out, err } = await onLaptop(laptop, 'restore shop --dry-run');
    assert.match(out + err, /table: cluster-backup --server web1 restore .*--only \S+\/orders\s/);
  });
});
