import assert from 'node:assert/strict';
import { backOffMs, fixedPauses, retry } from '../../../../src/core/util/retry';
import { polling } from '../../../../src/core/util/poll';

/** Work that fails with "failure 1", "failure 2" … before it succeeds. */
function failing(times: number) {
  const work = {
    calls: 0,
    run: () =>
      ++work.calls <= times
        ? Promise.reject(new Error(`failure ${work.calls}`))
        : Promise.resolve('done'),
  };
  return work;
}

describe('retry', () => {
  const threeAttempts = fixedPauses(() => true, { attempts: 3, pauseMs: 0 });

  it('returns the result of the first attempt that succeeds', async () => {
    const work = failing(2);
    assert.equal(await retry(work.run, threeAttempts), 'done');
    assert.equal(work.calls, 3);
  });

  it('polls often at first, and gives up when the pauses reach the limit', () => {
    const policy = polling(() => true, 30_000);
    const pauses = Array.from({ length: 100 }, (_, at) => policy(undefined, at + 1) ?? 0);
    assert.equal(pauses[0], 100);
    assert.equal(Math.max(...pauses), 1000);
    assert.equal(Math.floor(pauses.reduce((sum, pause) => sum + pause) / 1000), 30);
  });

  it('throws the last failure when the attempts are used up', async () => {
    await assert.rejects(retry(failing(5).run, threeAttempts), { message: 'failure 3' });
  });

  it('does not repeat work after a permanent failure', async () => {
    const never = fixedPauses(() => false, { attempts: 3, pauseMs: 0 });
    await assert.rejects(retry(failing(5).run, never), { message: 'failure 1' });
  });

  it('stops waiting when it is cancelled, and makes no further attempt', async () => {
    const work = failing(5);
    const stop = new AbortController();
    setTimeout(() => stop.abort(), 5);
    const waiting = retry(work.run, () => 3_600_000, stop.signal);
    await assert.rejects(waiting, { code: 'core.cancelled' });
    assert.equal(work.calls, 1);
  });

  it('reports a time limit as a failure, and makes no further attempt', async () => {
    const work = failing(5);
    const waiting = retry(work.run, () => 3_600_000, AbortSignal.timeout(5));
    await assert.rejects(waiting, { code: 'core.timeout', category: 'failed' });
    assert.equal(work.calls, 1);
  });

  it('backs off by doubling the pause, less up to a half', () => {
    for (const [failures, longest] of [100, 200, 400].entries()) {
      const pause = backOffMs(100, failures + 1);
      assert.ok(pause >= longest / 2 && pause <= longest, String(pause));
    }
  });
});
