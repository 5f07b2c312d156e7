import assert from 'node:assert/strict';
import { readdir, readFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { manifestSchema } from '../../../src/core/model/manifest';
import { startEngine } from '../../programs/docker/engine';
import { run } from '../../programs/processes';
import { useQuickResticKeys } from '../../programs/storage/restic';
import type { DatabaseMachine } from './support/databaseMachine';
import type { Sql } from './support/postgres';
import { objectsOn, SHOP_DB, startShopDatabase, WITHOUT_DOCKERD } from './support/shop';

describe('A rehearsal of a database', () => {
  useQuickResticKeys();
  let at: DatabaseMachine;
  let sql: Sql;

  before(async () => void ({ at, sql } = await startShopDatabase()));
  afterEach(async () => {
    assert.deepEqual(await objectsOn(at), [SHOP_DB, 'shop_db']);
    await at.configure();
  });
  after(() => at.remove());

  async function manifestOf(id?: string) {
    const folder = join(at.cli.backupFolder, 'shop');
    const names = (await readdir(folder)).filter((name) => name.endsWith('.manifest.json'));
    const texts = await Promise.all(names.map((name) => readFile(join(folder, name), 'utf8')));
    const all = texts.map((text) => manifestSchema.parse(JSON.parse(text)));
    const found = all.filter((one) => id === undefined || one.id === id);
    return found.sort((a, b) => a.id.localeCompare(b.id)).at(-1) ?? assert.fail();
  }

  async function rehearse(id: string, env: Record<string, string> = WITHOUT_DOCKERD) {
    const { code, out, err } = await at.cli.run(['verify', id, '--restore'], env);
    return { code, text: out + err, recorded: (await manifestOf(id)).drill };
  }

  /** Makes a backup for which the output of pg_dump passes through a filter. */
  async function backUpThrough(filter: string, ...args: string[]): Promise<string> {
    const find = 'program=$(readlink -f "$(command -v pg_dump)")';
    const wrapper = `printf '#!/bin/sh\\n"%s.real" "$@" | %s\\n' "$program" "${filter}"`;
    await at.exec(SHOP_DB, `${find}; mv $program $program.real; ${wrapper} >$program`);
    await at.exec(SHOP_DB, 'chmod 755 "$(find / -xdev -name pg_dump.real | sed s/.real$//)"');
    await at.cli.run(['backup', 'shop', '--no-part', 'images', ...args]);
    await at.exec(SHOP_DB, `${find}; mv $program.real $program`);
    return (await manifestOf()).id;
  }

  it('is run by an agent that is not root', async () => {
    await at.configure({ drill: { every: '1w' } });
    const id = await at.backUp();
    // It still reaches the engine's socket and the folders of this test.
    const rights = ['--reuid=65534', '--inh-caps=+dac_override', '--ambient-caps=+dac_override'];
    await run('chown', ['-R', '65534', at.cli.folder]);
    const agent = [process.execPath, at.cli.script, 'agent', '--once'];
    const ran = run('setpriv', [...rights, ...agent], { env: at.cli.environment() });
    // The backup lacks the image, so the cluster is at risk.
    await assert
      .rejects(ran, /ended with 4:[^]*image\/postgres/)
      .finally(() => run('chown', ['-R', '0', at.cli.folder]));
    const { drill } = await manifestOf(id);
    assert.match(drill?.message ?? '', /^Temporary volumes on node1/);
    assert.equal(drill?.databases?.[0]?.rows, 1002);
  });

  it('starts the database if it can start no engine, and the verdict says so', async () => {
    await at.configure({ databases: { 'shop/db': { query: 'SELECT count(*) FROM orders' } } });
    const backup = await at.backUp();
    const { code, out, err } = await at.cli.run(['verify', backup, '--restore'], WITHOUT_DOCKERD);
    assert.equal(code, 0, err);
    assert.match(out, /shop-db-1: started from this backup in \d+ s, 2 tables, 1,002 rows\./);
    assert.match(err, /Temporary volumes on node1/);
    const status = await at.cli.run(['status']);
    assert.match(status.out, /shop-db-1: started from a backup made .* 2 tables, 1,002 rows/);
  });

  it('restores the volumes too, and starts an incremental backup from its dump and its files', async () => {
    await at.configureIncremental();
    const PATH = `${dirname(at.machine.engine.program)}:${process.env['PATH'] ?? ''}`;
    const { code, text, recorded } = await rehearse(await at.backUp('--mode', 'consistent'), {
      PATH,
    });
    assert.equal(code, 0, text);
    assert.equal(recorded?.restored?.['volume'], 1);
    assert.deepEqual(
      recorded.databases?.map(({ name, tables, rows }) => [name, tables, rows]),
      [[SHOP_DB, 2, 1002]],
    );
  });

  it('uses the engine in drill.host, which gets the image from the backup', async () => {
    const other = await startEngine({ hostname: 'spare' });
    try {
      await at.configure({ drill: { every: '1w', host: other.host } });
      const { code, text, recorded } = await rehearse(await at.backUpWithImages());
      assert.equal(code, 0, text);
      assert.equal(recorded?.databases?.[0]?.rows, 1002);
      assert.notEqual(await other.docker('images', '--all', '--quiet'), '');
      assert.equal(await other.docker('volume', 'ls', '--quiet'), '');
    } finally {
      await other.stop();
    }
  });

  it('passes with a dump that is cut within its rows, because a restore uses the files', async () => {
    const id = await backUpThrough('sed /^500$/q');
    const { incomplete, notes = [] } = await manifestOf(id);
    assert.equal(incomplete, undefined);
    assert.match(notes.join(), /dump\/shop-db-1\/postgres has failed/);
    assert.equal((await rehearse(id)).recorded?.databases?.[0]?.rows, 1002);
  });

  it('names a dump that does not load, and stores no name or row', async () => {
    const { code, text, recorded } = await rehearse(await backUpThrough('sed s/^500$/private/'));
    assert.equal(code, 0, text);
    assert.match(text, /invalid input syntax.*private/s);
    assert.match(recorded?.message ?? '', /shop-db-1, from its dump: the server did not load it\./);
    assert.doesNotMatch(JSON.stringify(recorded), /private/);
  });

  it('fails if a backup has only a dump, and rows do not come back', async () => {
    await at.configure({ neverPause: [SHOP_DB] });
    const id = await backUpThrough(
      `sed '/^COPY public.orders/s/;/ WHERE n > 5;/'`,
      '--mode',
      'consistent',
    );
    const { text, recorded } = await rehearse(id);
    assert.match(text, /public\.orders in shop \(995 of 1000 rows\)/);
    assert.match(recorded?.message ?? '', /dump: 1 table did not come back completely\.$/);
  });

  it('fails for a query that fails or finds nothing, until the query is fixed', async () => {
    const id = await at.backUp();
    const messageFor = async (query: string) => {
      await at.configure({ databases: { [SHOP_DB]: { query } } });
      return (await rehearse(id)).recorded?.message ?? '';
    };
    assert.match(await messageFor('SELECT * FROM invoices'), /the query has failed\.$/);
    assert.match(await messageFor('SELECT max(n) > 1000 FROM orders'), /nothing, 0 or false\.$/);
    assert.match((await at.cli.run(['status'])).out, /At risk: .*rehearsal of .* failed/s);
    assert.match(await messageFor('SELECT max(n) = 1000 FROM orders'), /^Temporary volumes/);
  });

  it('records nothing if the engine does not respond', async () => {
    const id = await at.backUp();
    await at.configure({ host: `unix://${join(at.cli.folder, 'no.sock')}` });
    const { code, recorded } = await rehearse(id);
    assert.notEqual(code, 0);
    assert.equal(recorded, undefined);
  });

  it('fails for damaged files, although the dump is intact', async () => {
    await sql('shop', 'CHECKPOINT');
    const index = await sql('shop', `SELECT pg_relation_filepath('orders_pkey')`);
    await at.exec(
      SHOP_DB,
      `dd if=/dev/urandom of=$PGDATA/${index} bs=8192 seek=1 count=1 conv=notrunc`,
    );
    const { recorded } = await rehearse(await at.backUp());
    assert.equal(
      recorded?.message,
      'shop-db-1, from its files: the check of PostgreSQL has found damage.',
    );
  });
});
