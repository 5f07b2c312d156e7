import assert from 'node:assert/strict';
import { readFile, rename, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { type LocalBackupFolder, openBackupFolder } from '../../../src/backupFolder/backupFolder';
import type { BackupFile } from '../../../src/core/model/model';
import { clock, temporaryBackupFolder, writeBackup } from './fixtures';

describe('vanished backups', () => {
  let backupFolder: LocalBackupFolder;
  let folder: string;
  let remove: () => Promise<void>;
  beforeEach(async () => ({ backupFolder, folder, remove } = await temporaryBackupFolder()));
  afterEach(() => remove());

  const vanished = async (cluster = 'prod') =>
    (await backupFolder.records.knownIds.vanished(cluster, await backupFolder.list(cluster)))
      .map(({ id }) => id)
      .sort();
  const idsOf = (...files: BackupFile[]) => files.map(({ manifest }) => manifest.id).sort();
  const empty = (cluster = 'prod') => rm(join(folder, cluster), { recursive: true });

  it('are reported after the folder was emptied, also after a new backup, until they are acknowledged', async () => {
    const lost = idsOf(await writeBackup(backupFolder), await writeBackup(backupFolder));
    await empty();
    await writeBackup(backupFolder);
    assert.deepEqual(await vanished(), lost);
    await backupFolder.records.knownIds.acknowledge('prod', lost);
    assert.deepEqual(await vanished(), []);
    assert.deepEqual(
      (await backupFolder.records.knownIds.acknowledged('prod')).map(({ id }) => id).sort(),
      lost,
    );
  });

  it('are no longer reported when their files are back', async () => {
    const { path } = await writeBackup(backupFolder);
    const paths = [path, `${path}.manifest.json`];
    const contents = await Promise.all(paths.map((one) => readFile(one)));
    await Promise.all(paths.map((one) => rm(one)));
    assert.equal((await vanished()).length, 1);
    await Promise.all(paths.map((one, at) => writeFile(one, contents[at] ?? '')));
    assert.deepEqual(await vanished(), []);
  });

  it('do not include a backup that is being deleted, at any step', async () => {
    const { manifest } = await writeBackup(backupFolder);
    const seen: string[][] = [];
    const onStep = async () => void seen.push(await vanished());
    await openBackupFolder({ folder, clock, onStep }).remove(manifest.id);
    assert.ok(seen.length > 2);
    assert.deepEqual([...seen.flat(), ...(await vanished())], []);
  });

  it('do not include a backup that was made after the listing, or whose manifest is lost', async () => {
    const listed = await backupFolder.list('prod');
    const { path } = await writeBackup(backupFolder);
    assert.deepEqual(await backupFolder.records.knownIds.vanished('prod', listed), []);
    await rm(`${path}.manifest.json`);
    assert.deepEqual(await vanished(), []);
  });

  it('include backups of an earlier version, from the first new backup on', async () => {
    const earlier = await writeBackup(backupFolder);
    await rm(join(folder, '.ids'), { recursive: true });
    const later = await writeBackup(backupFolder);
    await empty();
    assert.deepEqual(await vanished(), idsOf(earlier, later));
  });

  it('follow a cluster that was renamed', async () => {
    const before = await writeBackup(backupFolder);
    await rename(join(folder, 'prod'), join(folder, 'shop'));
    assert.deepEqual(await vanished(), []);
    const after = await writeBackup(backupFolder, undefined, { cluster: 'shop' });
    await empty('shop');
    assert.deepEqual([await vanished(), await vanished('shop')], [[], idsOf(before, after)]);
  });
});
