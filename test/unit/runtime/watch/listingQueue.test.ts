import assert from 'node:assert/strict';
import { setImmediate } from 'node:timers/promises';
import { ListingQueue } from '../../../../src/runtime/watch/listingQueue';

const NEVER = new Promise<void>(() => undefined);

describe('ListingQueue', () => {
  it('does not wait for a cluster that never responds, and calls it only once', async () => {
    const calls: string[] = [];
    const listed: string[] = [];
    const queue = new ListingQueue((key) => {
      calls.push(key);
      return key === 'dead' ? NEVER : Promise.resolve();
    }, 1);
    for (let turn = 0; turn < 2; turn++)
      await queue.runAll(['dead', 'a', 'b'], (key) => listed.push(key));
    assert.deepEqual(calls, ['dead', 'a', 'b', 'a', 'b']);
    assert.deepEqual(listed, ['a', 'b', 'a', 'b']);
  });

  it('gives all callers during a listing one later listing', async () => {
    const ends: (() => void)[] = [];
    const queue = new ListingQueue(() => new Promise((resolve) => ends.push(resolve)));
    const done: number[] = [];
    for (const caller of [1, 2, 3]) void queue.run('a').then(() => done.push(caller));
    ends[0]?.();
    await setImmediate();
    assert.deepEqual([done, ends.length], [[1], 2]);
    ends[1]?.();
    await setImmediate();
    assert.deepEqual([done, ends.length], [[1, 2, 3], 2]);
  });
});
