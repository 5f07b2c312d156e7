import assert from 'node:assert/strict';
import { backUpWhileBusy, restoreEach } from './support/busyBackups';
import { DatabaseMachine } from './support/databaseMachine';
import {
  APP,
  assertCommitted,
  committedIn,
  reasonsOf,
  sqliteProject,
  startWriters,
} from './support/sqlite';

describe('Busy SQLite databases', () => {
  let at: DatabaseMachine;

  before(async () => {
    at = await DatabaseMachine.make('sqlite-app:1');
    await at.machine.up('shop', sqliteProject());
    await startWriters(at);
  });
  after(() => at.remove());

  it('are at risk until dumps are on, and then come back with their transactions', async () => {
    await at.configure({ databases: false });
    const { code, err } = await at.cli.run(['backup', 'shop', '--no-part', 'images']);
    assert.equal(code, 0);
    assert.match(err.replace(/\s+/g, ' '), /shop_data \(SQLite in app\.db, SQLite in state\)/);
    const [reason] = await reasonsOf(at);
    assert.equal(reason?.code, 'liveDatabase');
    const [, command = ''] = /"cluster-backup (manage databases [^"]*)"/.exec(reason.next) ?? [];
    assert.match((await at.cli.run(command.split(' '))).out, /SQLite.*app\.db/);
    assert.match((await reasonsOf(at))[0]?.text ?? '', /while database backups were off/);

    await at.exec(APP, 'chown 1234:1235 /data/app.db');
    const rounds = await backUpWhileBusy(at, () => committedIn(at));
    const [{ backup }] = rounds;
    assert.deepEqual(await reasonsOf(at), []);
    const { code: rehearsed, out, err: log } = await at.cli.run(['verify', backup, '--restore']);
    assert.equal(rehearsed, 0, log);
    assert.match(out + log, /started from .* 4 tables/);
    await restoreEach(at, rounds, (committed, printed) => {
      // No program of the restored container has opened the files.
      assert.match(printed, /"answer": \{\s*"works": "unknown"/);
      return assertCommitted(at, committed);
    });
    assert.equal(await at.exec(APP, 'stat -c %u:%g /data/app.db'), '1234:1235\n');
  });
});
