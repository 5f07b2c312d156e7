import assert from 'node:assert/strict';
import { useQuickResticKeys } from '../../programs/storage/restic';
import { DatabaseMachine } from './support/databaseMachine';
import {
  APP,
  assertCommitted,
  committedIn,
  hideClient,
  reasonsOf,
  sqliteProject,
  startWriters,
} from './support/sqlite';

describe('SQLite files', () => {
  useQuickResticKeys();
  let at: DatabaseMachine;

  async function start(...project: Parameters<typeof sqliteProject>): Promise<void> {
    await at.machine.up('shop', sqliteProject(...project));
    await startWriters(at);
    await hideClient(at);
  }

  async function assertRoundTrip(...args: string[]): Promise<void> {
    const committed = await committedIn(at);
    const backup = await at.backUp(...args);
    assert.deepEqual(await reasonsOf(at), []);
    await at.machine.lose();
    await at.restore(backup);
    await assertCommitted(at, committed);
  }

  async function reasonAfterBackup(...args: string[]): Promise<string> {
    await at.backUp(...args);
    return (await reasonsOf(at)).map(({ code, text }) => `${code}: ${text}`).join('\n');
  }

  beforeEach(async () => (at = await DatabaseMachine.make('sqlite-app:1')));
  afterEach(() => at.remove());

  it('come back from incremental backups of a container without a shell', async () => {
    await at.configureIncremental();
    await start();
    await at.exec(APP, 'head -c 4096 /dev/urandom > /data/other.db');
    await at.backUp();
    const committed = await committedIn(at);
    await at.exec(APP, 'rm /usr/bin/sh');
    const backup = await at.backUp();
    assert.deepEqual(await reasonsOf(at), []);
    assert.doesNotMatch((await at.cli.run(['manage', 'databases', 'shop'])).out, /other\.db/);
    await at.machine.lose();
    await at.restore(backup);
    await assertCommitted(at, committed);
  });

  it('come back from a pause if their image has no client', async () => {
    await start();
    await assertRoundTrip();
  });

  it('come back from a folder that is too large to pause for', async () => {
    await at.configure({ timeouts: { pause: 2 } });
    await at.machine.write({ 'shop/data/notes.txt': 'kept' });
    await start('./data:/data');
    await at.exec(APP, 'truncate -s 250M /data/film');
    await assertRoundTrip('--mode', 'consistent');
    assert.equal(await at.machine.sh('cat shop/data/notes.txt'), 'kept');
  });

  it('stay at risk if their container is never paused, unless the user has decided', async () => {
    await start();
    await at.configure({ neverPause: [APP] });
    assert.match(await reasonAfterBackup(), /^databaseNotDumped: .*`neverPause` names it/);
    await at.configure({ neverPause: [APP], databases: { 'shop/app': { dump: false } } });
    assert.equal(await reasonAfterBackup(), '');
    await at.configureIncremental({ databases: false });
    assert.match(await reasonAfterBackup(), /^liveDatabase: .*app\.db, SQLite in state/);
    await at.cli.json(['repair', 'shop', '--acknowledge', 'volume/node1/shop_data', '--yes']);
    assert.equal(await reasonAfterBackup(), '');
  });

  it('are not at risk after a pause, or if no program can write to them', async () => {
    await at.configure({ databases: false });
    await start();
    assert.equal(await reasonAfterBackup('--mode', 'consistent'), '');
    await at.machine.compose('shop', ['stop']);
    assert.equal(await reasonAfterBackup(), '');
    await at.machine.up('shop', sqliteProject('data:/data:ro'));
    assert.equal(await reasonAfterBackup(), '');
  });

  it('stay at risk if only the file is mounted', async () => {
    await at.machine.write({ 'shop/app.db': '' });
    await start('./app.db:/data/app.db');
    assert.match(await reasonAfterBackup(), /^databaseNotDumped: .*Mount its folder instead/m);
  });

  it('are left to a dump label, which the plan of a restore then names', async () => {
    await start('data:/data', `labels: { cluster-backup.dump: '/tmp/sqlite3 /data/app.db .dump' }`);
    const backup = await at.backUp();
    assert.deepEqual(await reasonsOf(at), []);
    await at.machine.lose();
    assert.match(await at.restore(backup), /data of shop-app-1, load the dump afterwards/);
  });
});
