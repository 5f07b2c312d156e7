import assert from 'node:assert/strict';
import * as fc from 'fast-check';
import {
  bucketOf,
  type Interval,
  nextBucket,
  parseInterval,
  startOfBucket,
} from '../../../../src/core/time/interval';
import { toWallTime } from '../../../../src/core/time/timeZone';
import { moments, ZONES } from '../retention/policies';

const interval = (text: string): Interval => {
  const parsed = parseInterval(text, 'backupFolder');
  assert.ok(parsed, text);
  return parsed;
};
const iso = (time: number) => new Date(time).toISOString().replace('.000Z', 'Z');
const start = (time: string, text: string, zone: string, after?: number) =>
  iso(startOfBucket(Date.parse(time), interval(text), zone, after));
const next = (time: string, text: string, zone: string, after?: number) =>
  iso(nextBucket(Date.parse(time), interval(text), zone, after));
const AT_HALF_PAST_TWO = 2.5 * 3_600_000;

describe('the calendar of a time zone', () => {
  it('has days of 23, 24 or 25 hours, from local midnight to local midnight', () => {
    assert.equal(start('2026-03-29T12:00:00Z', '1d', 'Europe/Berlin'), '2026-03-28T23:00:00Z');
    assert.equal(next('2026-03-29T12:00:00Z', '1d', 'Europe/Berlin'), '2026-03-29T22:00:00Z');
    assert.equal(start('2026-10-25T12:00:00Z', '1d', 'Europe/Berlin'), '2026-10-24T22:00:00Z');
    assert.equal(next('2026-10-25T12:00:00Z', '1d', 'Europe/Berlin'), '2026-10-25T23:00:00Z');
    assert.equal(start('2026-11-22T12:00:00Z', '1d', 'Asia/Kolkata'), '2026-11-21T18:30:00Z');
  });

  it('maps a skipped time to the clock change, and a repeated time to its first occurrence', () => {
    const berlin = (day: string) =>
      start(`${day}T12:00:00Z`, '1d', 'Europe/Berlin', AT_HALF_PAST_TWO);
    assert.equal(berlin('2026-03-29'), '2026-03-29T01:00:00Z');
    assert.equal(berlin('2026-10-25'), '2026-10-25T00:30:00Z');
  });

  it('handles days that begin at 01:00, are skipped, or begin twice', () => {
    // Asunción put its clocks forward at midnight.
    const asuncion = 'America/Asuncion';
    assert.equal(start('2023-10-01T12:00:00Z', '1d', asuncion), '2023-10-01T04:00:00Z');
    assert.equal(
      iso(toWallTime(Date.parse('2023-10-01T04:00:00Z'), asuncion)),
      '2023-10-01T01:00:00Z',
    );
    // Samoa had no 30 December 2011.
    assert.equal(next('2011-12-30T09:00:00Z', '1d', 'Pacific/Apia'), '2011-12-30T10:00:00Z');
    assert.equal(next('2011-12-30T10:00:00Z', '1d', 'Pacific/Apia'), '2011-12-31T10:00:00Z');
    // In St. John's, the clock went back from 00:01 to 23:01.
    const johns = 'America/St_Johns';
    const midnight = '2009-11-01T02:30:00Z';
    assert.equal(start('2009-11-01T02:45:00Z', '1d', johns), midnight);
    assert.equal(start('2009-11-01T12:00:00Z', '1d', johns), midnight);
    assert.equal(next('2009-11-01T02:29:00Z', '1d', johns), midnight);
    // Kwajalein crossed the date line at midnight and had 30 September 1969 nearly twice.
    const kwajalein = 'Pacific/Kwajalein';
    assert.equal(next('1969-09-30T12:00:00Z', '1d', kwajalein), '1969-10-01T12:00:00Z');
    const shown = toWallTime(Date.parse('1969-10-01T00:30:00Z'), kwajalein);
    assert.equal(iso(shown), '1969-09-30T23:59:59.999Z');
  });

  it('starts weeks on Monday and months and years on the first, counted from a fixed origin', () => {
    const zone = 'Europe/Berlin';
    assert.equal(start('2026-11-22T12:00:00Z', '1w', zone), '2026-11-15T23:00:00Z');
    assert.equal(next('2026-11-22T12:00:00Z', '2w', zone), '2026-11-29T23:00:00Z');
    assert.equal(next('2026-11-30T12:00:00Z', '2w', zone), '2026-12-13T23:00:00Z');
    assert.equal(next('2028-02-10T12:00:00Z', '1M', zone), '2028-02-29T23:00:00Z');
    assert.equal(start('2026-08-10T12:00:00Z', '3M', zone), '2026-06-30T22:00:00Z');
    assert.equal(next('2028-02-10T12:00:00Z', '1y', zone), '2028-12-31T23:00:00Z');
  });

  it('uses UTC for hours, minutes and seconds', () => {
    assert.equal(start('2026-11-22T12:40:00Z', '1h', 'Asia/Kolkata'), '2026-11-22T12:00:00Z');
    assert.equal(next('2026-11-22T12:40:30Z', '30s', 'Asia/Kolkata'), '2026-11-22T12:41:00Z');
  });

  it('has no gaps between intervals, and agrees with Intl about local time', async () => {
    const rhythms = fc
      .tuple(fc.integer({ min: 1, max: 5 }), fc.constantFrom('s', 'm', 'h', 'd', 'w', 'M', 'y'))
      .map(([number, unit]) => interval(`${number}${unit}`));
    const run = (time: number, rhythm: Interval, zone: string) => {
      const from = startOfBucket(time, rhythm, zone);
      const to = nextBucket(time, rhythm, zone);
      assert.ok(from <= time && time < to);
      assert.equal(bucketOf(from, rhythm, zone), bucketOf(time, rhythm, zone));
      assert.equal(bucketOf(to - 1, rhythm, zone), bucketOf(time, rhythm, zone));
      assert.ok(bucketOf(from - 1, rhythm, zone) < bucketOf(time, rhythm, zone));
      assert.ok(bucketOf(to, rhythm, zone) > bucketOf(time, rhythm, zone));
      const written = new Intl.DateTimeFormat('sv-SE', {
        timeZone: zone,
        dateStyle: 'short',
        timeStyle: 'medium',
      }).format(time);
      const shown = Date.parse(`${written.replace(' ', 'T')}Z`) + (time % 1000);
      // Never earlier, and later only where the clock was put back less than an hour ago.
      const wall = toWallTime(time, zone);
      assert.ok(wall === shown || (wall > shown && wall - shown <= 3_600_000), written);
    };
    await fc.assert(fc.property(moments, rhythms, fc.constantFrom(...ZONES), run), {
      numRuns: 500,
    });
  });

  it('refuses an unknown time zone', () => {
    assert.throws(() => bucketOf(0, interval('1d'), 'Europe/Nowhere'), RangeError);
  });
});
