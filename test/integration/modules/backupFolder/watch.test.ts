import assert from 'node:assert/strict';
import { rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import {
  openBackupFolder,
  type LocalBackupFolder,
} from '../../../../src/backupFolder/backupFolder';
import {
  clock,
  someManifest,
  temporaryBackupFolder,
  writeBackup,
} from '../../../unit/backupFolder/fixtures';

describe('the watcher of a backup folder', function () {
  this.timeout(60_000);
  let backupFolder: LocalBackupFolder;
  let folder: string;
  let remove: () => Promise<void>;
  let calls = 0;
  let watch: { dispose(): void } | undefined;
  const start = async (options: { pollMs?: number } = {}) => {
    const watched = openBackupFolder({
      folder,
      clock,
      settleMs: 0,
      debounceMs: 20,
      pollMs: options.pollMs ?? 60_000,
    });
    calls = 0;
    watch = watched.watch(() => calls++);
    // Only changes after the first scan are reported.
    await (watch as unknown as { checking: Promise<void> | undefined }).checking;
    return watched;
  };
  /** Waits up to ten seconds for a change to be reported. */
  const waitForChanges = async () => {
    for (let i = 0; i < 200 && calls === 0; i++) await delay(50);
    const count = calls;
    await delay(250);
    calls = 0;
    return count > 0;
  };
  beforeEach(async () => ({ backupFolder, folder, remove } = await temporaryBackupFolder()));
  afterEach(async () => {
    watch?.dispose();
    await remove();
  });

  it('reports changes by others, even if the folder does not exist at first', async () => {
    await start();
    const backup = await writeBackup(backupFolder);
    assert.ok(await waitForChanges(), 'a new cluster and its backup');
    await backupFolder.update(backup.manifest.id, (m) => ({ ...m, pin: true }));
    assert.ok(await waitForChanges(), 'a changed manifest');
    await writeFile(join(folder, 'prod', 'dropped.snap'), 'x');
    assert.ok(await waitForChanges(), 'a file dropped in');
    await backupFolder.remove(backup.manifest.id);
    assert.ok(await waitForChanges(), 'a deletion');
    await writeBackup(backupFolder, Buffer.from('x'), { cluster: 'second' });
    assert.ok(await waitForChanges(), 'a second cluster');
    await rm(join(folder, 'second'), { recursive: true });
    assert.ok(await waitForChanges(), 'a cluster that went');
  });

  it('requests no second listing after a backup, but one after the next change', async () => {
    await writeBackup(backupFolder);
    const reports: boolean[] = [];
    const watched = openBackupFolder({
      folder,
      clock,
      settleMs: 0,
      debounceMs: 2_000,
      pollMs: 300,
    });
    const watcher = watched.watch((isUnlisted) => reports.push(isUnlisted));
    watch = watcher;
    await watcher.beforeListing();
    const { manifest } = await writeBackup(backupFolder);
    await watcher.beforeListing();
    reports.length = 0;
    while (reports.length === 0) await delay(20);
    // The poll and the repeated report follow.
    await delay(900);
    assert.deepEqual(new Set(reports), new Set([false]));
    await backupFolder.remove(manifest.id);
    while (!reports.includes(true)) await delay(20);
  });

  it('tells which clusters have changed, so that the others are not listed again', async () => {
    const { manifest } = await writeBackup(backupFolder);
    await writeBackup(backupFolder, Buffer.from('x'), { cluster: 'second' });
    const options = { folder, clock, debounceMs: 60_000 };
    const watcher = openBackupFolder(options).watch(() => undefined);
    watch = watcher;
    await watcher.beforeListing();
    const changed = async () => ['prod', 'second'].filter(await watcher.beforeListing());
    assert.deepEqual(await changed(), []);
    await rm(join(folder, 'prod', manifest.file));
    let names = await changed();
    while (names.length === 0) names = await delay(20).then(changed);
    // Windows also reports the change for the folder above.
    assert.deepEqual(names, process.platform === 'win32' ? ['prod', ...names.slice(1)] : ['prod']);
  });

  it('reports nothing while a backup is written or a lock is refreshed', async () => {
    const lock = await backupFolder.lock('prod', 'backup');
    const writer = await backupFolder.create({
      ...someManifest(),
      created: new Date(),
      ending: '.snap',
    });
    await start();
    for (let i = 0; i < 5; i++) await writer.write(Buffer.alloc(1 << 20));
    await delay(300);
    assert.equal(calls, 0);
    await writer.abort();
    await lock.release();
  });

  it('finds changes by polling if the system reports none', async () => {
    await writeBackup(backupFolder);
    const watched = await start({ pollMs: 100 });
    // Disables the watchers, so that only polling is left.
    const inner = watch as unknown as { watchers: Map<string, { close(): void }> };
    for (const [key, watcher] of inner.watchers) {
      watcher.close();
      inner.watchers.set(key, { close: () => undefined });
    }
    await writeBackup(backupFolder);
    assert.ok(await waitForChanges());
    assert.equal((await watched.list()).length, 2);
  });

  it('reports nothing once it is disposed', async () => {
    await start({ pollMs: 50 });
    await writeBackup(backupFolder);
    watch?.dispose();
    calls = 0;
    await writeBackup(backupFolder);
    await delay(300);
    assert.equal(calls, 0);
  });
});
