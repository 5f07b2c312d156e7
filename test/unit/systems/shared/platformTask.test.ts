import assert from 'node:assert/strict';
import { type PollOptions, pollUntilDone } from '../../../../src/systems/shared/platformTask';
import { coreErrors } from '../../../../src/core/errors';
import { assertFails } from '../../core/mocks';

/** The result of one poll. */
type PollResult = string | Error;

describe('polling a task on a platform', () => {
  let now: number;
  let pauses: number[];
  let told: { seen: string | undefined; trouble: unknown; elapsed: number }[];

  beforeEach(() => {
    now = 5000;
    pauses = [];
    told = [];
  });

  /** Time advances only during pauses. */
  function run(looks: PollResult[], more: Partial<PollOptions<string>> = {}): Promise<string> {
    let next = 0;
    return pollUntilDone<string>({
      poll: () => {
        const look = looks[Math.min(next++, looks.length - 1)] ?? '';
        return look instanceof Error ? Promise.reject(look) : Promise.resolve(look);
      },
      isOver: (seen) => seen === 'done',
      isTransient: (error) => error instanceof Error && error.message === 'passing',
      pauses: { first: 100, longest: 400 },
      stallTimeoutMs: 2000,
      report: (each) => void told.push(each),
      silent: ({ seen, trouble }) =>
        new Error(`silent after ${seen ?? 'nothing'}, ${String(trouble)}`),
      cancelled: (error) => error,
      signal: new AbortController().signal,
      now: () => now,
      pause: (milliseconds) => {
        pauses.push(milliseconds);
        now += milliseconds;
        return Promise.resolve();
      },
      ...more,
    });
  }

  it('returns the last status, and reports each status on the way', async () => {
    assert.equal(await run(['begun', 'half', 'done']), 'done');
    assert.deepEqual(
      told.map(({ seen }) => seen),
      ['begun', 'half', 'done'],
    );
    assert.deepEqual(
      told.map(({ elapsed }) => elapsed),
      [0, 100, 200],
    );
  });

  it('does not pause if the task is already finished', async () => {
    await run(['done']);
    assert.deepEqual(pauses, []);
  });

  it('polls less and less often while nothing changes, and starts over after a change', async () => {
    await run(['a', 'a', 'a', 'a', 'a', 'a', 'b', 'done']);
    assert.deepEqual(pauses, [100, 150, 225, 337.5, 400, 400, 100]);
  });

  it('fails as soon as nothing has changed for too long', async () => {
    await assert.rejects(run(['stuck']), /^Error: silent after stuck, undefined$/);
    const waited = pauses.reduce((sum, pause) => sum + pause, 0);
    assert.ok(waited > 2000 && waited <= 2010, String(waited));
  });

  it('continues for as long as something changes', async () => {
    const looks = Array.from({ length: 100 }, (_, n) => [`${n}`, `${n}`, `${n}`]).flat();
    assert.equal(await run([...looks, 'done']), 'done');
    assert.ok(now - 5000 > 10 * 2000);
  });

  it('tolerates lost connections, and reports them with the last status', async () => {
    const lost = new Error('passing');
    assert.equal(await run(['half', lost, lost, 'done']), 'done');
    assert.deepEqual(
      told.map(({ seen, trouble }) => [seen, trouble]),
      [
        ['half', undefined],
        ['half', lost],
        ['half', lost],
        ['done', undefined],
      ],
    );
  });

  it('tolerates lost connections from the start, but not indefinitely', async () => {
    const lost = new Error('passing');
    assert.equal(await run([lost, 'done']), 'done');
    await assert.rejects(run([lost]), /silent after nothing, Error: passing/);
  });

  it('does not end on a state that was seen before a failed poll', async () => {
    const lost = new Error('passing');
    // From the failed poll on, any state counts as the end, also the outdated one.
    const seen = await run(['outdated', lost, 'current'], { isOver: () => told.length >= 2 });
    assert.equal(seen, 'current');
    assert.deepEqual(
      told.map(({ trouble }) => trouble),
      [undefined, lost, undefined],
    );
  });

  it('fails at once on a permanent error', async () => {
    await assert.rejects(run(['half', new Error('denied'), 'done']), /denied/);
    assert.equal(told.length, 1);
  });

  it('fails with the caller’s message if it is cancelled during a pause or a poll', async () => {
    const cancelled = (cause: unknown) =>
      coreErrors.cancelled({ message: 'Left alone.', next: 'It goes on by itself.', cause });
    const stop = new AbortController();
    const pausing = run(['half'], {
      cancelled,
      signal: stop.signal,
      report: () => setImmediate(() => stop.abort()),
      pause: undefined as never,
      pauses: { first: 60_000, longest: 60_000 },
      stallTimeoutMs: 600_000,
    });
    const error = await assertFails(pausing, 'core.cancelled', /Left alone/);
    assert.equal(error.next, 'It goes on by itself.');
    const looking = run([coreErrors.cancelled({ message: 'Cancelled.' })], {
      cancelled,
      // Cancellation ends the polling even if every failure counts as temporary.
      isTransient: () => true,
    });
    await assertFails(looking, 'core.cancelled', /Left alone/);
  });
});
