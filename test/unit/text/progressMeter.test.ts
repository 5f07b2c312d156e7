import assert from 'node:assert/strict';
import { ProgressMeter, timeLeftText } from '../../../src/text/progressMeter';

/** Gives a new meter updates as `[second, phase, done]`, and returns its last estimate. Each phase has 100 units. */
function secondsLeftAfter(...updates: [number, string, number][]): number | undefined {
  let now = 0;
  const meter = new ProgressMeter(() => now);
  const paces = updates.map(([second, phase, done]) => {
    now = second * 1000;
    return meter.measure({ phase, done, total: 100 });
  });
  const secondsLeft = paces.at(-1)?.secondsLeft;
  return secondsLeft && Math.round(secondsLeft);
}

describe('The time left of a phase', () => {
  it('follows from its rate', () => {
    assert.equal(secondsLeftAfter([0, 'Reading', 0], [2, 'Reading', 10]), 18);
  });

  it('is not estimated at once, for a short phase, or for one that stands still', () => {
    assert.equal(secondsLeftAfter([0, 'Reading', 0], [1, 'Reading', 1]), undefined);
    assert.equal(secondsLeftAfter([0, 'Reading', 0], [2, 'Reading', 50]), undefined);
    assert.equal(secondsLeftAfter([0, 'Reading', 10], [9, 'Reading', 10]), undefined);
  });

  it('forgets a fast start', () => {
    const left = secondsLeftAfter([0, 'Reading', 0], [1, 'Reading', 50], [21, 'Reading', 60]);
    assert.equal(left, 80);
  });

  it('is measured for each of two phases that take turns', () => {
    assert.equal(secondsLeftAfter([0, 'Reading', 0], [1, 'Writing', 70], [2, 'Reading', 10]), 18);
  });

  it('is measured anew when a phase begins again', () => {
    assert.equal(secondsLeftAfter([0, 'Reading', 90], [8, 'Reading', 0], [10, 'Reading', 10]), 18);
  });

  it('is rounded up', () => {
    const texts = [1, 56, 61, 5500].map(timeLeftText);
    assert.deepEqual(texts, ['5 seconds left', '1 minute left', '2 minutes left', '2 hours left']);
  });
});
