import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { readFile, rename, stat, symlink, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { ulid } from 'ulid';
import type { LocalBackupFolder } from '../../../src/backupFolder/backupFolder';
import { temporaryBackupFolder, withCode, writeBackup } from './fixtures';
import { requireUnixFeature, PRIVATE_FILE, PRIVATE_FOLDER } from '../../support/platform';
import { backupFileName } from '../../../src/backupFolder/names';

describe('the confinement of a backup folder', () => {
  let backupFolder: LocalBackupFolder;
  let folder: string;
  let remove: () => Promise<void>;
  beforeEach(async () => ({ backupFolder, folder, remove } = await temporaryBackupFolder()));
  afterEach(() => remove());

  it('lets only the owner read', async () => {
    const { path } = await writeBackup(backupFolder);
    for (const file of [path, `${path}.manifest.json`]) {
      assert.equal((await stat(file)).mode & 0o777, PRIVATE_FILE);
    }
    for (const one of [folder, join(folder, 'prod')]) {
      assert.equal((await stat(one)).mode & 0o777, PRIVATE_FOLDER);
    }
  });

  it('does not follow links out of the backup folder', async () => {
    requireUnixFeature('symbolic links');
    const outside = join(folder, '..', 'secret.snap');
    await writeFile(outside, 'secret');
    const backup = await writeBackup(backupFolder);
    await rename(backup.path, `${backup.path}.away`);
    await symlink(outside, backup.path);
    assert.equal((await backupFolder.list())[0]?.state, 'missing');
    await assert.rejects(backupFolder.read(backup), withCode('vault.outside'));
    await symlink(outside, join(folder, 'prod', 'dropped.snap'));
    assert.deepEqual(await backupFolder.findUnmanagedFiles(), []);
    await symlink(join(folder, 'prod'), join(folder, 'linked'));
    assert.equal((await backupFolder.list()).length, 1);
    await assert.rejects(
      writeBackup(backupFolder, Buffer.from('x'), { cluster: 'linked' }),
      withCode('vault.outside'),
    );
    const text = await readFile(`${backup.path}.manifest.json`);
    await rename(`${backup.path}.manifest.json`, join(folder, '..', 'm.json'));
    await symlink(join(folder, '..', 'm.json'), `${backup.path}.manifest.json`);
    assert.ok(text.length > 0);
    assert.deepEqual(await backupFolder.list(), []);
    assert.deepEqual(
      backupFolder.problems().map(({ error }) => error.code),
      ['vault.outside'],
    );
  });

  it('never reads outside the folder, whatever a manifest says', async () => {
    const backup = await writeBackup(backupFolder);
    for (const file of ['..', '.', '../x', '/etc/passwd', '..\\x', 'C:x', '.hidden', '']) {
      const bad = { ...backup, manifest: { ...backup.manifest, file } };
      await assert.rejects(backupFolder.read(bad), withCode('vault.outside'));
    }
    const bad = { ...backup, manifest: { ...backup.manifest, cluster: '..' } };
    await assert.rejects(backupFolder.read(bad), withCode('vault.outside'));
  });

  it('refuses invalid cluster names, IDs and file extensions', async () => {
    const name = { id: ulid(), cluster: 'prod', created: new Date(), ending: '.snap' };
    const bad = [
      { cluster: '../x' },
      { cluster: '' },
      { id: 'x' },
      { ending: '/../x' },
      { ending: 'snap' },
    ];
    for (const part of bad) {
      await assert.rejects(backupFolder.create({ ...name, ...part }), withCode('vault.badRequest'));
    }
    assert.equal(existsSync(folder), false);
  });

  it('uses only the safe characters of a label in a file name', () => {
    const name = { id: ulid(), cluster: 'prod', created: new Date(0), ending: '.snap' };
    const parts = {
      'before-upgrade_1.2': 'before-upgrade_1.2-',
      'before the change!': 'before-the-change-',
      '../../a/b\\c:*': 'a-b-c-',
      'café für 2': 'cafe-fur-2-',
      変更: '',
      ['x'.repeat(200)]: `${'x'.repeat(25)}-`,
    };
    for (const [label, part] of Object.entries(parts)) {
      assert.equal(
        backupFileName({ ...name, label }),
        `prod-19700101T000000Z-${part}${name.id.slice(-6).toLowerCase()}.snap`,
      );
    }
  });
});
