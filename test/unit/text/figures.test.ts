import assert from 'node:assert/strict';
import { ageText, bytesText, counted, listText, spanText } from '../../../src/text/figures';

describe('Figures for users', () => {
  it('show bytes with three digits, and switch to the next unit before 1000', () => {
    const said = [0, 999, 1000, 36_434, 999_499, 999_500, 112_000_000, 1.5e12, 2e18].map(bytesText);
    assert.deepEqual(said, [
      '0 B',
      '999 B',
      '1.00 kB',
      '36.4 kB',
      '999 kB',
      '1.00 MB',
      '112 MB',
      '1.50 TB',
      '2000 PB',
    ]);
  });

  it('show durations in one unit, and never as 1 month or 1 year, which may be nearly two', () => {
    const day = 86_400;
    const spans = [0, 1, 59.9, 60, 7200, day, 2.5 * day, 45 * day, 400 * day, 3652 * day];
    assert.deepEqual(spans.map(spanText), [
      'less than a second',
      '1 second',
      '59 seconds',
      '1 minute',
      '2 hours',
      '1 day',
      '2 days',
      '45 days',
      '13 months',
      '9 years',
    ]);
  });

  it('show ages, and times that are ahead of the clock', () => {
    const now = new Date('2026-11-21T12:00:00Z');
    assert.equal(ageText('2026-11-20T12:00:00Z', now), '1 day ago');
    assert.equal(ageText('2026-11-21T11:59:30Z', now), 'just now');
    assert.equal(ageText('2026-11-21T12:00:30Z', now), 'just now');
    assert.equal(ageText('2026-11-22T12:00:00Z', now), '1 day ahead of this machine’s clock');
    assert.equal(ageText('nonsense', now), '');
  });

  it('count in singular and plural, and list names', () => {
    assert.deepEqual(
      [counted(1, 'key'), counted(0, 'key'), counted(1200, 'prefix', 'prefixes')],
      ['1 key', '0 keys', '1,200 prefixes'],
    );
    assert.deepEqual([['a'], ['a', 'b'], ['a', 'b', 'c']].map(listText), [
      'a',
      'a and b',
      'a, b and c',
    ]);
  });
});
