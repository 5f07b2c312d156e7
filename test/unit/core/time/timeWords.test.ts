import assert from 'node:assert/strict';
import * as fc from 'fast-check';
import { parsePastTime } from '../../../../src/core/time/pastTime';
import { wallTimeText } from '../../../../src/core/time/zonedTime';
import { fullTimeText, timeText } from '../../../../src/text/localTime';

const MINUTE = 60_000;
const HOUR = 60 * MINUTE;
const DAY = 24 * HOUR;
const BERLIN = 'Europe/Berlin';
/** A Sunday, 13:00 in Berlin. */
const NOW = Date.parse('2026-12-20T12:00:00Z');

function read(text: string, zone = BERLIN, now = NOW) {
  const parsed = parsePastTime(text, zone, new Date(now));
  assert.ok('time' in parsed, text);
  return parsed;
}

function problemOf(text: string, now = NOW): string {
  const parsed = parsePastTime(text, BERLIN, new Date(now));
  return 'problem' in parsed ? `${parsed.problem.message} ${parsed.problem.next}` : 'accepted';
}

describe('A time in words', () => {
  it('is the most recent time that fits', () => {
    for (const [text, wall] of Object.entries({
      now: '2026-12-20 13:00:00',
      ' Yesterday   14:00 ': '2026-12-19 14:00:00',
      'yesterday at 2pm': '2026-12-19 14:00:00',
      'yesterday noon': '2026-12-19 12:00:00',
      yesterday: '2026-12-19 23:59:59',
      today: '2026-12-20 13:00:00',
      '1 hour ago': '2026-12-20 12:00:00',
      '1.5 hours ago': '2026-12-20 11:30:00',
      '2 days ago': '2026-12-18 13:00:00',
      '2 days ago 09:15': '2026-12-18 09:15:00',
      '6 months ago': '2026-06-20 13:00:00',
      '2h': '2026-12-20 11:00:00',
      '7d': '2026-12-13 13:00:00',
      '2026-12-19 14:00:00 (Asia/Tokyo)': '2026-12-19 06:00:00',
      '2026-12-19 14:00:00 (UTC)': '2026-12-19 15:00:00',
      'yesterday 14:00 America/New_York': '2026-12-19 20:00:00',
      '20261219T140005Z': '2026-12-19 15:00:05',
      '04:50': '2026-12-20 04:50:00',
      '13:01': '2026-12-19 13:01:00',
      '11:30 UTC': '2026-12-20 12:30:00',
      '01:00 +14:00': '2026-12-20 12:00:00',
      'last friday': '2026-12-18 23:59:59',
      'last sunday': '2026-12-13 23:59:59',
      monday: '2026-12-14 23:59:59',
      'sunday 14:00': '2026-12-13 14:00:00',
      '19 Dec 14:00': '2026-12-19 14:00:00',
      '3 Jan': '2026-01-03 23:59:59',
      '3 May 2025 10:00:05 UTC+5:30': '2025-05-03 06:30:05',
      '15.12.2026': '2026-12-15 23:59:59',
    })) {
      assert.equal(wallTimeText(read(text).time, BERLIN), wall, text);
    }
    const january = Date.parse('2027-01-02T12:00Z');
    assert.equal(read('31 Dec 14:00', 'UTC', january).time, Date.parse('2026-12-31T14:00Z'));
  });

  it('has the start of a day too', () => {
    assert.equal(wallTimeText(read('yesterday').start, BERLIN), '2026-12-19 00:00:00');
  });

  it('is refused unless all of it is understood, and exact', () => {
    for (const text of [
      ...['banana 14:00', '14:00 banana', '2 hours ago 14:00', '10:00-11:00', '25:00', '30 Feb'],
      ...['a few hours ago', 'last night', 'yesterday evening', 'last week', 'friday last week'],
      ...['may', 'may 2026', 'at 5', '19 Dec 14', 'friday 19 Dec', '10:00 IST', '2026/13/05'],
      ...['2 hours', '99999999999 days ago', '99999999999999 hours ago', '9000 years ago'],
    ]) {
      assert.match(problemOf(text), /not a valid time\. Write it like/, text);
    }
    assert.match(problemOf('1 month ago', Date.parse('2026-03-31T12:00Z')), /not a valid time/);
  });

  it('is refused if the day could be the month', () => {
    for (const text of ['03/04/2026', '3.4.2026 14:00', '3/4', '03-04-2026'])
      assert.match(problemOf(text), /either order\. Write the date like/, text);
  });

  it('is refused in the future', () => {
    for (const text of ['tomorrow', 'today 13:01', '20 Dec 13:01', '24 Dec', 'next monday'])
      assert.match(problemOf(text), /is in the future/, text);
  });

  it('has a warning if the clocks skipped or repeated it', () => {
    const warningAt = (now: string) => read('yesterday 02:30', BERLIN, Date.parse(now)).warning;
    assert.match(warningAt('2026-03-30T12:00Z') ?? '', /skipped 2026-03-29T02:30/);
    assert.match(warningAt('2026-10-26T12:00Z') ?? '', /2026-10-25T02:30 twice/);
  });
});

