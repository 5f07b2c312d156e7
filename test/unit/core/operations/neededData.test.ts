import assert from 'node:assert/strict';
import { findNeededData } from '../../../../src/core/operations/prune/neededData';
import type { BackupFolder } from '../../../../src/core/ports';
import { mockRecords } from '../../../support/mockRecords';

describe('The data that backups need', () => {
  const isKnown = async (version: number, bytes: number) => {
    const inventory = { stored: { place: { files: 1, bytes } } };
    const manifest = { id: 'one', file: 'one', version, inventory, origin: { kind: 'manual' } };
    const mockFolder = {
      waitingFiles: () => Promise.resolve([]),
      list: () => Promise.resolve([{ manifest }]),
      problems: () => [],
      records: mockRecords(),
    } as unknown as BackupFolder;
    return typeof (await findNeededData(mockFolder, 'prod')) !== 'string';
  };

  it('is known for a backup in one file, and for one of a cluster without volumes', async () => {
    for (const version of [1, 2, 5, 8, 10, 11, 12, 14])
      assert.ok(await isKnown(version, 10), `version ${version}`);
    for (const version of [6, 7, 9, 13]) assert.ok(await isKnown(version, 0), `version ${version}`);
  });

  it('is not known if a manifest of an incremental backup names no snapshots', async () => {
    for (const version of [3, 4]) assert.ok(!(await isKnown(version, 0)), `version ${version}`);
    for (const version of [6, 7, 9, 13])
      assert.ok(!(await isKnown(version, 10)), `version ${version}`);
  });
});
