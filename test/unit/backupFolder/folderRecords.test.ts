import assert from 'node:assert/strict';
import { mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { temporaryBackupFolder } from './fixtures';

describe('A damaged record of a backup folder', () => {
  let made: Awaited<ReturnType<typeof temporaryBackupFolder>>;
  beforeEach(async () => {
    made = await temporaryBackupFolder();
    await mkdir(join(made.folder, 'prod'), { recursive: true });
  });
  afterEach(() => made.remove());

  const damage = (file: string) => writeFile(join(made.folder, 'prod', file), '{"cut');

  for (const [record, file, counted] of [
    ['takeover', '.takeover.json', { awaitsRestore: true }],
    ['movedPlaces', '.moved.json', []],
    ['otherCluster', '.other-cluster.json', {}],
    ['undelivered', '.undelivered.json', []],
    ['runTimes', '.schedule.json.times', undefined],
  ] as const) {
    it(`counts as ${JSON.stringify(counted)} for ${record}`, async () => {
      await damage(file);
      assert.deepEqual(await made.backupFolder.records[record].read('prod'), counted);
    });
  }

  for (const [record, file] of [
    ['platformBackups', '.schedule.json.origins'],
    ['restores', '.schedule.json.restores'],
  ] as const) {
    it(`is an error for ${record}, because it may protect a backup`, async () => {
      await damage(file);
      await assert.rejects(made.backupFolder.records[record].read('prod'), /is damaged/);
    });
  }
});
