import assert from 'node:assert/strict';
import type { PolicyBackup } from '../../../../src/core/backups/policyBackup';
import type { FolderRetention } from '../../../../src/core/config/policy';
import { decideRetention } from '../../../../src/core/retention/decide';
import { fieldsToKeep } from '../../../../src/core/retention/keepExisting';

const HOUR_MS = 3_600_000;
const NOW = new Date('2027-03-20T12:00:00Z');
const NIGHTLY = { schedules: [{ interval: '1d', count: 14 }] };

function madeHoursAgo(hours: number, scheduled = true): PolicyBackup {
  const intact = { pinned: false, check: 'ok', missing: false, bytes: 1, alike: '' } as const;
  return { ...intact, id: String(hours), created: NOW.getTime() - hours * HOUR_MS, scheduled };
}
const series = (count: number, hours: number) =>
  Array.from({ length: count }, (_, index) => madeHoursAgo(index * hours));

/** Returns the IDs of those backups that the widened policy has deleted after some nights. */
function deletedAfter(nights: number, policy: FolderRetention, backups: PolicyBackup[]): string[] {
  const widened = { ...policy, ...fieldsToKeep(policy, backups, NOW) };
  const later = Array.from({ length: nights }, (_, night) => madeHoursAgo(-24 * (night + 1)));
  const then = new Date(NOW.getTime() + nights * 24 * HOUR_MS);
  const { decisions } = decideRetention(widened, [...backups, ...later], then);
  return decisions.slice(0, backups.length).flatMap(({ id, keep }) => (keep ? [] : id));
}

describe('a policy for a cluster that has backups', () => {
  it('stays as it is if it keeps them', () => {
    assert.deepEqual(fieldsToKeep(NIGHTLY, [], NOW), {});
    assert.deepEqual(fieldsToKeep(NIGHTLY, [...series(7, 24), madeHoursAgo(9000, false)], NOW), {});
  });

  it('keeps all of them, whichever schedule has made them', () => {
    for (const hours of [0.5, 1, 7, 24, 24 * 7, 24 * 30])
      assert.deepEqual(deletedAfter(1, NIGHTLY, series(42, hours)), [], `every ${hours} hours`);
  });

  it('keeps nightly backups for as many nights again', () => {
    for (const nights of [5, 13, 17, 60])
      for (const policy of [NIGHTLY, { ...NIGHTLY, maxBackups: 6 }])
        assert.deepEqual(deletedAfter(nights, policy, series(nights, 24)), [], `${nights} nights`);
  });

  it('does not let a few nights push out monthly backups', () => {
    const monthly = [35, 65, 95].map((days) => madeHoursAgo(days * 24));
    assert.deepEqual(deletedAfter(30, NIGHTLY, monthly), []);
  });

  it('backs up more often only if the cluster did', () => {
    const intervals = (backups: PolicyBackup[]) =>
      fieldsToKeep(NIGHTLY, backups, NOW).schedules?.map(({ interval }) => interval);
    assert.deepEqual(intervals(series(42, 24)), ['1d', '1w']);
    assert.ok(intervals(series(24, 1))?.includes('1h'));
  });

  it('has no schedule if none keeps them', () => {
    assert.deepEqual(fieldsToKeep(NIGHTLY, series(9, 0.01), NOW), { schedules: [] });
  });

  it('lifts the limits that it would inherit', () => {
    const manual = [1, 2, 3, 900].map((hours) => madeHoursAgo(hours, false));
    for (const limit of [{ keepManual: '2w' }, { manualCount: 1 }, { maxBackups: 2 }])
      assert.deepEqual(deletedAfter(1, { ...NIGHTLY, ...limit }, manual), []);
  });
});
