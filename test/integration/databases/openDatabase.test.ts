import assert from 'node:assert/strict';
import { mkdir, readdir, rename, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { waitFor } from '../../programs/wait';
import { onTerminal } from '../cli/support/onTerminal';
import type { DatabaseMachine } from './support/databaseMachine';
import { filter, objectsOn, SHOP_DB, startShopDatabase } from './support/shop';

describe('An earlier state of a database', () => {
  let at: DatabaseMachine;
  let tuesday: string;
  let today: string;
  let location: string;

  before(async () => {
    const shop = await startShopDatabase();
    at = shop.at;
    location = join(at.cli.folder, 'copies');
    await mkdir(location);
    await at.configure({ encryption: { passphrase: { env: 'PASSPHRASE' } } });
    await shop.sql('shop', 'CREATE TABLE visits AS SELECT 1 AS n');
    tuesday = await at.backUp();
    await at.cli.json(['manage', 'copy', 'shop', '--to', location]);
    await shop.sql(
      'shop',
      'DROP TABLE customers; DELETE FROM orders WHERE n > 10; INSERT INTO visits VALUES (2)',
    );
    today = await at.backUp();
  });
  after(() => at.remove());

  it('has its tables listed, and no name of a table in its manifest', async () => {
    const { out } = await at.cli.run(['show', tuesday]);
    assert.match(out, /public\.orders +shop in shop-db-1 +1000 +3\.89 kB\n.*public\.customers/);
    const { backup } = (await at.cli.json(['show', tuesday])) as { backup: object };
    assert.doesNotMatch(JSON.stringify(backup), /orders/);
  });

  it('is compared by its tables', async () => {
    for (const options of [[], ['--patch']]) {
      const { out } = await at.cli.run(['diff', tuesday, today, ...options]);
      assert.equal(
        out.slice(out.lastIndexOf('\n\n') + 2),
        `Database shop-db-1: 3 tables differ
  orders: 1,000 rows before, 10 after
  customers: 2 rows before, missing after
  visits: 1 row before, 2 after\n`,
      );
    }
  });

  it('is opened in a terminal, which follows the size of the window and gets Ctrl+C @repeatable', async () => {
    // The window changes while a command runs. The stty of BusyBox would print the COLUMNS that psql has exported.
    const resize = `(until [ -e resize ]; do sleep 0.1; done; stty cols 99 </dev/tty) &`;
    const line = `stty cols 123 rows 45; ${resize} cluster-backup manage open-database ${tuesday}; stty -a`;
    const { text } = await onTerminal(at.cli, line, [
      [
        /shop=#/,
        '\\! echo running$((1 + 1)); read -r _; unset COLUMNS; until stty size | grep 99; do sleep 0.1; done',
      ],
      [/running2/, '', () => writeFile(join(at.cli.folder, 'resize'), '')],
      // One long sleep would miss a signal that arrives while the shell starts it.
      [/45 99[^]*shop=#/, '\\! trap exit INT; echo asleep$((1 + 1)); while sleep 0.1; do :; done'],
      [/asleep2/, '\x03'],
      [/shop=#/, 'SELECT count(*) + 1 FROM orders;'],
      [/1001[^]*shop=#/, '\\q'],
    ]);
    assert.match(text, /temporary database[^]*45 99[^]*1001[^]* icanon/);
    assert.deepEqual(await objectsOn(at), [SHOP_DB, 'shop_db']);
  });

  it('gives one table of the newest backup to a pipe, and is removed', async () => {
    const { code, out, err } = await filter(at, '\\copy visits to stdout csv\n', 'shop');
    assert.deepEqual([code, out], [0, '1\n2\n'], err);
    assert.deepEqual(await objectsOn(at), [SHOP_DB, 'shop_db']);
  });

  it('reports a failed statement, and an unknown dump or database', async () => {
    const failed = await filter(at, 'SELECT * FROM customers;', today, SHOP_DB);
    assert.notEqual(failed.code, 0);
    assert.match(failed.err, /"customers" does not exist/);
    assert.match((await filter(at, '', today, 'blog')).err, /dump\/shop-db-1\/postgres/);
    assert.match((await filter(at, '', today, '--database', 'blog')).err, /postgres, shop/);
  });

  it('is in no backup while it is open, and is removed after a kill', async () => {
    const { child, result } = at.cli.start(['manage', 'open-database', tuesday], { stdio: 'pipe' });
    await waitFor('the database', async () => (await objectsOn(at)).length === 4 || undefined, {
      timeoutMs: 60_000,
      everyMs: 250,
    });
    const { out } = await at.cli.run(['show', await at.backUp(), '--contents', '--json']);
    const temporary = (await objectsOn(at)).filter((name) => !name.startsWith('shop'));
    assert.equal(temporary.length, 2);
    for (const name of temporary) assert.ok(!out.includes(name), name);
    child.kill('SIGKILL');
    await result;
    await waitFor('its removal', async () => (await objectsOn(at)).length === 2 || undefined, {
      timeoutMs: 60_000,
      everyMs: 250,
    });
  });

  it('is opened from a copy, without the backup folder', async () => {
    await rename(at.cli.backupFolder, `${at.cli.backupFolder}.lost`);
    const [file = ''] = (await readdir(join(location, 'shop'))).filter((one) =>
      one.endsWith('.gpg'),
    );
    const copy = join(location, 'shop', file);
    const { out, err } = await filter(at, 'COPY customers TO STDOUT;', copy);
    assert.equal(out, 'Ada\nGrace\n', err);
  });
});
