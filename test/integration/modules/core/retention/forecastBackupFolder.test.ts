import assert from 'node:assert/strict';
import * as fc from 'fast-check';
import type { PolicyBackup } from '../../../../../src/core/backups/policyBackup';
import { decideRetention } from '../../../../../src/core/retention/decide';
import type { FolderRetention } from '../../../../../src/core/config/policy';
import {
  estimateBackupSize,
  type FolderForecastBackup,
  forecastBackupFolder,
  presentInBackupFolder,
  storageAt,
} from '../../../../../src/core/retention/forecastBackupFolder';
import { keepReasonsAt } from '../../../../../src/core/retention/forecast';
import { backupDueOf } from '../../../../../src/core/schedule/backupDue';
import type { ScheduleSettings } from '../../../../../src/core/schedule/scheduledTimes';
import { backups, moments, policies } from '../../../../unit/core/retention/policies';

const HOUR = 3_600_000;
const DAY = 24 * HOUR;
const NOW = new Date('2026-11-22T12:00:00Z');
const KEY = 'vault/cluster';

function backup(created: string, more: Partial<PolicyBackup> = {}): PolicyBackup {
  const rest = { scheduled: true, pinned: false, missing: false, bytes: 100, alike: '' };
  return { id: created, created: Date.parse(created), check: 'ok', ...rest, ...more };
}

/** Simulates the period: makes a backup whenever one is due, and prunes after each. */
function simulate(
  policy: FolderRetention & ScheduleSettings,
  existing: readonly PolicyBackup[],
  [from, until]: [number, number],
): Map<number, string[]> {
  const states = new Map<number, string[]>();
  let all = [...existing];
  const prune = (time: number) => {
    const { decisions } = decideRetention(policy, all, new Date(time));
    all = all.filter((_, at) => decisions[at]?.keep);
    states.set(time, all.map(({ id }) => id).sort());
  };
  // Like a running agent: a scheduled time gets only one backup, even if that backup was pruned.
  let served: number | undefined;
  const arrivals = existing.map(({ created }) => created).filter((time) => time > from);
  for (let time = from; time <= until;) {
    const due = backupDueOf(policy, KEY, all, new Date(time));
    if (due?.due === true && due.since.getTime() !== served) {
      const made = { scheduled: true, pinned: false, missing: false, bytes: 100, alike: '' };
      all.push({ id: `${due.schedule}@${time}`, created: time, check: 'ok', ...made });
    }
    served = due?.since.getTime();
    prune(time);
    const next = due?.next.getTime() ?? Infinity;
    time = Math.min(next, ...arrivals.filter((arrival) => arrival > time));
  }
  return states;
}

const idsAt = (all: readonly FolderForecastBackup[], time: number) =>
  presentInBackupFolder(all, new Date(time))
    .map(({ id }) => id)
    .sort();

