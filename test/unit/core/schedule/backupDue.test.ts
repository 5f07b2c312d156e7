import assert from 'node:assert/strict';
import * as fc from 'fast-check';
import type { PolicyBackup } from '../../../../src/core/backups/policyBackup';
import { backupDueOf } from '../../../../src/core/schedule/backupDue';
import type { ScheduleSettings } from '../../../../src/core/schedule/scheduledTimes';

const made = (created: string, more: Partial<PolicyBackup> = {}): PolicyBackup => ({
  id: created,
  created: Date.parse(created),
  scheduled: true,
  pinned: false,
  check: 'ok',
  missing: false,
  bytes: 1,
  alike: '',
  ...more,
});
const rhythm = (interval: string, more: Partial<ScheduleSettings> = {}): ScheduleSettings => ({
  schedules: [{ interval, count: 3 }],
  ...more,
});
function due(of: ScheduleSettings, now: string, ...backups: PolicyBackup[]) {
  const found = backupDueOf(of, 'vault/cluster', backups, new Date(now));
  assert(found);
  return found;
}
/** Returns the next scheduled times after a time. */
function moments(of: ScheduleSettings, from: string, count: number, key = 'key'): string[] {
  const found: string[] = [];
  for (let now = new Date(from); found.length < count;) {
    now = backupDueOf(of, key, [], now)?.next ?? new Date(NaN);
    found.push(now.toISOString().slice(0, 16));
  }
  return found;
}

describe('a scheduled backup', () => {
  it('is never due without a schedule', () => {
    assert.equal(backupDueOf({}, 'key', [], new Date()), undefined);
    assert.equal(backupDueOf({ schedules: [] }, 'key', [], new Date()), undefined);
  });

  it('is due at the start of each interval of the shortest schedule', () => {
    const of: ScheduleSettings = {
      schedules: [
        { interval: '1d', count: 7 },
        { interval: '2h', count: 3 },
        { interval: '1M', count: 3 },
      ],
    };
    assert.equal(due(of, '2026-11-22T02:00:00Z').schedule, '2h');
    assert.deepEqual(moments(of, '2026-11-22T21:00:00Z', 3), [
      '2026-11-22T22:00',
      '2026-11-23T00:00',
      '2026-11-23T02:00',
    ]);
    assert.deepEqual(moments(rhythm('90m'), '1970-01-01T00:00:00Z', 2), [
      '1970-01-01T01:30',
      '1970-01-01T03:00',
    ]);
    assert.equal(
      due(rhythm('10s'), '2026-11-22T21:00:09.999Z').next.toISOString(),
      '2026-11-22T21:00:10.000Z',
    );
  });

  it('is due on Monday or on the first of the month or year, at the configured time', () => {
    assert.deepEqual(moments(rhythm('1w', { at: '02:30' }), '2026-11-22T00:00:00Z', 2), [
      '2026-11-23T02:30',
      '2026-11-30T02:30',
    ]);
    assert.deepEqual(moments(rhythm('1M', { at: '02:30' }), '2028-01-31T12:00:00Z', 3), [
      '2028-02-01T02:30',
      '2028-03-01T02:30',
      '2028-04-01T02:30',
    ]);
    assert.deepEqual(moments(rhythm('1y'), '2026-11-22T00:00:00Z', 2), [
      '2027-01-01T00:00',
      '2028-01-01T00:00',
    ]);
  });

  it('is due once after missed times, and not if one was started since', () => {
    const of = rhythm('1d', { at: '02:00' });
    const before = made('2026-11-18T02:00:00.000Z');
    assert.equal(due(of, '2026-11-19T01:59:59.999Z', before).due, false);
    const late = due(of, '2026-11-22T09:00:00Z', before);
    assert.equal(late.due, true);
    assert.equal(late.since.toISOString(), '2026-11-22T02:00:00.000Z');
    assert.equal(due(of, '2026-11-22T09:00:01Z', before, made('2026-11-22T09:00:00Z')).due, false);
    assert.equal(due(of, '2026-11-22T02:00:00Z', made('2026-11-22T02:00:00.000Z')).due, false);
  });

  it('is due despite a manual backup or one dated in the future', () => {
    const of = rhythm('1h');
    const now = '2026-11-22T09:30:00Z';
    assert.equal(due(of, now, made('2026-11-22T09:10:00Z', { scheduled: false })).due, true);
    assert.equal(due(of, now, made('2026-11-22T09:30:00.001Z')).due, true);
    assert.equal(due(of, now, made('2029-01-01T00:00:00Z')).missedSince, undefined);
  });

  it('counts as missed after a quarter of the interval, or an hour at most', () => {
    const daily = rhythm('1d', { at: '02:00' });
    const last = made('2026-11-18T15:00:00Z');
    assert.equal(due(daily, '2026-11-19T02:59:59Z', last).missedSince, undefined);
    for (const now of ['2026-11-19T03:00:00Z', '2026-11-22T03:00:00Z']) {
      assert.equal(due(daily, now, last).missedSince?.toISOString(), '2026-11-19T02:00:00.000Z');
    }
    const short = rhythm('20s');
    const begun = made('2026-11-22T09:00:01Z');
    assert.equal(due(short, '2026-11-22T09:00:24.999Z', begun).missedSince, undefined);
    assert.notEqual(due(short, '2026-11-22T09:00:25Z', begun).missedSince, undefined);
  });
});

