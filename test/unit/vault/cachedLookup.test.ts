import assert from 'node:assert/strict';
import { rename, rm, symlink, utimes, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { FolderVault } from '../../../src/vault/folderVault';
import { temporaryVault, withCode, writeBackup } from './fixtures';
import { requireUnixFeature } from '../../support/platform';

describe('a cached backup in the backup folder', () => {
  let vault: FolderVault;
  let folder: string;
  let remove: () => Promise<void>;
  beforeEach(async () => ({ vault, folder, remove } = await temporaryVault()));
  afterEach(() => remove());

  it('matches the list, whatever happened in the meantime', async () => {
    const { path, manifest } = await writeBackup(vault);
    const { id } = manifest;
    await writeBackup(vault, Buffer.from('another'), { label: 'other' });
    const seen = async () => {
      const listed = (await vault.list()).find((backup) => backup.manifest.id === id);
      assert.deepEqual(await vault.get(id), listed);
      return listed;
    };
    assert.equal((await seen())?.state, 'present');
    await vault.update(id, (before) => ({ ...before, pin: true }));
    assert.equal((await vault.get(id))?.manifest.pin, true);
    await rename(path, `${path}.away`);
    assert.equal((await vault.get(id))?.state, 'missing');
    // A deletion that was interrupted after the file was removed.
    await writeFile(`${path}.deleting`, '');
    await utimes(`${path}.deleting`, new Date(0), new Date(0));
    assert.equal(await vault.get(id), undefined);
    await rename(`${path}.away`, path);
    assert.equal((await vault.get(id))?.state, 'present');
    await rm(`${path}.deleting`);
    await vault.remove(id);
    assert.equal(await vault.get(id), undefined);
    await assert.rejects(vault.remove(id), withCode('core.unknownBackup'));
  });

  it('is found again after its folder is moved back, but not through a link', async () => {
    requireUnixFeature('symbolic links');
    const { path, manifest } = await writeBackup(vault);
    await vault.list();
    await rename(join(folder, 'prod'), join(folder, '..', 'elsewhere'));
    await symlink(join(folder, '..', 'elsewhere'), join(folder, 'prod'));
    assert.equal(await vault.get(manifest.id), undefined);
    await rm(join(folder, 'prod'));
    await rename(join(folder, '..', 'elsewhere'), join(folder, 'prod'));
    assert.equal((await vault.get(manifest.id))?.path, path);
  });

  it('is deleted only if the caller’s condition holds for its current manifest', async () => {
    const { manifest } = await writeBackup(vault);
    await vault.list();
    await vault.update(manifest.id, (before) => ({ ...before, pin: true }));
    await vault.remove(manifest.id, undefined, ({ pin }) => pin !== true);
    assert.equal((await vault.get(manifest.id))?.state, 'present');
    await vault.remove(manifest.id, undefined, ({ pin }) => pin === true);
    assert.equal(await vault.get(manifest.id), undefined);
  });
});
