import assert from 'node:assert/strict';
import { mkdir, readdir, symlink, utimes, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { LocalBackupFolder } from '../../../src/backupFolder/backupFolder';
import { temporaryBackupFolder, withCode, writeBackup } from './fixtures';

const NOTE = '.schedule.json';
const served = (moment: string, at = moment) => ({
  moment: Date.parse(moment),
  at: Date.parse(at),
});

describe('the record of the last scheduled backup', () => {
  let backupFolder: LocalBackupFolder;
  let folder: string;
  let remove: () => Promise<void>;
  beforeEach(async () => {
    ({ backupFolder, folder, remove } = await temporaryBackupFolder());
    await mkdir(join(folder, 'prod'), { recursive: true });
  });
  afterEach(() => remove());

  it('is stored per cluster, and is not listed as a backup', async () => {
    assert.equal(await backupFolder.records.lastScheduled.read('prod'), undefined);
    await backupFolder.records.lastScheduled.write('prod', served('2026-11-22T11:00:00.000Z'));
    const last = served('2026-11-22T12:00:00.000Z', '2026-11-22T12:00:07.120Z');
    await backupFolder.records.lastScheduled.write('prod', last);
    assert.deepEqual(await backupFolder.records.lastScheduled.read('prod'), last);
    assert.equal(await backupFolder.records.lastScheduled.read('other'), undefined);
    assert.deepEqual(await readdir(join(folder, 'prod')), [NOTE]);
    assert.deepEqual(
      [await backupFolder.list(), await backupFolder.findUnmanagedFiles(), backupFolder.problems()],
      [[], [], []],
    );
  });

  it('is ignored if it is damaged, and is replaced by the next one', async () => {
    const path = join(folder, 'prod', NOTE);
    const next = served('2026-11-22T12:00:00.000Z');
    for (const text of ['', '{"moment":"2026-11-22T1', '{"moment":5,"at":6}', 'x'.repeat(5000)]) {
      await writeFile(path, text);
      assert.equal(await backupFolder.records.lastScheduled.read('prod'), undefined);
      await backupFolder.records.lastScheduled.write('prod', next);
      assert.deepEqual(await backupFolder.records.lastScheduled.read('prod'), next);
    }
  });

  it('is not read through a link, and is named in the error if it cannot be written', async () => {
    const path = join(folder, 'prod', NOTE);
    const elsewhere = join(folder, 'elsewhere.json');
    const at = '2026-11-22T12:00:00.000Z';
    await writeFile(elsewhere, JSON.stringify({ moment: at, at }));
    await symlink(elsewhere, path);
    assert.equal(await backupFolder.records.lastScheduled.read('prod'), undefined);
    await mkdir(join(folder, 'odd', NOTE), { recursive: true });
    const noting = backupFolder.records.lastScheduled.write('odd', served(at));
    await assert.rejects(noting, ({ message }: Error) => message.includes(NOTE));
    assert.deepEqual(await readdir(join(folder, 'odd')), [NOTE], 'nothing is left over');
    await assert.rejects(
      backupFolder.records.lastScheduled.write('..', served(at)),
      withCode('vault.badRequest'),
    );
  });

  it('has its abandoned temporary files cleaned up, but not recent ones', async () => {
    await writeBackup(backupFolder, Buffer.from('x'));
    const dead = `${NOTE}.aa.tmp`;
    const alive = `${NOTE}.bb.tmp`;
    for (const name of [dead, alive]) await writeFile(join(folder, 'prod', name), '{"mom');
    const long = new Date(Date.now() - 3_600_000);
    await utimes(join(folder, 'prod', dead), long, long);
    await backupFolder.cleanUp();
    const left = (await readdir(join(folder, 'prod'))).filter((name) => name.startsWith('.'));
    assert.deepEqual(left, [alive]);
  });
});
