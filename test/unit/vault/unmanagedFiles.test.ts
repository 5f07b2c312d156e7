import assert from 'node:assert/strict';
import { appendFile, mkdir, readdir, readFile, stat, utimes, writeFile } from 'node:fs/promises';
import { basename, join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { openFolderVault, type FolderVault } from '../../../src/vault/folderVault';
import { clock, manifestFor, temporaryVault, withCode, writeBackup } from './fixtures';
import { PRIVATE_FILE } from '../../support/platform';

describe('the import of files that were copied into a backup folder', () => {
  let vault: FolderVault;
  let folder: string;
  let remove: () => Promise<void>;
  const content = Buffer.from('a snapshot');
  beforeEach(async () => {
    ({ vault, folder, remove } = await temporaryVault());
    await mkdir(join(folder, 'prod'), { recursive: true });
  });
  afterEach(() => remove());

  it('finds files with a known extension, in the root and in the folders of clusters', async () => {
    for (const name of ['a.snap', 'b.snap.gpg', 'c.txt', '.d.snap', 'e.snap.partial']) {
      await writeFile(join(folder, 'prod', name), content);
    }
    await writeFile(join(folder, 'root.snap'), content);
    await mkdir(join(folder, 'prod', 'folder.snap'));
    await writeBackup(vault);
    const found = (await vault.findUnmanagedFiles()).sort((a, b) => (a.path < b.path ? -1 : 1));
    assert.deepEqual(found, [
      { path: join(folder, 'prod', 'a.snap'), cluster: 'prod' },
      { path: join(folder, 'prod', 'b.snap.gpg'), cluster: 'prod' },
      { path: join(folder, 'root.snap'), cluster: undefined },
    ]);
  });

  it('waits until a file stops changing, even if its time was set back', async () => {
    // Long enough to scan right after a change, even on a busy machine.
    const patient = openFolderVault({ folder, clock, settleMs: 1500 });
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

  it('ignores files that arrived while the cluster is locked, until it is unlocked', async () => {
    await writeFile(join(folder, 'prod', 'before.snap'), content);
    await delay(20);
    const lock = await vault.lock('prod', 'backup');
    await delay(20);
    await writeFile(join(folder, 'prod', 'since.snap'), content);
    const names = async () => (await vault.findUnmanagedFiles()).map(({ path }) => basename(path));
    assert.deepEqual(await names(), ['before.snap']);
    await lock.release();
    assert.deepEqual((await names()).sort(), ['before.snap', 'since.snap']);
  });

  it('imports a file in place, and makes it readable only by its owner', async () => {
    const path = join(folder, 'prod', 'by hand.snap');
    await writeFile(path, content, { mode: 0o644 });
    const backup = await vault.importFile(path, manifestFor(content));
    assert.equal(backup.path, path);
    assert.equal(backup.manifest.file, 'by hand.snap');
    assert.equal((await stat(path)).mode & 0o777, PRIVATE_FILE);
    assert.deepEqual(await vault.list(), [backup]);
    assert.deepEqual(await vault.findUnmanagedFiles(), []);
    await assert.rejects(vault.importFile(path, manifestFor(content)), withCode('vault.exists'));
  });

  it('moves a file from the root into the folder of its cluster', async () => {
    await writeFile(join(folder, 'root.snap'), content);
    const backup = await vault.importFile(join(folder, 'root.snap'), manifestFor(content, 'new'));
    assert.equal(backup.path, join(folder, 'new', 'root.snap'));
    assert.deepEqual(await readFile(backup.path), content);
    assert.deepEqual((await readdir(folder)).sort(), ['new', 'prod']);
    assert.deepEqual(await vault.list('new'), [backup]);
  });

  it('overwrites nothing when it moves a file', async () => {
    await writeFile(join(folder, 'same.snap'), 'root');
    await writeFile(join(folder, 'prod', 'same.snap'), 'prod');
    const path = join(folder, 'same.snap');
    await assert.rejects(vault.importFile(path, manifestFor(content)), withCode('vault.exists'));
    assert.equal(await readFile(join(folder, 'prod', 'same.snap'), 'utf8'), 'prod');
    assert.equal(await readFile(path, 'utf8'), 'root');
  });

  it('imports nothing from outside the backup folder', async () => {
    const path = join(folder, '..', 'outside.snap');
    await writeFile(path, content);
    await assert.rejects(vault.importFile(path, manifestFor(content)), withCode('vault.outside'));
    assert.equal((await stat(path)).isFile(), true);
  });
});
