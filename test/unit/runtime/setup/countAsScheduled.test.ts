import assert from 'node:assert/strict';
import { countAsScheduled } from '../../../../src/runtime/setup/countAsScheduled';
import { temporaryBackupFolder, writeBackup } from '../../backupFolder/fixtures';
import { cluster } from '../../cli/mocks';
import { coreContext } from '../../core/mocks';

describe('the first backup of a set-up', () => {
  async function isCountedAfter(origin: { kind: 'manual' | 'schedule' }): Promise<boolean> {
    const { backupFolder, folder, remove } = await temporaryBackupFolder();
    try {
      const { manifest } = await writeBackup(backupFolder, Buffer.from('x'));
      await backupFolder.update(manifest.id, (before) => ({ ...before, origin }));
      const policy = { schedules: [{ interval: '1d', count: 14 }] };
      const created = Date.parse(manifest.created) + 2 * 86_400_000;
      const config = cluster({ backupFolder: folder, policy });
      await countAsScheduled({ config, created }, coreContext());
      return (await backupFolder.records.lastScheduled.read('prod')) !== undefined;
    } finally {
      await remove();
    }
  }

  it('stands for the first backup of the schedule', async () => {
    assert.equal(await isCountedAfter({ kind: 'manual' }), true);
  });

  it('leaves an overdue backup to the schedule', async () => {
    assert.equal(await isCountedAfter({ kind: 'schedule' }), false);
  });
});
