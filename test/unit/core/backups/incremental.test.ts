import assert from 'node:assert/strict';
import { toPolicyBackup } from '../../../../src/core/backups/policyBackup';
import { decideRetention } from '../../../../src/core/retention/decide';
import {
  estimateBackupSize,
  forecastBackupFolder,
  storageAt,
} from '../../../../src/core/retention/forecastBackupFolder';
import { nextToVerify, sharedReadingSince } from '../../../../src/core/schedule/verificationDue';
import { hoursAgo, made, NOW, sum } from './files';

function backup(hours: number, bytes: number, added: number, dataRead?: string) {
  const time = hoursAgo(hours);
  const counts = { files: 1, directories: 1, links: 0, special: 0, bytes };
  const contents = [{ id: 'v', repository: 'r', snapshot: sum(time), path: '/', time, ...counts }];
  return toPolicyBackup(
    made(hours, {
      origin: { kind: 'schedule' },
      incremental: { repositories: [], contents, added },
      verification: { at: time, by: 'test', result: 'ok', dataRead },
    }),
  );
}

describe('the policy of incremental backups', () => {
  const policy = { schedules: [{ interval: '1h', count: 1 }] };
  const first = backup(2, 1e6, 1e6);

  it('stops pruning if the data has shrunk, but not if little was added', () => {
    const stopFor = (bytes: number) =>
      decideRetention(policy, [backup(1, bytes, 900), first], NOW).stopped?.code;
    assert.deepEqual([stopFor(1e6), stopFor(1000)], [undefined, 'newestSmaller']);
  });

  it('leaves a loss to the inventory, if the backups have one', () => {
    const withInventory = { ...first, inventory: { stored: { v: { files: 1, bytes: 1e6 } } } };
    const backups = [backup(1, 1000, 900), withInventory];
    assert.equal(decideRetention(policy, backups, NOW).stopped, undefined);
  });

  it('counts shared data once, also after the first backup is deleted', () => {
    const backups = [backup(1, 1e6, 900), first];
    assert.equal(estimateBackupSize(backups).bytes, 1000);
    const later = new Date(hoursAgo(-48));
    const bytes = storageAt(forecastBackupFolder(policy, backups, NOW, later).backups, later);
    assert.ok(bytes > 1e6 && bytes < 1.01e6, String(bytes));
  });

  it('is due for verification by the age of its oldest reading', () => {
    const isDue = (dataRead?: string) =>
      nextToVerify({ every: '4d' }, [backup(1, 1, 1, dataRead)], NOW) !== undefined;
    assert.deepEqual([undefined, hoursAgo(80), hoursAgo(48)].map(isDue), [true, true, false]);
  });

  it('never counts one reading for two verifications of a backup by hand', () => {
    const since = (hours: number) =>
      new Date(sharedReadingSince(undefined, { at: hoursAgo(hours) }, NOW)).toISOString();
    assert.deepEqual([1, 100].map(since), [1, 6].map(hoursAgo));
  });
});
