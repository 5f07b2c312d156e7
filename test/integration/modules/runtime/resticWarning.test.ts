import assert from 'node:assert/strict';
import type { PolicyBackup } from '../../../../src/core/backups/policyBackup';
import { resticWarning } from '../../../../src/runtime/newMachine/resticWarning';

describe('a recovery on a machine without restic', () => {
  const { PATH } = process.env;
  before(() => void (process.env['PATH'] = __dirname));
  after(() => void (process.env['PATH'] = PATH));

  it('says how to get restic only if the backup to restore may need it', async () => {
    const backups = [{ id: 'file' }, { id: 'shared', incremental: { size: 1 } }] as PolicyBackup[];
    const warningFor = (restorable?: string) =>
      resticWarning({ backups, restorable }, new AbortController().signal);
    assert.match((await warningFor('shared')) ?? '', /need restic.*Install restic/);
    assert.match((await warningFor()) ?? '', /Install restic/);
    assert.equal(await warningFor('file'), undefined);
  });
});
