import assert from 'node:assert/strict';
import { rename, rm, symlink, utimes, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { LocalBackupFolder } from '../../../src/backupFolder/backupFolder';
import { temporaryBackupFolder, withCode, writeBackup } from './fixtures';
import { requireUnixFeature } from '../../support/platform';

describe('a cached backup in the backup folder', () => {
  let backupFolder: LocalBackupFolder;
  let folder: string;
  let remove: () => Promise<void>;
  beforeEach(async () => ({ backupFolder, folder, remove } = await temporaryBackupFolder()));
  afterEach(() => remove());

  it('matches the list, whatever happened in the meantime', async () => {
    const { path, manifest } = await writeBackup(backupFolder);
    const { id } = manifest;
    await writeBackup(backupFolder, Buffer.from('another'), { label: 'other' });
    const seen = async () => {
      const listed = (await backupFolder.list()).find((backup) => backup.manifest.id === id);
      assert.deepEqual(await backupFolder.get(id), listed);
      return listed;
    };
    assert.equal((await seen())?.state, 'present');
    await backupFolder.update(id, (before) => ({ ...before, pin: true }));
    assert.equal((await backupFolder.get(id))?.manifest.pin, true);
    await rename(path, `${path}.away`);
    assert.equal((await backupFolder.get(id))?.state, 'missing');
    // A deletion that was interrupted after the file was removed.
    await writeFile(`${path}.deleting`, '');
    await utimes(`${path}.deleting`, new Date(0), new Date(0));
    assert.equal(await backupFolder.get(id), undefined);
    await rename(`${path}.away`, path);
    assert.equal((await backupFolder.get(id))?.state, 'present');
    await rm(`${path}.deleting`);
    await backupFolder.remove(id);
    assert.equal(await backupFolder.get(id), undefined);
    await assert.rejects(backupFolder.remove(id), withCode('core.unknownBackup'));
  });

  it('is found again after its folder is moved back, but not through a link', async () => {
    requireUnixFeature('symbolic links');
    const { path, manifest } = await writeBackup(backupFolder);
    await backupFolder.list();
    await rename(join(folder, 'prod'), join(folder, '..', 'elsewhere'));
    await symlink(join(folder, '..', 'elsewhere'), join(folder, 'prod'));
    assert.equal(await backupFolder.get(manifest.id), undefined);
    await rm(join(folder, 'prod'));
    await rename(join(folder, '..', 'elsewhere'), join(folder, 'prod'));
    assert.equal((await backupFolder.get(manifest.id))?.path, path);
  });

  it('is deleted only if the caller’s condition holds for its current manifest', async () => {
    const { manifest } = await writeBackup(backupFolder);
    await backupFolder.list();
    await backupFolder.update(manifest.id, (before) => ({ ...before, pin: true }));
    await backupFolder.remove(manifest.id, undefined, ({ pin }) => pin !== true);
    assert.equal((await backupFolder.get(manifest.id))?.state, 'present');
    await backupFolder.remove(manifest.id, undefined, ({ pin }) => pin === true);
    assert.equal(await backupFolder.get(manifest.id), undefined);
  });
});
