import assert from 'node:assert/strict';
import { parsePastTime } from '../../../../src/core/time/pastTime';
import { wallTimeText } from '../../../../src/core/time/zonedTime';

const NOW = new Date('2026-12-20T12:00:00Z');
const BERLIN = 'Europe/Berlin';

function parse(text: string, zone = BERLIN): { iso: string; warning: string | undefined } {
  const parsed = parsePastTime(text, zone, NOW);
  assert.ok('time' in parsed, text);
  return { iso: new Date(parsed.time).toISOString(), warning: parsed.warning };
}

describe('A time in the past', () => {
  it('is in the time zone of the cluster, unless it has its own', () => {
    for (const [text, zone, iso] of [
      ['2026-12-15T14:00', 'UTC', '2026-12-15T14:00:00.000Z'],
      ['2026-12-15T14:00', BERLIN, '2026-12-15T13:00:00.000Z'],
      ['2026-07-15T14:00', BERLIN, '2026-07-15T12:00:00.000Z'],
      [' 2026-12-15 14:00:05 ', 'Asia/Kathmandu', '2026-12-15T08:15:05.000Z'],
      ['2026-12-15 14:00:05Z', BERLIN, '2026-12-15T14:00:05.000Z'],
      ['2026-12-15T14:00:05.250Z', BERLIN, '2026-12-15T14:00:05.250Z'],
      ['2026-12-15T14:00-03:30', BERLIN, '2026-12-15T17:30:00.000Z'],
      ['2026-12-15T14:00+0530', BERLIN, '2026-12-15T08:30:00.000Z'],
      ['2026-12-15T14:00+02', BERLIN, '2026-12-15T12:00:00.000Z'],
    ] as const) {
      assert.deepEqual(parse(text, zone), { iso, warning: undefined }, text);
    }
  });

  it('is the end of the day for a date, and now for today', () => {
    assert.equal(parse('2026-12-15').iso, '2026-12-15T22:59:59.999Z');
    assert.equal(parse('2026-10-25').iso, '2026-10-25T22:59:59.999Z', 'a day of 25 hours');
    assert.equal(parse('2026-12-20').iso, NOW.toISOString());
  });

  it('is the moment of the change if the clocks skipped it', () => {
    const { iso, warning } = parse('2026-03-29T02:30');
    assert.equal(iso, '2026-03-29T01:00:00.000Z');
    assert.match(warning ?? '', /skipped 2026-03-29T02:30/);
  });

  it('is the first of two if the clocks repeated it, and says how to write the second', () => {
    for (const [text, zone, first, offset] of [
      ['2026-10-25T02:00', BERLIN, '2026-10-25T00:00:00.000Z', '+01:00'],
      ['2026-10-25T02:59', BERLIN, '2026-10-25T00:59:00.000Z', '+01:00'],
      ['2026-11-01T01:30', 'America/New_York', '2026-11-01T05:30:00.000Z', '-05:00'],
      ['2026-04-05T01:45', 'Australia/Lord_Howe', '2026-04-04T14:45:00.000Z', '+10:30'],
    ] as const) {
      const { iso, warning = '' } = parse(text, zone);
      assert.equal(iso, first);
      assert.ok(warning.endsWith(`write ${text}${offset}.`), warning);
      const second = Date.parse(parse(text + offset, zone).iso);
      assert.equal(wallTimeText(second, zone), `${text.replace('T', ' ')}:00`);
    }
  });

  it('has no warning next to a change of the clocks', () => {
    for (const text of ['10-25T01:59', '10-25T03:00', '03-29T01:59', '03-29T03:00'])
      assert.equal(parse(`2026-${text}`).warning, undefined, text);
  });

  it('is refused if it is invalid or in the future', () => {
    const problem = (text: string) => {
      const parsed = parsePastTime(text, BERLIN, NOW);
      return 'problem' in parsed ? `${parsed.problem.message} ${parsed.problem.next}` : '';
    };
    for (const text of ['', '2026-02-30', '2026-12-15T24:00', '2026-12-15Z'])
      assert.match(problem(text), /not a valid time\. Write it like .*Europe\/Berlin/, text);
    for (const text of ['2026-12-20T13:01', '2026-12-21'])
      assert.match(problem(text), /future: it is now 2026-12-20 13:00:00 \(Europe\/Berlin\)/);
  });
});
