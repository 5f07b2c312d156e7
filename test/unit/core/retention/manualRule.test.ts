import assert from 'node:assert/strict';
import * as fc from 'fast-check';
import type { PolicyBackup } from '../../../../src/core/backups/policyBackup';
import { newestRestorable } from '../../../../src/core/backups/restorable';
import type { FolderRetention } from '../../../../src/core/config/policy';
import { policyStatusOf } from '../../../../src/core/policy/policyStatus';
import { decideRetention } from '../../../../src/core/retention/decide';
import { forecastBackupFolder } from '../../../../src/core/retention/forecastBackupFolder';
import { backups, moments, policies } from './policies';

const NOW = new Date('2026-05-20T12:00:00Z');
const DAY = 86_400_000;

function made(daysAgo: number, facts: Partial<PolicyBackup> = {}): PolicyBackup {
  const created = NOW.getTime() - daysAgo * DAY;
  return {
    id: String(daysAgo),
    created,
    scheduled: false,
    pinned: false,
    missing: false,
    check: 'ok',
    bytes: 1,
    alike: '',
    ...facts,
  };
}

/** Returns the ages of the deleted backups. */
function deleted(policy: FolderRetention, ...all: PolicyBackup[]): number[] {
  return decideRetention(policy, all, NOW).decisions.flatMap(({ id, keep }) =>
    keep ? [] : Number(id),
  );
}

describe('Retention: keepManual', () => {
  it('keeps by number or by age, in place of manualCount', () => {
    const all = [made(1), made(6), made(7), made(30)];
    assert.deepEqual(deleted({ keepManual: 3, manualCount: 1 }, ...all), [30]);
    assert.deepEqual(deleted({ keepManual: '1w' }, ...all), [7, 30]);
    assert.deepEqual(deleted({ keepManual: 'all', manualCount: 1 }, ...all), []);
  });

  it('keeps scheduled, imported and foreign backups, and those that a platform works on', () => {
    const others = [
      made(10, { scheduled: true }),
      made(11, { imported: true }),
      made(12, { foreign: true }),
      made(13, { busy: true }),
    ];
    assert.deepEqual(deleted({ keepManual: '1w' }, made(1), ...others, made(14)), [14]);
  });

  it('lets good backups push out a safety backup, but not the reverse', () => {
    const safety = { safety: true } as const;
    assert.deepEqual(
      deleted({ keepManual: 2 }, made(1, safety), made(2), made(3), made(4, safety)),
      [4],
    );
    assert.deepEqual(
      deleted({ keepManual: 2, maxBackups: 2 }, made(1), made(2, safety), made(3)),
      [2],
    );
  });

  it('keeps the newest backup of each environment', () => {
    const of = (alike: string) =>
      ({ hosted: true, part: true, singleObjects: true, alike }) as const;
    const all = [
      made(1, { hosted: true }),
      made(10, of('qa')),
      made(11, of('qa')),
      made(12, of('staging')),
    ];
    for (const keepManual of [1, '1w']) assert.deepEqual(deleted({ keepManual }, ...all), [11]);
  });

  it('says that the last restored backup outlasts its date', () => {
    const { decisions } = decideRetention(
      { keepManual: '1w' },
      [made(2, { restored: 1 }), made(1)],
      NOW,
    );
    assert.deepEqual(
      decisions.map(({ staysBecause }) => staysBecause),
      ['the last restored backup is always kept', undefined],
    );
  });

  it('is forecast, and expects no schedule to run', () => {
    const [policy, all] = [{ keepManual: '1w' }, [made(5), made(1)]];
    const inDays = (days: number) => new Date(NOW.getTime() + days * DAY);
    const forecast = forecastBackupFolder(policy, all, NOW, inDays(30)).backups;
    assert.deepEqual(
      forecast.map(({ until }) => until),
      [inDays(2), undefined],
    );
    assert.deepEqual(policyStatusOf(policy, '', all, inDays(30)).lines, []);
  });

  it('never deletes the newest good backup or a pinned one, and nothing more in a second prune', async () => {
    const limits = fc.constantFrom(1, 2, '1s', '1w', '1y');
    const property = fc.property(
      policies,
      limits,
      backups,
      moments,
      (base, keepManual, all, time) => {
        const [policy, now] = [{ ...base, keepManual }, new Date(time)];
        const { decisions } = decideRetention(policy, all, now);
        const kept = all.filter((_, at) => decisions[at]?.keep);
        const good = newestRestorable(all, { policy }, now);
        for (const backup of all)
          if (backup.pinned || backup === good) assert.ok(kept.includes(backup));
        assert.ok(decideRetention(policy, kept, now).decisions.every(({ keep }) => keep));
      },
    );
    await fc.assert(property, { numRuns: 500 });
  });
});
