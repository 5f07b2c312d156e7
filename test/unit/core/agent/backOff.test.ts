import assert from 'node:assert/strict';
import { BackupAttempts, RetryTimer, retryDelay } from '../../../../src/core/agent/backOff';

describe('a pause between two attempts', () => {
  it('ends exactly at the time it reports, on a clock with whole milliseconds', () => {
    for (let step = 0; step < 1000; step += 1) {
      const now = Date.parse('2027-11-26T06:00:00Z') + step * 86_400_007;
      const pause = new RetryTimer();
      pause.begin(now, retryDelay((step % 7) + 1, Infinity, (step * 0.618034) % 1));
      assert.equal(pause.isOver(now), false, `begun at ${now}`);
      const woken = new Date(pause.until).getTime();
      assert.equal(pause.isOver(woken), true, `until ${pause.until}`);
      assert.equal(pause.isOver(woken - 1), false);
    }
  });

  it('ends if the clock is set back to before it began', () => {
    const pause = new RetryTimer();
    pause.begin(5_000, 60_000);
    assert.equal(pause.isOver(4_999), true);
    assert.equal(pause.isOver(5_000), false);
  });
});

describe('attempts to make a scheduled backup', () => {
  const NOON = Date.parse('2026-03-17T12:00:00Z');
  const moment = (since: number) => ({ since, next: since + 1_800_000 });

  it('are not allowed for the last completed time, even after another time failed', () => {
    const attempts = new BackupAttempts();
    attempts.done(NOON);
    // The clock is set back to an earlier scheduled time that has no backup.
    const before = NOON - 1_800_000;
    assert.equal(attempts.mayAttempt(before, NOON - 60_000), true);
    attempts.failed(moment(before), NOON - 60_000, { retries: 3, random: 0 });
    assert.equal(attempts.mayAttempt(NOON, NOON), false);
    assert.equal(attempts.nextAttemptAt(NOON), Infinity);
    assert.equal(
      attempts.mayAttempt(before, NOON),
      true,
      'the pause of the one that failed is over',
    );
  });

  it('are allowed again for a time if the clock was set far back and other backups were made', () => {
    const attempts = new BackupAttempts();
    attempts.done(NOON);
    attempts.done(NOON - 7_200_000);
    assert.equal(attempts.mayAttempt(NOON, NOON), true);
  });
});
