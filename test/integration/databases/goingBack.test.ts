import assert from 'node:assert/strict';
import { copyFile, readdir, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { manifestSchema } from '../../../src/core/model/manifest';
import { selectorOfId } from '../../../src/core/model/restoreChoices';
import type { RestoreRecord } from '../../../src/core/model/restoreRecord';
import { useQuickResticKeys } from '../../programs/storage/restic';
import { waitFor } from '../../programs/wait';
import { DatabaseMachine } from './support/databaseMachine';
import { SHOP_PROJECT, sqlIn } from './support/postgres';

const DATABASE = 'dump/shop-db-1/postgres/shop';
const TABLE = `${DATABASE}/customers`;
const CREATE = 'CREATE TABLE customers (name text PRIMARY KEY)';
const NAMES = `SELECT string_agg(name, ' ' ORDER BY name) FROM customers`;

const safetyOf = (output: string) =>
  /restore (\w+) --go-back/.exec(output)?.[1] ?? assert.fail(output);

describe('Going back after a restore into a running PostgreSQL', () => {
  useQuickResticKeys();
  let at: DatabaseMachine;
  let backup: string;
  let safety: string;
  const sql = (text: string, database = 'shop') => sqlIn(at, 'shop-db-1')(database, text);
  const keepOnly = (name: string) =>
    sql(`DELETE FROM customers; INSERT INTO customers VALUES ('${name}')`);
  const goBack = (output: string) => at.restore(safetyOf(output), '--go-back');

  async function safetyManifests() {
    const folder = join(at.cli.folder, 'vault', 'shop');
    const files = (await readdir(folder)).filter((file) => /\.safety\..*\.json$/.test(file));
    const texts = await Promise.all(files.map((file) => readFile(join(folder, file), 'utf8')));
    return texts.map((text) => manifestSchema.parse(JSON.parse(text)));
  }

  before(async () => {
    at = await DatabaseMachine.make('postgres:17');
    await at.configureIncremental();
    await at.machine.up('shop', SHOP_PROJECT);
    await sql(`${CREATE}; INSERT INTO customers VALUES ('old'); CREATE TABLE orders (id int)`);
    backup = await at.backUp();
  });
  after(() => at.remove());

  it('needs no safety backup for a table that was missing', async () => {
    await sql('DROP TABLE customers');
    assert.doesNotMatch(await at.restore(backup, '--only', TABLE), /safety backup|--go-back/i);
    assert.deepEqual(await safetyManifests(), []);
  });

  it('brings back only the replaced table, and can be reverted too', async () => {
    await keepOnly('new');
    const restored = await at.restore(backup, '--only', TABLE, '--conflict=replace');
    safety = safetyOf(restored);
    await sql('INSERT INTO orders VALUES (1)');
    const reverted = await goBack(restored);
    assert.equal(await sql(NAMES), 'new');
    await goBack(reverted);
    assert.equal(await sql(NAMES), 'old');
    assert.equal(await sql('SELECT count(*) FROM orders'), '1');
  });

  it('has one encrypted file, whose manifest names no table', async () => {
    const manifest = (await safetyManifests()).find(({ id }) => id === safety);
    assert.match(manifest?.file ?? '', /\.safety\.tables\.tar\.gpg$/);
    assert.deepEqual([manifest?.version, manifest?.incremental], [10, undefined]);
    assert.doesNotMatch(JSON.stringify(manifest), /customers/);
    await at.cli.json(['verify', safety]);
    assert.match((await at.cli.run(['show', safety, '--contents'])).out, /customers/);
  });

  it('does not take that file for a backup of the cluster @variant', async () => {
    const newest = await at.cli.run(['show', 'shop']);
    assert.ok(newest.out.includes(backup), newest.out + newest.err);
    assert.match((await at.cli.run(['verify', safety, '--restore'])).err, /can't be rehearsed/);
    assert.match((await at.cli.run(['diff', backup, safety])).err, /The rest has no differences/);
  });

  it('still frees space in the repositories next to that file @variant', async () => {
    const { id } =
      (await safetyManifests()).find((manifest) => manifest.id !== safety) ?? assert.fail();
    const { code, err } = await at.cli.run(['manage', 'delete', id, '--yes']);
    assert.equal(code, 0, err);
    assert.doesNotMatch(err, /No space is freed/);
  });

  it('recognizes that file under another name @variant', async () => {
    const [{ file } = assert.fail()] = await safetyManifests();
    const renamed = join(at.cli.folder, 'renamed.gpg');
    await copyFile(join(at.cli.folder, 'vault', 'shop', file), renamed);
    const plan = await at.restore(
      renamed,
      '--passphrase-env=PASSPHRASE',
      '--conflict=rename',
      '--dry-run',
    );
    assert.match(plan, /customers_restored/);
  });

  it('restores that file from standard input @variant', async () => {
    const { file } = (await safetyManifests()).find(({ id }) => id === safety) ?? assert.fail();
    const args =
      'restore - --to shop --conflict=replace --passphrase-env=PASSPHRASE --no-safety-backup --yes';
    const { child, result } = at.cli.start(args.split(' '), { stdio: 'pipe' });
    child.stdin?.end(await readFile(join(at.cli.folder, 'vault', 'shop', file)));
    const { code, out, err } = await result;
    assert.equal(code, 0, err + out);
    assert.equal(await sql(NAMES), 'new');
    await keepOnly('old');
  });

  it('does not replace a database with the tables that were saved of it @variant', async () => {
    await at.restore(safety, '--only', DATABASE, '--conflict=replace');
    assert.deepEqual([await sql(NAMES), await sql('SELECT count(*) FROM orders')], ['new', '1']);
    assert.match(
      (await at.tryRestore(safety, '--only', `${DATABASE}/orders`)).err,
      /does not have/,
    );
  });

  it('deletes the rows that were added', async () => {
    await keepOnly('other');
    const restored = await at.restore(safety, '--conflict=add');
    assert.equal(await sql(NAMES), 'new other');
    await goBack(restored);
    assert.equal(await sql(NAMES), 'other');
  });

  it('brings back the database whose name a copy has taken', async () => {
    await sql('CREATE DATABASE tuesday');
    await sql('CREATE TABLE notes AS SELECT 7', 'tuesday');
    const restored = await at.restore(backup, '--only', DATABASE, `--rename=${DATABASE}=tuesday`);
    assert.equal(await sql(NAMES, 'tuesday'), 'old');
    await keepOnly('later');
    await goBack(restored);
    assert.equal(await sql(`SELECT *, to_regclass('customers') FROM notes`, 'tuesday'), '7|');
    assert.equal(await sql(NAMES), 'later');
  });

  it('changes only the server that the restore went into @variant', async () => {
    await at.machine.up('staging', SHOP_PROJECT);
    const staging = (text: string) => sqlIn(at, 'staging-db-1')('shop', text);
    await staging(`${CREATE}; INSERT INTO customers VALUES ('staged')`);
    const restored = await at.restore(safety, '--into=staging', '--conflict=replace');
    assert.equal(await staging(NAMES), 'new');
    await goBack(restored);
    assert.deepEqual([await staging(NAMES), await sql(NAMES)], ['staged', 'later']);
  });

  it('is possible after a kill', async () => {
    const known = (await safetyManifests()).map(({ id }) => id);
    const { child, result } = at.cli.start(['restore', safety, '--conflict=replace', '--yes']);
    const made = await waitFor(
      'the safety backup',
      async () => (await safetyManifests()).find(({ id }) => !known.includes(id)) ?? assert.fail(),
      { timeoutMs: 180_000, everyMs: 10 },
    );
    child.kill('SIGKILL');
    await result;
    await keepOnly('unknown');
    await at.restore(made.id, '--go-back');
    assert.equal(await sql(NAMES), 'later');
  });

  it('is possible after finishing a database that an earlier version has left half restored', async () => {
    const { engine } = at.machine;
    const node = (await engine.docker('info', '--format', '{{.Name}}')).trim();
    const record: RestoreRecord = {
      version: 1,
      id: '0'.repeat(26),
      since: '2026-03-01T12:00:00.000Z',
      hasEnded: true,
      users: [],
      marks: [{ id: `volume/${node}/shop_db`, paths: ['/postgres/shop'], letsUsersRun: true }],
      completed: [],
      finish: [
        {
          backup,
          choices: {
            only: [selectorOfId(DATABASE)],
            conflicts: { [DATABASE]: 'replace' },
          },
        },
      ],
      back: [],
    };
    const label = `--label=cluster-backup.restore=${JSON.stringify(record)}`;
    await engine.docker('volume', 'create', label, `cluster-backup-restore-${record.id}-000001`);
    const { code, out, err } = await at.cli.run(['repair', 'shop', '--finish', '--yes']);
    assert.equal(code, 0, out + err);
    assert.equal(await sql(NAMES), 'old');
    assert.doesNotMatch(await engine.docker('volume', 'ls'), /cluster-backup-restore/);
    await at.restore(/in safety backup (\w+)/.exec(out)?.[1] ?? assert.fail(out), '--go-back');
    assert.equal(await sql(NAMES), 'later');
  });

  it('changes nothing if the present rows are unreadable, and says how to go on @variant', async () => {
    const file = await sql(`CHECKPOINT; SELECT pg_relation_filepath('customers')`);
    await at.exec('shop-db-1', `yes | head -c 8192 > /var/lib/postgresql/data/${file}`);
    await at.machine.engine.docker('restart', 'shop-db-1');
    await sql('SELECT 1');
    assert.match((await at.tryRestore(safety, '--go-back')).err, /If the present table is damaged/);
    const { err } = await at.tryRestore(backup, '--only', DATABASE);
    assert.match(err, /safety backup failed, so nothing was changed[^]*--no-safety-backup/);
    await at.restore(backup, '--only', DATABASE, '--no-safety-backup');
    assert.equal(await sql(NAMES), 'old');
  });
});