describe('A time in words, around clock changes and on a machine in any zone', () => {
  const machineZone = process.env['TZ'];
  afterEach(() => {
    if (machineZone === undefined) delete process.env['TZ'];
    else process.env['TZ'] = machineZone;
  });

  const zones = fc.constantFrom(
    ...['UTC', BERLIN, 'America/New_York', 'America/Santiago', 'Australia/Lord_Howe'],
    ...['Asia/Kathmandu', 'Pacific/Kiritimati'],
  );
  const days = ['03-08', '03-29', '04-05', '09-06', '10-04', '10-25', '11-01', '12-31'];
  const nows = fc
    .tuple(fc.constantFrom(...days), fc.integer({ min: -12 * 60, max: 48 * 60 }))
    .map(([day, minutes]) => Date.parse(`2026-${day}`) + minutes * MINUTE);
  const clocks = fc
    .integer({ min: 0, max: 24 * 60 - 1 })
    .map((minutes) => new Date(minutes * MINUTE).toISOString().slice(11, 16));

  async function check<T>(
    values: fc.Arbitrary<T>,
    test: (value: T, zone: string, now: number) => void,
  ) {
    const property = fc.property(values, zones, zones, nows, (value, machine, zone, now) => {
      process.env['TZ'] = machine;
      test(value, zone, now);
    });
    await fc.assert(property, { numRuns: 300 });
  }

  const dateOf = (time: number, zone: string, daysBefore: number) =>
    new Date(Date.parse(wallTimeText(time, zone).slice(0, 10)) - daysBefore * DAY)
      .toISOString()
      .slice(0, 10);

  it('counts the hours that have passed', async () => {
    await check(fc.integer({ min: 1, max: 72 }), (hours, zone, now) => {
      assert.equal(read(`${hours} hours ago`, zone, now).time, now - hours * HOUR);
    });
  });

  it("can be a time that the machine's clock skips", () => {
    process.env['TZ'] = BERLIN;
    const now = Date.parse('2026-03-29T04:30Z');
    assert.equal(read('2 hours ago', 'UTC', now).time, now - 2 * HOUR);
  });

  it('means the same as the date of yesterday', async () => {
    await check(fc.option(clocks, { nil: '' }), (clock, zone, now) => {
      const dated = read(`${dateOf(now, zone, 1)} ${clock}`, zone, now);
      assert.deepEqual(read(`yesterday ${clock}`, zone, now), dated);
    });
  });

  it('is today if that time has passed, and else yesterday', async () => {
    await check(clocks, (clock, zone, now) => {
      const today = parsePastTime(`${dateOf(now, zone, 0)} ${clock}`, zone, new Date(now));
      const dated = 'time' in today ? today : read(`${dateOf(now, zone, 1)} ${clock}`, zone, now);
      assert.deepEqual(read(clock, zone, now), dated);
    });
  });

  it('is the time that the editor has printed', async () => {
    await check(fc.integer({ min: 0, max: 3 * 24 * 60 }), (minutes, zone, now) => {
      const time = now - minutes * MINUTE;
      assert.equal(read(fullTimeText(time), zone, now).time, time);
      const short = read(timeText(time, new Date(now)), process.env['TZ'], now);
      assert.ok(short.time === time || short.warning?.includes('twice'));
    });
  });
});
