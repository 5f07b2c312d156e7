import assert from 'node:assert/strict';
import { backupsOf } from '../../../../../src/core/backups/backup';
import type { BackupFile } from '../../../../../src/core/model/model';
import { planRemoval } from '../../../../../src/core/operations/prune/deleteBackup';
import {
  NOW,
  copied,
  damaged,
  hoursAgo,
  importedEncrypted,
  made,
  missing,
  reencrypted,
} from '../../backups/files';

function planOf(file: BackupFile, files: BackupFile[]) {
  const all = backupsOf(files);
  const chosen = all.filter(({ ids }) => ids.includes(file.manifest.id));
  return planRemoval(chosen, all, {}, NOW)[0];
}
const codesOf = (file: BackupFile, files: BackupFile[]) =>
  planOf(file, files)?.items.map(({ code }) => code);

describe('The plan of a manual deletion', () => {
  it('warns about the last restorable backup, not counting safety, partial, incomplete or damaged ones', () => {
    const others = [
      made(1, { origin: { kind: 'safety' } }),
      made(2, { scope: { parts: ['definitions'] } }),
      made(3, { incomplete: ['volume/data'] }),
      damaged(made(4)),
      missing(made(5)),
      importedEncrypted(6),
    ];
    const complete = made(7);
    const all = [...others, complete];
    assert.deepEqual(codesOf(complete, all), ['vault.lastWhole']);
    for (const other of others) assert.deepEqual(codesOf(other, all), []);
    assert.deepEqual(codesOf(complete, [...all, made(8)]), []);
  });

  it('warns about a pinned backup', () => {
    const pinned = made(9, { pin: true });
    assert.deepEqual(codesOf(pinned, [pinned, made(7)]), ['vault.pinned']);
  });

  it('warns about the backup that the cluster was last restored from', () => {
    const a = made(9, { restored: hoursAgo(2) });
    const b = made(8, { restored: hoursAgo(1) });
    assert.deepEqual(codesOf(a, [a, b, made(7)]), []);
    assert.deepEqual(codesOf(b, [a, b, made(7)]), ['vault.lastRestored']);
  });

  it('has all files in the backup folder, and says where copies are kept', () => {
    const file = made(1);
    const twin = reencrypted(file);
    const plan = planOf(twin, [file, twin, copied(file)]);
    assert.deepEqual([plan?.backup, plan?.twins], [file, [twin]]);
    assert.equal(plan?.items[0]?.code, 'vault.noneLeft');
    assert.equal(plan.items.at(-1)?.title, 'Its copies are kept at /usb');
  });
});
