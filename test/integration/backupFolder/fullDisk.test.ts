import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { chmod, mkdtemp, readdir, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { openBackupFolder, type LocalBackupFolder } from '../../../src/backupFolder/backupFolder';
import { requireUnixFeature } from '../../support/platform';
import { clock, someManifest, withCode, writeBackup } from '../../unit/backupFolder/fixtures';

/** A disk of four megabytes, where this user may mount one. */
function mountSmallDisk(folder: string): boolean {
  try {
    execFileSync('mount', ['-t', 'tmpfs', '-o', 'size=4m', 'tmpfs', folder], { stdio: 'pipe' });
    return true;
  } catch (error) {
    console.warn(
      `      No small disk can be mounted here, so a full one is imitated: ${String(error)}`,
    );
    return false;
  }
}

describe('a backup folder on a disk that is full or read-only', function () {
  this.timeout(180_000);
  let top: string;
  let backupFolder: LocalBackupFolder;
  let mounted: boolean;
  /** Imitates the full disk where none can be mounted. */
  let full = false;

  before(async () => {
    top = await mkdtemp(join(tmpdir(), 'vault-disk-'));
    mounted = mountSmallDisk(top);
    backupFolder = openBackupFolder({
      folder: top,
      clock,
      settleMs: 0,
      onStep: () => {
        if (!mounted && full) throw Object.assign(new Error('no space left'), { code: 'ENOSPC' });
      },
    });
  });

  after(async () => {
    if (mounted) execFileSync('umount', [top]);
    await rm(top, { recursive: true, force: true });
  });

  it('reports a full disk, and keeps no partial file', async () => {
    const kept = await writeBackup(backupFolder, Buffer.alloc(1 << 20));
    const manifest = someManifest();
    const writer = await backupFolder.create({ ...manifest, created: new Date(), ending: '.snap' });
    await assert.rejects(async () => {
      try {
        for (let i = 0; i < 8; i++) {
          full = i > 3;
          await writer.write(Buffer.alloc(1 << 20));
        }
        await writer.commit({ ...manifest, sha256: {} });
      } catch (error) {
        await writer.abort();
        throw error;
      }
    }, withCode('vault.diskFull'));
    full = false;
    assert.deepEqual(await backupFolder.list(), [kept]);
    assert.equal((await readdir(join(top, 'prod'))).length, 2);
    // There is room again for one that fits.
    await backupFolder.remove((await writeBackup(backupFolder, Buffer.alloc(1 << 20))).manifest.id);
    assert.deepEqual(await backupFolder.list(), [kept]);
  });

  it('reports a full disk when only the last bytes do not fit', async () => {
    const manifest = someManifest();
    const writer = await backupFolder.create({ ...manifest, created: new Date(), ending: '.snap' });
    await writer.write(Buffer.alloc(11 * 2 ** 18));
    // The last chunk is smaller than the writer's buffer, so the commit is what fails.
    await writer.write(Buffer.alloc(262_000));
    full = true;
    await assert.rejects(writer.commit({ ...manifest, sha256: {} }), withCode('vault.diskFull'));
    full = false;
    assert.equal((await readdir(join(top, 'prod'))).length, 2);
  });

  it('reports that it is not writable, and still lists and reads', async () => {
    requireUnixFeature('modes');
    const [kept] = await backupFolder.list();
    assert.ok(kept);
    const folder = join(top, 'prod');
    if (mounted) execFileSync('mount', ['-o', 'remount,ro', top]);
    else await chmod(folder, 0o500);
    try {
      await assert.rejects(writeBackup(backupFolder), withCode('vault.notWritable'));
      await assert.rejects(backupFolder.lock('prod', 'backup'), withCode('vault.notWritable'));
      const { id } = kept.manifest;
      await assert.rejects(
        backupFolder.update(id, (m) => m),
        withCode('vault.notWritable'),
      );
      await assert.rejects(backupFolder.remove(id), withCode('vault.notWritable'));
      assert.deepEqual(await backupFolder.list(), [kept]);
      let bytes = 0;
      for await (const chunk of await backupFolder.read(kept)) bytes += (chunk as Buffer).length;
      assert.equal(bytes, kept.manifest.bytes);
    } finally {
      if (mounted) execFileSync('mount', ['-o', 'remount,rw', top]);
      else await chmod(folder, 0o700);
    }
  });
});
