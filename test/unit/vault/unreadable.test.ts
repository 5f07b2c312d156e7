import assert from 'node:assert/strict';
import { chmod, chown, readdir } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import process from 'node:process';
import { temporaryVault, withCode, writeBackup } from './fixtures';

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
    const { vault, folder, remove } = await temporaryVault();
    const good = await writeBackup(vault, undefined, { cluster: 'prod' });
    const hidden = await writeBackup(vault, undefined, { cluster: 'test' });
    const closed = join(folder, 'test');
    await asNobody(dirname(folder), async () => {
      await chmod(closed, 0);
      assert.deepEqual(await vault.list(), [good]);
      const [problem] = vault.problems();
      assert.equal(problem?.path, closed);
      assert.match(problem.error.message, /permission was denied/);
      assert.notEqual(problem.error.next, '');
      await assert.rejects(vault.list('test'), withCode('vault.notReadable'));
      await assert.rejects(vault.get(hidden.manifest.id), withCode('vault.notReadable'));
    });
    await chmod(closed, 0o700);
    assert.equal((await vault.list()).length, 2);
    assert.deepEqual(vault.problems(), []);
    await remove();
  });
});
