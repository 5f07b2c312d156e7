import assert from 'node:assert/strict';
import { mock } from 'node:test';
import { readCurrentTables } from '../../../../src/core/operations/currentTables';
import type { ClusterDependencies, RunContext } from '../../../../src/core/ports';
import { testContext } from '../../systems/shared/context';

describe('Counting the rows of a server that hangs', () => {
  afterEach(() => mock.restoreAll());

  /** @param end is aborted once the mock adapter waits */
  function countUntil(end: AbortController, context: RunContext) {
    const currentTables = (_saved: unknown, _folders: unknown, { signal }: RunContext) =>
      new Promise((_, reject) => {
        signal.addEventListener('abort', () => reject(new Error('aborted')));
        end.abort();
      });
    const deps = { adapter: { currentTables }, definition: { capabilities: {} } };
    const saved = { 'dump/db/postgres': { place: 'volume/node/db', tables: [] } };
    return readCurrentTables(deps as unknown as ClusterDependencies, saved, context);
  }

  it('ends after 40 seconds without tables', async () => {
    const limit = new AbortController();
    const timeout = mock.method(AbortSignal, 'timeout', () => limit.signal);
    assert.deepEqual(await countUntil(limit, testContext()), {});
    assert.deepEqual(timeout.mock.calls[0]?.arguments, [40_000]);
  });

  it('can be cancelled', async () => {
    const user = new AbortController();
    await assert.rejects(countUntil(user, testContext(user.signal)), { code: 'core.cancelled' });
  });
});
