import assert from 'node:assert/strict';
import { poll } from '../../../../src/core/util/poll';

const quickly = { seconds: 5, maxPauseMs: 1 };

describe('polling', () => {
  it('goes on after undefined and false, but not after 0', async () => {
    const results = [undefined, false, 0, 1];
    assert.equal(await poll(() => results.shift(), quickly), 0);
  });

  it('returns the last result when the time is over', async () => {
    assert.equal(await poll(() => 'starting', { seconds: 0, until: () => false }), 'starting');
  });

  it('reads once more if the time ran out during a read', async () => {
    const results = [false, true];
    assert.equal(await poll(() => results.shift(), { ...quickly, seconds: 1e-9 }), true);
  });

  it('can be cancelled', async () => {
    const waiting = poll(() => false, { seconds: Infinity, signal: AbortSignal.abort() });
    await assert.rejects(waiting, { code: 'core.cancelled' });
  });
});
