import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { isWindows } from '../../support/platform';
import { temporaryBackupFolder } from '../../unit/backupFolder/fixtures';

/** Under Wine each takes ten times as long. */
const ROUNDS = isWindows ? 10 : 30;

describe('two writers, a reader and a watcher on one backup folder', function () {
  this.timeout(180_000);

  it('lose nothing, and nothing fails', async () => {
    const { backupFolder, folder, remove } = await temporaryBackupFolder();
    const start = async (role: string) => {
      const script = join(__dirname, '..', '..', 'support', 'machines', 'backupFolderUser.js');
      const child = spawn(process.execPath, [script, folder, role, String(ROUNDS)]);
      let out = '';
      let err = '';
      child.stdout.on('data', (text) => (out += String(text)));
      child.stderr.on('data', (text) => (err += String(text)));
      const [code] = (await once(child, 'close')) as [number | null];
      assert.equal(code, 0, `${role}: ${err}`);
      return out.split(/\r?\n/).filter(Boolean);
    };
    try {
      const others = Promise.all([start('read'), start('watch')]);
      others.catch(() => undefined);
      const writers = Promise.all([start('write'), start('write')]);
      const kept = (
        await writers.finally(() => writeFileSync(join(folder, '..', 'done'), ''))
      ).flat();
      const [read, told] = (await others).flat().map(Number);
      assert.ok((read ?? 0) > 0 && (told ?? 0) > 0, `${read} read, ${told} changes told`);
      const backups = await backupFolder.list();
      assert.deepEqual(backupFolder.problems(), []);
      assert.deepEqual(backups.map(({ manifest }) => manifest.id).sort(), kept.sort());
      for (const { manifest, state } of backups) {
        assert.equal(state, 'present');
        assert.equal(manifest.pin, true);
        assert.equal(manifest.notes?.length, 1);
      }
    } finally {
      await remove();
    }
  });
});
