import assert from 'node:assert/strict';
import {
  type CopyChecks,
  limitOf,
  planCopyVerification,
} from '../../../../src/core/schedule/copyVerificationDue';

describe('The download limit for verifying copies', () => {
  const now = new Date('2026-12-20T00:00:00Z');
  const checksOf = (bytes: number, more: Partial<CopyChecks> = {}): CopyChecks => ({
    listed: now.getTime(),
    copies: ['a', 'b'].map((id) => ({ path: id, id, bytes, created: 0 })),
    downloaded: {},
    ...more,
  });
  const planOf = (limit: number | undefined, checks: CopyChecks) =>
    planCopyVerification({ every: '30d', limit }, checks, now);

  it('grows with the copies and their repositories, from 5 GB', () => {
    const repositories = [{ folder: 'r', bytes: 1e12, verified: 0, damaged: [] }];
    assert.equal(limitOf({ limit: undefined }, checksOf(1e6)), 5e9);
    assert.equal(limitOf({ limit: undefined }, checksOf(0, { repositories })), 2e12);
  });

  it('lets large copies be verified each month', () => {
    const checks = checksOf(80e9, { downloaded: { '2026-11-26': 160e9 } });
    const { due, neededLimit } = planOf(undefined, checks);
    assert.equal(due.length, 2);
    assert.ok(neededLimit <= limitOf({ limit: undefined }, checks));
  });

  it('stays as the user has set it', () => {
    const { due, tooLarge } = planOf(5e9, checksOf(80e9));
    assert.deepEqual([due.length, tooLarge.length], [0, 2]);
  });
});
