import assert from 'node:assert/strict';
import { once } from 'node:events';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { mapConcurrently, runBothOrCancel } from '../../../../src/core/util/concurrent';

describe('Work that runs at the same time', () => {
  it('keeps the order of its results', async () => {
    const work = async (item: number) => (item === 1 ? nextTurn(item) : item);
    assert.deepEqual(await mapConcurrently([1, 2, 3], 2, work), [1, 2, 3]);
  });

  it('finishes what has begun before a failure is thrown, and begins nothing more', async () => {
    const finished: number[] = [];
    const working = mapConcurrently([1, 2, 3], 2, async (item) => {
      if (item === 2) throw new Error('failed');
      finished.push(await nextTurn(item));
    });
    await assert.rejects(working, /failed/);
    assert.deepEqual(finished, [1]);
  });

  it('throws the failure, and not the cancellation that it causes', async () => {
    const working = runBothOrCancel(
      { signal: new AbortController().signal },
      ({ signal }) => once(signal, 'abort').then(() => signal.throwIfAborted()),
      () => Promise.reject(new Error('failed')),
    );
    await assert.rejects(working, /failed/);
  });
});
