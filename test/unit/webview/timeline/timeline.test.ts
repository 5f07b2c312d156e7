import assert from 'node:assert/strict';
import * as fc from 'fast-check';
import type { Mark } from '../../../../src/runtime/messages/timelineMark';
import { defaultRange, timeRangeOf } from '../../../../src/webview/overview/ranges';
import { scaleOf, ticksOf } from '../../../../src/webview/timeline/axis';
import { barsPath, marksAt, marksPath, sizePaths } from '../../../../src/webview/timeline/shapes';

const HOUR = 3_600_000;
const DAY = 86_400_000;
const now = new Date(2026, 11, 26, 14, 10).getTime();
const lastDays = (days: number, width = 700) =>
  scaleOf({ from: now - days * DAY, until: now }, width);
const mark = (time: number, more: Partial<Mark> = {}): Mark => ({
  id: String(time),
  time,
  style: 'good',
  text: '',
  ...more,
});
const shapeCount = (path: string) => path.split('M').length - 1;

describe('the axis of a timeline', () => {
  const texts = (days: number) => ticksOf(lastDays(days)).map(({ text }) => text);

  it('names hours, days, Mondays or months, and a new day or year instead of its first hour or month', () => {
    assert.deepEqual(texts(1).slice(2, 5), ['21:00', '26 Dec', '03:00']);
    assert.deepEqual(texts(7).slice(0, 2), ['20 Dec', '21 Dec']);
    assert.deepEqual(texts(31), ['30 Nov', '7 Dec', '14 Dec', '21 Dec']);
    assert.deepEqual(texts(366).slice(0, 2), ['2026', 'Mar']);
  });

  it('has labels that are apart and inside, for any range and width', async () => {
    const minutes = fc.integer({ min: 10, max: 5_000_000 });
    const property = fc.property(minutes, fc.integer({ min: 240, max: 1400 }), (length, width) => {
      const xs = ticksOf(lastDays(length / 1440, width)).map(({ x }) => x);
      assert.ok(
        xs.every((x, at) => x > (xs[at - 1] ?? -10) + 40 && x < width),
        xs.join(),
      );
    });
    await fc.assert(property);
  });
});

describe('the shapes of a timeline', () => {
  const scale = lastDays(31);
  const many = Array.from({ length: 10_000 }, (_, at) =>
    mark(now - 31 * DAY + at * 240_000, {
      amount: 1,
      size: 1000,
      ...(at === 5000 && { style: 'bad', size: 10 }),
    }),
  );

  it('are limited by the width, not by the number of backups', () => {
    assert.ok(shapeCount(marksPath(many, 'good', scale, 10)) <= 350);
    assert.ok(shapeCount(barsPath(many, scale, 20)) <= 350);
  });

  it('show the one backup of thousands that is damaged, and that it has shrunk', () => {
    assert.equal(shapeCount(marksPath(many, 'bad', scale, 10)), 1);
    assert.match(sizePaths(many, scale, 20)?.line ?? '', / 19\.8L/);
  });

  it('show that the newest backup has grown, also within one pixel', () => {
    const marks = [
      mark(now - DAY, { size: 10 }),
      mark(now - 9, { size: 10 }),
      mark(now, { size: 20 }),
    ];
    const { line = '' } = sizePaths(marks, scale, 21) ?? {};
    assert.deepEqual(line.match(/ \d+/g), [' 11', ' 11', ' 1']);
  });

  it('have one size, also where they are close together', () => {
    const marks = [now - 9 * DAY, now - 5 * HOUR, now].map((time) => mark(time));
    assert.equal(marksPath(marks, 'good', scale, 10).match(/a4\.5 /g)?.length, 6);
  });

  it('have a visible bar for a small change, and none for no change', () => {
    const marks = [1, 0, 10_000].map((amount, at) => mark(now - (3 - at) * DAY, { amount }));
    assert.deepEqual(barsPath(marks, scale, 20).match(/v-[\d.]+/g), ['v-2', 'v-20']);
  });

  it('give a pointer the nearest backup, all that overlap, or those before the axis', () => {
    const marks = [now - 90 * DAY, now - 60 * DAY, now - 9 * DAY, now - HOUR, now - 1].map((time) =>
      mark(time),
    );
    const at = (x: number) => marksAt(marks, scale, x).map((one) => marks.indexOf(one));
    assert.deepEqual(at(scale.x(now - 9 * DAY) + 10), [2]);
    assert.deepEqual(at(scale.x(now)), [4, 3]);
    assert.deepEqual(at(scale.x(0)), [1, 0]);
    assert.deepEqual(at(scale.x(now - 20 * DAY)), []);
  });
});

describe('the range of the overview', () => {
  const daily = Array.from({ length: 7 }, (_, day) => now - day * DAY);

  it('has most backups, and is not stretched by one old backup', () => {
    assert.equal(defaultRange([...daily, now - 700 * DAY], now).title, 'Week');
    assert.equal(defaultRange([], now).title, 'Day');
  });

  it('begins with the oldest backup if all are shown', () => {
    const times = [now - 700 * DAY];
    assert.deepEqual(timeRangeOf(defaultRange(times, now), times, now), {
      from: times[0],
      until: now,
    });
  });
});
