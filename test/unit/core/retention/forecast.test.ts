import assert from 'node:assert/strict';
import * as fc from 'fast-check';
import {
  forecastBackups,
  keepReasonsAt,
  backupsPresentAt,
} from '../../../../src/core/retention/forecast';
import { slowForecast } from './slowForecast';
import type { ExistingBackup, RetentionPolicy } from '../../../../src/core/ports';

const FROM = new Date('2026-11-22T02:00:00Z');
const YEAR = new Date('2027-11-22T02:00:00Z');
const at = (text: string) => new Date(`${text}T12:00:00Z`);
const policyOf = (...schedules: string[]): RetentionPolicy => ({
  schedules: schedules.map((text) => {
    const [interval = '', count] = text.split('=');
    return { interval, count: Number(count) };
  }),
});
const madeOn = (backups: readonly { made: Date }[]) =>
  backups.map(({ made }) => made.toISOString().slice(0, 10));
const automated = (id: string, created: string, expires?: string): ExistingBackup => ({
  id,
  created,
  automated: true,
  ...(expires === undefined ? {} : { expires }),
});
const byHand = (id: string, created: string): ExistingBackup => ({ id, created, automated: false });

describe('the forecast of backups', () => {
  it('keeps the newest seven of a daily schedule', () => {
    const all = forecastBackups(policyOf('1d=7'), [], FROM, YEAR);
    assert.equal(all.length, 366);
    assert.deepEqual(madeOn(backupsPresentAt(all, at('2027-03-03'))), [
      '2027-02-25',
      '2027-02-26',
      '2027-02-27',
      '2027-02-28',
      '2027-03-01',
      '2027-03-02',
      '2027-03-03',
    ]);
    assert.equal(all[0]?.why, 'the policy keeps only 7 daily backups');
    assert.deepEqual(all[0].keptBy, ['1d']);
    assert.equal(all.at(-1)?.until, undefined);
    assert.equal(all.at(-1)?.why, undefined);
  });

  it('keeps the last backup of each week and month with several schedules', () => {
    const all = forecastBackups(policyOf('1d=3', '1w=2', '1M=3'), [], FROM, YEAR);
    const there = backupsPresentAt(all, at('2027-03-03'));
    assert.deepEqual(madeOn(there), [
      '2027-01-31',
      '2027-02-28',
      '2027-03-01',
      '2027-03-02',
      '2027-03-03',
    ]);
    const [january, february, , , newest] = there;
    const then = at('2027-03-03');
    assert.deepEqual(january && keepReasonsAt(january, then), ['1M']);
    assert.deepEqual(february?.keptBy, ['1d', '1w', '1M'], 'the last of its day, week and month');
    assert.deepEqual(keepReasonsAt(february, then), ['1w', '1M']);
    assert.deepEqual(keepReasonsAt(february, at('2027-03-20')), ['1M']);
    // The newest backup is the week's and the month's only until the next one.
    assert.deepEqual(newest && keepReasonsAt(newest, then), ['1d', '1w', '1M']);
    assert.deepEqual(newest?.keptBy, ['1d']);
  });

  it('counts existing backups, and deletes at once those that no rule keeps', () => {
    const existing = ['18', '19', '20', '21'].map((day) =>
      automated(day, `2026-11-${day}T03:00:00Z`),
    );
    const all = forecastBackups(policyOf('1d=2'), existing, FROM, YEAR);
    const ends = all.slice(0, 4).map(({ until }) => until?.toISOString());
    assert.deepEqual(ends, [
      FROM.toISOString(),
      FROM.toISOString(),
      '2026-11-22T03:00:00.000Z',
      '2026-11-23T03:00:00.000Z',
    ]);
    assert.deepEqual(
      backupsPresentAt(all, FROM).map(({ id }) => id),
      ['20', '21'],
    );
    assert.equal(
      all[4]?.made.toISOString(),
      '2026-11-22T03:00:00.000Z',
      'in the rhythm of the newest',
    );
  });

  it('keeps the newest manual backups, all without a limit, and none with a limit of 0', () => {
    const existing = ['10', '11', '12'].map((day) => byHand(day, `2026-11-${day}T03:00:00Z`));
    const there = (manualCount?: number) => {
      const policy = { ...policyOf('1d=1'), ...(manualCount === undefined ? {} : { manualCount }) };
      return backupsPresentAt(forecastBackups(policy, existing, FROM, YEAR), at('2027-01-01'))
        .filter(({ existing: old }) => old)
        .map(({ id }) => id);
    };
    assert.deepEqual(there(2), ['11', '12']);
    assert.deepEqual(there(), ['10', '11', '12']);
    assert.deepEqual(there(0), []);
  });

  it('deletes the oldest backup first above the total limit, even a manual one', () => {
    const policy = { ...policyOf('1d=3'), maxBackups: 4 };
    const all = forecastBackups(
      policy,
      [byHand('old', '2026-11-01T00:00:00Z'), byHand('new', '2026-11-20T00:00:00Z')],
      FROM,
      YEAR,
    );
    const old = all.find(({ id }) => id === 'old');
    assert.equal(
      old?.until?.toISOString(),
      '2026-11-24T02:00:00.000Z',
      'the third daily one is the fifth in all',
    );
    assert.match(old.why ?? '', /the policy keeps only 4 backups in total/);
    assert.equal(all.find(({ id }) => id === 'new')?.until, undefined);
  });

  it('does not extend an expiry date that was set when the backup was made', () => {
    const existing = [automated('a', '2026-11-21T03:00:00Z', '2026-11-22T09:00:00Z')];
    const [a] = forecastBackups(policyOf('1d=30'), existing, FROM, YEAR);
    assert.equal(a?.until?.toISOString(), '2026-11-22T09:00:00.000Z');
    assert.match(a.why ?? '', /expiry date/);
  });

  it('makes no backups without a schedule, and keeps no automated ones', () => {
    const [a, ...others] = forecastBackups(
      { schedules: [] },
      [automated('a', '2026-11-21T03:00:00Z')],
      FROM,
      YEAR,
    );
    assert.deepEqual(others, []);
    assert.equal(a?.until?.getTime(), FROM.getTime());
    assert.equal(a.why, 'no schedule keeps it');
  });

  it('ignores an invalid schedule, and uses the others', () => {
    const all = forecastBackups(policyOf('1m=3', '1d=0', '1d=1.5', '1w=2'), [], FROM, YEAR);
    assert.equal(all.length, 53);
    assert.deepEqual(all[0]?.keptBy, ['1w']);
  });

  it('keeps a monthly schedule on the last day of the month, also in leap years', () => {
    const from = new Date('2027-12-31T05:00:00Z');
    const all = forecastBackups(policyOf('1M=99'), [], from, new Date('2028-05-01T00:00:00Z'));
    assert.deepEqual(madeOn(all), [
      '2027-12-31',
      '2028-01-31',
      '2028-02-29',
      '2028-03-31',
      '2028-04-30',
    ]);
  });

  it('matches a simple reference model', async () => {
    const time = fc.integer({ min: Date.parse('2026-01-01'), max: Date.parse('2026-12-31') });
    const schedule = fc.record({
      interval: fc
        .tuple(fc.integer({ min: 1, max: 9 }), fc.constantFrom('h', 'd', 'w', 'M', 'y'))
        .map(([number, unit]) => `${number}${unit}`),
      count: fc.integer({ min: 1, max: 5 }),
    });
    const policy = fc.record(
      {
        schedules: fc.uniqueArray(schedule, { maxLength: 4, selector: ({ interval }) => interval }),
        manualCount: fc.integer({ min: 0, max: 4 }),
        maxBackups: fc.integer({ min: 1, max: 8 }),
      },
      { requiredKeys: ['schedules'] },
    );
    const backups = fc.uniqueArray(
      fc.record({
        made: time,
        automated: fc.boolean(),
        lives: fc.option(fc.integer({ min: 1, max: 1e10 })),
      }),
      { maxLength: 12, selector: ({ made }) => made },
    );
    await fc.assert(
      fc.property(
        policy,
        backups,
        time,
        fc.integer({ min: 0, max: 400 }),
        (given, made, from, hours) => {
          const existing = made.map((b, index) => ({
            id: String(index),
            created: new Date(b.made).toISOString(),
            automated: b.automated,
            ...(b.lives === null ? {} : { expires: new Date(b.made + b.lives).toISOString() }),
          }));
          const rhythm = given.schedules.some(({ interval }) => interval.endsWith('h')) ? 1 : 24;
          const until = from + hours * rhythm * 3_600_000;
          const fast = forecastBackups(given, existing, new Date(from), new Date(until));
          const slow = slowForecast(given, existing, from, until);
          assert.deepEqual(
            fast.map((b) => [b.id, b.made.toISOString(), b.until?.toISOString()]),
            slow.map((b) => [b.id, iso(b.made), b.gone === undefined ? undefined : iso(b.gone)]),
          );
        },
      ),
      { numRuns: 150 },
    );
    // The reference model is slow, especially on a busy machine.
  }).timeout(60_000);

  it('keeps the newest backup, respects the limit, and keeps no fewer with a higher count', async () => {
    const count = fc.integer({ min: 1, max: 30 });
    await fc.assert(
      fc.property(
        count,
        count,
        count,
        fc.integer({ min: 0, max: 364 }),
        (daily, weekly, max, day) => {
          const date = new Date(FROM.getTime() + day * 86_400_000);
          const there = (d: number, cap: number) =>
            backupsPresentAt(
              forecastBackups(
                { ...policyOf(`1d=${d}`, `1w=${weekly}`), maxBackups: cap },
                [],
                FROM,
                YEAR,
              ),
              date,
            );
          const some = there(daily, max);
          assert.ok(some.length <= max);
          assert.equal(some.at(-1)?.made.getTime(), date.getTime());
          const ids = new Set(there(daily + 1, max + 1).map(({ id }) => id));
          assert.ok(some.every(({ id }) => ids.has(id)));
        },
      ),
      { numRuns: 50 },
    );
  });

  it('covers a whole year of hourly backups', () => {
    const policy = { ...policyOf('1h=720', '1d=365', '1M=12'), maxBackups: 500 };
    const all = forecastBackups(policy, [], FROM, YEAR);
    assert.equal(all.length, 8761);
  });
});

const iso = (time: number) => new Date(time).toISOString();
