import assert from 'node:assert/strict';
import { appendFile, readFile, truncate, writeFile } from 'node:fs/promises';
import { toPolicyBackup } from '../../../src/core/backups/policyBackup';
import type { LocalBackupFolder } from '../../../src/backupFolder/backupFolder';
import { temporaryBackupFolder, writeBackup } from './fixtures';

describe('a backup whose file size differs from its manifest', () => {
  let backupFolder: LocalBackupFolder;
  let remove: () => Promise<void>;
  beforeEach(async () => ({ backupFolder, remove } = await temporaryBackupFolder()));
  afterEach(() => remove());

  const good = { at: '2026-12-01T00:00:00.000Z', by: '1.0.0', result: 'ok' } as const;

  for (const [what, change] of [
    ['emptied', (path: string) => truncate(path)],
    ['cut', (path: string) => truncate(path, 3)],
    ['longer', (path: string) => appendFile(path, 'more')],
  ] as const) {
    it(`is shown as damaged without being read, despite an earlier verification: ${what}`, async () => {
      const { path, manifest } = await writeBackup(backupFolder);
      const { id, bytes } = manifest;
      await backupFolder.update(id, (before) => ({ ...before, verification: good }));
      await change(path);
      const [listed] = await backupFolder.list('prod');
      assert.ok(listed);
      assert.equal(listed.state, 'present');
      assert.equal(listed.manifest.bytes, bytes);
      const { verification } = listed.manifest;
      assert.equal(verification?.result, 'damaged');
      assert.equal(verification.code, 'verify.storedSize');
      assert.match(verification.message ?? '', /bytes, but should have 7\.$/);
      assert.deepEqual(await backupFolder.get(id), listed);
      assert.equal(toPolicyBackup(listed).check, 'damaged');
    });
  }

  it('is intact again once the file is back, even if its manifest was changed meanwhile', async () => {
    const { path, manifest } = await writeBackup(backupFolder);
    await backupFolder.update(manifest.id, (before) => ({ ...before, verification: good }));
    const whole = await readFile(path);
    await truncate(path, 1);
    await backupFolder.list();
    await backupFolder.update(manifest.id, (before) => ({ ...before, pin: true }));
    await writeFile(path, whole);
    assert.deepEqual((await backupFolder.get(manifest.id))?.manifest.verification, good);
  });

  it('is not deleted by a caller that deletes only intact backups', async () => {
    const { path, manifest } = await writeBackup(backupFolder);
    await backupFolder.list();
    await truncate(path, 1);
    const isSound = ({ verification }: typeof manifest) => verification?.result !== 'damaged';
    await backupFolder.remove(manifest.id, undefined, isSound);
    assert.ok(await backupFolder.get(manifest.id));
  });
});
