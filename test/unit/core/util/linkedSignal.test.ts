import assert from 'node:assert/strict';
import { getEventListeners } from 'node:events';
import { withLinkedSignal } from '../../../../src/core/util/linkedSignal';

describe('a linked abort signal', () => {
  const listeners = (signal: AbortSignal) => getEventListeners(signal, 'abort').length;

  it('follows the outer signal with its reason, even if that was already aborted', async () => {
    const outer = new AbortController();
    const reason = new Error('enough');
    const reasons = await withLinkedSignal(outer.signal, (signal) => {
      assert.equal(signal.aborted, false);
      outer.abort(reason);
      return Promise.resolve<unknown[]>([signal.aborted, signal.reason]);
    });
    assert.deepEqual(reasons, [true, reason]);
    const late = await withLinkedSignal(outer.signal, (signal) =>
      Promise.resolve<unknown>(signal.reason),
    );
    assert.equal(late, reason);
  });

  it('can be aborted alone', async () => {
    const outer = new AbortController();
    await withLinkedSignal(outer.signal, (signal, own) => {
      own.abort();
      assert.ok(signal.aborted);
      return Promise.resolve();
    });
    assert.equal(outer.signal.aborted, false);
  });

  it('leaves no listener on the outer signal, and is not aborted after the work has ended', async () => {
    const outer = new AbortController();
    let kept: AbortSignal | undefined;
    await withLinkedSignal(outer.signal, (signal) => {
      kept = signal;
      assert.equal(listeners(outer.signal), 1);
      return Promise.resolve();
    });
    assert.equal(listeners(outer.signal), 0);
    const failing = withLinkedSignal(outer.signal, () => Promise.reject(new Error('failed')));
    await assert.rejects(failing, /^Error: failed$/);
    assert.equal(listeners(outer.signal), 0);
    outer.abort();
    assert.equal(kept?.aborted, false);
  });
});