describe('a scheduled backup in a time zone', () => {
  const berlin = (at: string, interval = '1d') =>
    rhythm(interval, { at, timeZone: 'Europe/Berlin' });

  it('is due at the same local time in winter and summer', () => {
    assert.deepEqual(moments(berlin('04:00'), '2026-03-27T12:00:00Z', 3), [
      '2026-03-28T03:00',
      '2026-03-29T02:00',
      '2026-03-30T02:00',
    ]);
    assert.deepEqual(moments(berlin('00:00', '1M'), '2026-02-15T00:00:00Z', 3), [
      '2026-02-28T23:00',
      '2026-03-31T22:00',
      '2026-04-30T22:00',
    ]);
  });

  it('is shifted if the clock skips its time, and is due the first time if it repeats', () => {
    assert.deepEqual(moments(berlin('02:30'), '2026-03-28T12:00:00Z', 2), [
      '2026-03-29T01:30',
      '2026-03-30T00:30',
    ]);
    assert.deepEqual(moments(berlin('02:30'), '2026-10-24T12:00:00Z', 2), [
      '2026-10-25T00:30',
      '2026-10-26T01:30',
    ]);
    // In Beirut the clock jumps from midnight to one o'clock.
    const beirut = rhythm('1d', { timeZone: 'Asia/Beirut' });
    assert.deepEqual(moments(beirut, '2026-03-28T12:00:00Z', 2), [
      '2026-03-28T22:00',
      '2026-03-29T21:00',
    ]);
  });

  it('follows UTC for intervals of hours or less', () => {
    const of = rhythm('1h', { timeZone: 'Asia/Kolkata', at: '02:30' });
    assert.deepEqual(moments(of, '2026-03-28T12:10:00Z', 1), ['2026-03-28T13:00']);
  });

  it('has its last due time before now and its next after now, in any zone', async () => {
    const zones = [
      'UTC',
      'Europe/Berlin',
      'America/New_York',
      'Asia/Kolkata',
      'Australia/Lord_Howe',
    ];
    await fc.assert(
      fc.property(
        fc.date({ min: new Date('1990-01-01'), max: new Date('2060-01-01'), noInvalidDate: true }),
        fc.constantFrom(...zones),
        fc.constantFrom('7s', '5m', '3h', '1d', '3d', '1w', '1M', '5M', '1y'),
        fc.constantFrom('00:00', '02:30', '23:59'),
        fc.constantFrom(undefined, '4s', '10m', '3h', '2d'),
        (now, timeZone, interval, at, jitter) => {
          const of = rhythm(interval, {
            timeZone,
            at,
            ...(jitter === undefined ? {} : { jitter }),
          });
          const { since, next } = backupDueOf(of, 'key', [], now) ?? assert.fail();
          assert(since <= now && now < next);
          // No scheduled time lies between the two, so both ends give the same result.
          assert.deepEqual(backupDueOf(of, 'key', [], since)?.next, next);
          assert.deepEqual(backupDueOf(of, 'key', [], new Date(next.getTime() - 1))?.since, since);
          assert.deepEqual(backupDueOf(of, 'key', [], next)?.since, next);
        },
      ),
      { numRuns: 500 },
    );
  });
});

describe('the jitter of a schedule', () => {
  const of = rhythm('1d', { at: '02:00', jitter: '30m' });

  it('is stable for a cluster and a time, differs for others, and is spread evenly', () => {
    const days = moments(of, '2026-01-01T12:00:00Z', 365);
    assert.deepEqual(moments(of, '2026-01-01T12:00:00Z', 365), days);
    const minutes = days.map((text) => Number(text.slice(14)));
    assert(days.every((text) => text.slice(11, 13) === '02'));
    for (const third of [0, 10, 20]) {
      const share = minutes.filter((minute) => minute >= third && minute < third + 10).length;
      assert(share > 85 && share < 160, `${share} of 365 from minute ${third}`);
    }
    const clusters = Array.from({ length: 50 }, (_, n) =>
      moments(of, '2026-01-01T12:00:00Z', 1, `${n}`),
    );
    assert(new Set(clusters.flat()).size > 15);
  });

  it('never leaves the interval', () => {
    const late = rhythm('1d', { at: '23:00', jitter: '12h' });
    const days = moments(late, '2026-01-01T12:00:00Z', 60);
    assert(
      days.every((text) => text.slice(11, 13) === '23'),
      days.join(' '),
    );
    assert.deepEqual(moments(rhythm('1s', { jitter: '1h' }), '2026-01-01T12:00:00Z', 1), [
      '2026-01-01T12:00',
    ]);
  });
});
