import assert from 'node:assert/strict';
import type { Difference } from '../../../../../src/core/contents/compare';
import { summarize, unplannedLosses } from '../../../../../src/core/operations/restore/replaced';

const lost = (kind: string, count: number, change = 'removed') =>
  Array.from({ length: count }, (_, at) => ({ kind, change, path: `${kind}/${at}` }) as Difference);

describe('A confirmed restore of a whole cluster', () => {
  const unplanned = (planned: Difference[], now: Difference[]) =>
    unplannedLosses(summarize(planned), now, ['check']);

  it('asks again for an object that its plan does not name, also if the number is the same', () => {
    assert.deepEqual(unplanned(lost('key', 1), lost('key', 2).slice(1)), ['key/1']);
    assert.deepEqual(unplanned([], lost('key', 1, 'changed')), ['key/0']);
  });

  it('does not ask for health checks, or for what it only creates', () => {
    assert.deepEqual(unplanned([], [...lost('check', 3), ...lost('key', 3, 'added')]), []);
  });

  it('goes by the number if the plan has not named all objects', () => {
    assert.deepEqual(unplanned(lost('key', 300), lost('key', 300)), []);
    assert.ok(unplanned(lost('key', 300), lost('key', 301)).includes('key/300'));
  });
});
