import assert from 'node:assert/strict';
import { appendFile, mkdir, readdir, readFile, stat, utimes, writeFile } from 'node:fs/promises';
import { basename, join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import {
  openBackupFolder,
  type LocalBackupFolder,
} from '../../../../src/backupFolder/backupFolder';
import {
  clock,
  manifestFor,
  temporaryBackupFolder,
  withCode,
  writeBackup,
} from '../../../unit/backupFolder/fixtures';
import { PRIVATE_FILE } from '../../../support/platform';

describe('the import of files that were copied into a backup folder', () => {
  let backupFolder: LocalBackupFolder;
  let folder: string;
  let remove: () => Promise<void>;
  const content = Buffer.from('a snapshot');
  beforeEach(async () => {
    ({ backupFolder, folder, remove } = await temporaryBackupFolder());
    await mkdir(join(folder, 'prod'), { recursive: true });
  });
  afterEach(() => remove());

  it('finds files with a known extension, in the root and in the folders of clusters', async () => {
    for (const name of ['a.snap', 'b.snap.gpg', 'c.txt', '.d.snap', 'e.snap.partial']) {
      await writeFile(join(folder, 'prod', name), content);
    }
    await writeFile(join(folder, 'root.snap'), content);
    await mkdir(join(folder, 'prod', 'folder.snap'));
    await writeBackup(backupFolder);
    const found = (await backupFolder.findUnmanagedFiles()).sort((a, b) =>
      a.path < b.path ? -1 : 1,
    );
    assert.deepEqual(found, [
      { path: join(folder, 'prod', 'a.snap'), bytes: content.length, cluster: 'prod' },
      { path: join(folder, 'prod', 'b.snap.gpg'), bytes: content.length, cluster: 'prod' },
      { path: join(folder, 'root.snap'), bytes: content.length, cluster: undefined },
    ]);
  });

  it('waits until a file stops changing, even if its time was set back', async () => {
    // Long enough to scan right after a change, even on a busy machine.
    const patient = openBackupFolder({ folder, clock, settleMs: 1500 });
    const path = join(folder, 'prod', 'a.snap');
    await writeFile(path, content);
    await utimes(path, new Date(0), new Date(0));
    assert.deepEqual(await patient.findUnmanagedFiles(), []);
    await delay(1600);
    assert.equal((await patient.findUnmanagedFiles()).length, 1);
    await appendFile(path, 'more');
    assert.deepEqual(await patient.findUnmanagedFiles(), []);
    await delay(1600);
    assert.equal((await patient.findUnmanagedFiles()).length, 1);
  });

  it('names the files that wait for it, but not a backup that is being made', async () => {
    const patient = openBackupFolder({ folder, clock, settleMs: 3_600_000 });
    const waiting = async () =>
      (await patient.waitingFiles('prod')).map(({ path }) => basename(path));
    await writeFile(join(folder, 'root.snap'), content);
    await writeFile(join(folder, 'prod', 'a.snap'), content);
    const lock = await patient.lock('prod', 'backup');
    const made = 'prod-20261120T120000Z-7f3k2a.snap';
    await writeFile(join(folder, 'prod', made), content);
    assert.deepEqual(await waiting(), ['root.snap', 'a.snap']);
    await lock.release();
    assert.deepEqual((await waiting()).sort(), ['a.snap', made, 'root.snap']);
  });

  it('ignores files that arrived while the cluster is locked, until it is unlocked', async () => {
    await writeFile(join(folder, 'prod', 'before.snap'), content);
    await delay(20);
    const lock = await backupFolder.lock('prod', 'backup');
    await delay(20);
    await writeFile(join(folder, 'prod', 'since.snap'), content);
    const names = async () =>
      (await backupFolder.findUnmanagedFiles()).map(({ path }) => basename(path));
    assert.deepEqual(await names(), ['before.snap']);
    await lock.release();
    assert.deepEqual((await names()).sort(), ['before.snap', 'since.snap']);
  });

  it('imports a file in place, and makes it readable only by its owner', async () => {
    const path = join(folder, 'prod', 'by hand.snap');
    await writeFile(path, content, { mode: 0o644 });
    const backup = await backupFolder.importFile(path, manifestFor(content));
    assert.equal(backup.path, path);
    assert.equal(backup.manifest.file, 'by hand.snap');
    assert.equal((await stat(path)).mode & 0o777, PRIVATE_FILE);
    assert.deepEqual(await backupFolder.list(), [backup]);
    assert.deepEqual(await backupFolder.findUnmanagedFiles(), []);
    await assert.rejects(
      backupFolder.importFile(path, manifestFor(content)),
      withCode('vault.exists'),
    );
  });

  it('moves a file from the root into the folder of its cluster', async () => {
    await writeFile(join(folder, 'root.snap'), content);
    const backup = await backupFolder.importFile(
      join(folder, 'root.snap'),
      manifestFor(content, 'new'),
    );
    assert.equal(backup.path, join(folder, 'new', 'root.snap'));
    assert.deepEqual(await readFile(backup.path), content);
    assert.deepEqual((await readdir(folder)).sort(), [
      '.gitignore',
      '.ids',
      '.vault.json',
      'new',
      'prod',
    ]);
    assert.deepEqual(await backupFolder.list('new'), [backup]);
  });

  it('overwrites nothing when it moves a file', async () => {
    await writeFile(join(folder, 'same.snap'), 'root');
    await writeFile(join(folder, 'prod', 'same.snap'), 'prod');
    const path = join(folder, 'same.snap');
    await assert.rejects(
      backupFolder.importFile(path, manifestFor(content)),
      withCode('vault.exists'),
    );
    assert.equal(await readFile(join(folder, 'prod', 'same.snap'), 'utf8'), 'prod');
    assert.equal(await readFile(path, 'utf8'), 'root');
  });

  it('imports nothing from outside the backup folder', async () => {
    const path = join(folder, '..', 'outside.snap');
    await writeFile(path, content);
    await assert.rejects(
      backupFolder.importFile(path, manifestFor(content)),
      withCode('vault.outside'),
    );
    assert.equal((await stat(path)).isFile(), true);
  });
});