describe('Retention: the forecast for a backup folder', () => {
  it('matches making each due backup and pruning after each', async () => {
    // All backups have the same size, because a forecast assumes that nothing blocks pruning.
    const given = backups.map((all): PolicyBackup[] =>
      all.map((one) => ({
        ...one,
        bytes: 100,
        alike: '',
        check: one.check === 'damaged' && one.scheduled ? ('damaged' as const) : ('ok' as const),
      })),
    );
    const lengths = { s: 1000, m: 60_000, h: HOUR, d: DAY, w: 7 * DAY, M: 31 * DAY, y: 366 * DAY };
    const run = (
      retention: FolderRetention,
      existing: PolicyBackup[],
      from: number,
      steps: number,
      rhythm: Pick<ScheduleSettings, 'at' | 'jitter'>,
    ) => {
      const policy = { ...retention, ...rhythm };
      const isNewestSound = existing
        .filter(({ created }) => created <= from)
        .sort((a, b) => a.created - b.created || (a.id < b.id ? -1 : 1))
        .at(-1);
      fc.pre(isNewestSound?.missing !== true && isNewestSound?.check !== 'damaged');
      const finest = Math.min(
        ...(policy.schedules ?? [{ interval: '1d' }]).map(
          ({ interval }) =>
            parseInt(interval) * lengths[interval.slice(-1) as keyof typeof lengths],
        ),
        400 * DAY,
      );
      const until = from + steps * finest;
      const { backups: all } = forecastBackupFolder(
        policy,
        existing,
        new Date(from),
        new Date(until),
        {
          key: KEY,
        },
      );
      // Leaves out future-dated damaged or missing backups. They would block pruning, which a forecast does not
      // predict.
      const sound = existing.filter((one) => one.created <= from || isIntact(one));
      const odd = existing.filter((one) => !sound.includes(one)).map(({ id }) => id);
      for (const [time, ids] of simulate(policy, sound, [from, until])) {
        assert.deepEqual(idsAt(all, time), [...ids, ...odd].sort(), new Date(time).toISOString());
        for (const one of presentInBackupFolder(all, new Date(time))) {
          assert.ok(keepReasonsAt(one, new Date(time)).length > 0, one.id);
        }
      }
      for (const { until: end, why } of all) assert.equal(end === undefined, why === undefined);
    };
    const rhythms = fc.record(
      {
        at: fc.constantFrom('00:00', '02:30', '23:59'),
        jitter: fc.constantFrom('1s', '10m', '2h'),
      },
      { requiredKeys: [] },
    );
    // The year's backup is pruned at once. When the pinned one's time comes, that year has already had its backup.
    const madeRoom = [
      backup('2026-11-01T00:00:00Z', { scheduled: false, pinned: true }),
      backup('2026-01-01T00:00:00.001Z', { scheduled: false }),
      backup('2026-01-01T00:00:00Z'),
    ];
    const once = { schedules: [{ interval: '1y', count: 1 }], maxBackups: 1 };
    await fc.assert(
      fc.property(policies, given, moments, fc.integer({ min: 0, max: 40 }), rhythms, run),
      { numRuns: 300, examples: [[once, madeRoom, Date.parse('2026-10-25'), 1, {}]] },
    );
    // Each case simulates its period, which takes long on a busy machine.
  }).timeout(60_000);

  it('keeps a backup dated in the future until its time, and then treats it like any other', () => {
    const ahead = backup('2026-11-24T03:00:00Z');
    const policy = { schedules: [{ interval: '1d', count: 1 }], at: '02:00' };
    const { backups: all } = forecastBackupFolder(
      policy,
      [ahead],
      NOW,
      new Date('2026-12-01T00:00:00Z'),
    );
    const one = all.find(({ id }) => id === ahead.id);
    assert.ok(one);
    assert.equal(one.until?.toISOString(), '2026-11-25T02:00:00.000Z');
    assert.deepEqual(keepReasonsAt(one, NOW).includes('future'), true);
    assert.deepEqual(keepReasonsAt(one, new Date('2026-11-24T04:00:00Z')), ['1d']);
    assert.deepEqual(idsAt(all, NOW.getTime()), ['1d@1795348800000', ahead.id].sort());
  });

  it('keeps pinned, damaged and missing backups, and gives the reason for each deletion', () => {
    const given = [
      backup('2026-11-01T00:00:00Z', { pinned: true }),
      backup('2026-11-02T00:00:00Z', { check: 'damaged' }),
      backup('2026-11-03T00:00:00Z', { missing: true }),
      backup('2026-11-04T00:00:00Z', { scheduled: false }),
      backup('2026-11-22T00:00:00Z'),
    ];
    const policy = { schedules: [{ interval: '1d', count: 2 }], maxBackups: 2 };
    const { backups: all } = forecastBackupFolder(
      policy,
      given,
      NOW,
      new Date('2026-11-30T00:00:00Z'),
    );
    const rows = all
      .slice(0, 5)
      .map(({ until, why, keptBy }) => [keptBy.join(), until?.toISOString().slice(0, 10), why]);
    assert.deepEqual(rows, [
      ['1d,pin', undefined, undefined],
      ['damaged', undefined, undefined],
      ['missing', undefined, undefined],
      ['manual', '2026-11-23', 'the policy keeps only 2 backups in total'],
      ['1d', '2026-11-24', 'the policy keeps only 2 daily backups'],
    ]);
  });

  it('estimates sizes from the newest ten scheduled backups, or else from all', () => {
    const sized = (bytes: number[], scheduled: boolean) =>
      bytes.map((size, at) =>
        backup(new Date(NOW.getTime() - at * DAY).toISOString(), { bytes: size, scheduled }),
      );
    assert.deepEqual(estimateBackupSize([]), { bytes: 0, of: 'none', count: 0 });
    assert.deepEqual(estimateBackupSize(sized([10, 20, 31], false)), {
      bytes: 20,
      of: 'all',
      count: 3,
    });
    const ten = Array.from({ length: 10 }, () => 50);
    const many = [...sized([...ten, 9999], true), ...sized([1], false)];
    assert.deepEqual(estimateBackupSize(many), { bytes: 50, of: 'scheduled', count: 10 });
    const damaged = backup('2026-11-22T11:00:00Z', { bytes: 1, check: 'damaged' });
    assert.equal(estimateBackupSize([...many, damaged]).bytes, 50);

    const policy = { schedules: [{ interval: '1d', count: 3 }] };
    const made = backup('2026-11-22T00:00:00Z', { bytes: 70 });
    const { backups: all } = forecastBackupFolder(
      policy,
      [made],
      NOW,
      new Date('2026-12-30T00:00:00Z'),
    );
    assert.equal(storageAt(all, NOW), 70);
    assert.equal(storageAt(all, new Date('2026-11-23T12:00:00Z')), 140);
    assert.equal(storageAt(all, new Date('2026-12-24T12:00:00Z')), 210);
  });

  it('covers a whole year of hourly backups', () => {
    const policy = {
      schedules: [
        { interval: '1h', count: 720 },
        { interval: '1d', count: 365 },
      ],
    };
    const zoned = { ...policy, timeZone: 'Europe/Berlin', maxBackups: 900 };
    const end = new Date(NOW.getTime() + 365 * DAY);
    const { backups: all } = forecastBackupFolder(zoned, [], NOW, end);
    assert.equal(all.length, 8761);
  });
});

function isIntact({ missing, check }: PolicyBackup): boolean {
  return !missing && check !== 'damaged';
}
