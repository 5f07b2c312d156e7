import assert from 'node:assert/strict';
import { chmod, chown, readdir } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import process from 'node:process';
import { temporaryBackupFolder, withCode, writeBackup } from './fixtures';

const NOBODY = 65_534;

/** Runs the work as another user, because root can read everything. */
async function asNobody(top: string, work: () => Promise<void>): Promise<void> {
  if (process.getuid?.() !== 0) return work();
  const names = await readdir(top, { recursive: true });
  for (const name of ['', ...names]) await chown(join(top, name), NOBODY, NOBODY);
  process.seteuid?.(NOBODY);
  try {
    await work();
  } finally {
    process.seteuid?.(0);
  }
}

describe('a cluster whose folder can’t be read', function () {
  if (process.platform === 'win32') return;

  it('is reported, hides no other cluster, and is never shown as empty', async () => {
    const { backupFolder, folder, remove } = await temporaryBackupFolder();
    const good = await writeBackup(backupFolder, undefined, { cluster: 'prod' });
    const hidden = await writeBackup(backupFolder, undefined, { cluster: 'test' });
    const closed = join(folder, 'test');
    await asNobody(dirname(folder), async () => {
      await chmod(closed, 0);
      assert.deepEqual(await backupFolder.list(), [good]);
      const [problem] = backupFolder.problems();
      assert.equal(problem?.path, closed);
      assert.match(problem.error.message, /permission was denied/);
      assert.notEqual(problem.error.next, '');
      await assert.rejects(backupFolder.list('test'), withCode('vault.notReadable'));
      await assert.rejects(backupFolder.get(hidden.manifest.id), withCode('vault.notReadable'));
    });
    await chmod(closed, 0o700);
    assert.equal((await backupFolder.list()).length, 2);
    assert.deepEqual(backupFolder.problems(), []);
    await remove();
  });
});
