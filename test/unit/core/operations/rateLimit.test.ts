import assert from 'node:assert/strict';
import { Readable } from 'node:stream';
import { type Pacer, throttleSource } from '../../../../src/core/operations/streams';
import type { StoredSource } from '../../../../src/core/operations/storedSource';
import { assertFails } from '../mocks';

/** A clock that advances only during sleeps. */
class MockPacer implements Pacer {
  time = 0;
  slept: number[] = [];
  now = () => this.time;
  sleep = (milliseconds: number) => {
    this.slept.push(milliseconds);
    this.time += milliseconds;
    return Promise.resolve();
  };
}

function sourceOf(chunks: readonly Uint8Array[]): StoredSource & { taken: () => number } {
  let taken = 0;
  function* all() {
    for (const chunk of chunks) {
      taken += chunk.length;
      yield chunk;
    }
  }
  const size = chunks.reduce((sum, { length }) => sum + length, 0);
  return {
    name: 'a',
    size,
    open: () => Promise.resolve(Readable.from(all(), { highWaterMark: 1 })),
    taken: () => taken,
  };
}

describe('a rate-limited source', () => {
  const none = new AbortController().signal;

  it('returns the same bytes, and never exceeds the rate', async () => {
    const bytes = Buffer.from(Array.from({ length: 1_000_000 }, (_, i) => (i * 7) % 251));
    const source = sourceOf([bytes.subarray(0, 700_000), bytes.subarray(700_000)]);
    const pacer = new MockPacer();
    const rate = 100_000;
    const got: Uint8Array[] = [];
    let arrived = 0;
    const stream = await throttleSource(source, rate, none, pacer).open();
    for await (const piece of stream as AsyncIterable<Uint8Array>) {
      got.push(piece);
      arrived += piece.length;
      // Allows for one chunk in flight beyond the rate, and one waiting behind it.
      assert.ok(
        arrived <= (pacer.time / 1000) * rate + (2 * rate) / 4,
        `${arrived} by ${pacer.time}`,
      );
    }
    assert.deepEqual(Buffer.concat(got), bytes);
    assert.ok(
      pacer.time >= 9_500 && pacer.time <= 10_500,
      `${pacer.time} ms for ten seconds' worth`,
    );
  });

  it('does not let a reader catch up after it was slow for a while', async () => {
    const source = sourceOf(Array.from({ length: 40 }, () => Buffer.alloc(25_000)));
    const pacer = new MockPacer();
    const stream = await throttleSource(source, 100_000, none, pacer).open();
    let count = 0;
    let slept = 0;
    for await (const _ of stream as AsyncIterable<Uint8Array>) {
      count += 1;
      if (count === 10) {
        // The reader itself takes an hour.
        slept = pacer.slept.length;
        pacer.time += 3_600_000;
      }
    }
    // Every chunk after the pause was delayed, except the buffered ones and the overdue one.
    assert.ok(pacer.slept.length - slept >= 40 - 10 - 4, `${pacer.slept.length - slept} waits`);
  });

  it('does not read far ahead of its reader', async () => {
    const source = sourceOf(Array.from({ length: 100 }, () => Buffer.alloc(10_000)));
    const stream = await throttleSource(source, 40_000, none, new MockPacer()).open();
    const pieces = (stream as AsyncIterable<Uint8Array>)[Symbol.asyncIterator]();
    await pieces.next();
    assert.ok(source.taken() <= 60_000, String(source.taken()));
    stream.destroy();
  });

  it('stops waiting and reading when it is cancelled', async () => {
    const source = sourceOf([Buffer.alloc(1_000_000)]);
    const stop = new AbortController();
    // A real wait: at this rate it would take three months.
    const stream = await throttleSource(source, 0.1, stop.signal).open();
    let arrived = 0;
    const reading = (async () => {
      for await (const piece of stream as AsyncIterable<Uint8Array>) {
        arrived += piece.length;
        stop.abort();
      }
    })();
    await assertFails(reading, 'core.cancelled');
    assert.ok(arrived < 20_000);
  });
});
