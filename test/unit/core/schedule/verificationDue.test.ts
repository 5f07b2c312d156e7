import assert from 'node:assert/strict';
import type { PolicyBackup } from '../../../../src/core/backups/policyBackup';
import { isVerificationOverdue, nextToVerify } from '../../../../src/core/schedule/verificationDue';

const NOW = new Date('2026-11-22T00:00:00Z');
const backup = (id: string, checked?: string, more: Partial<PolicyBackup> = {}): PolicyBackup => ({
  id,
  created: Date.parse('2026-10-01T00:00:00Z'),
  scheduled: true,
  pinned: false,
  check: checked === undefined ? 'none' : 'ok',
  ...(checked === undefined ? {} : { checked: Date.parse(checked) }),
  missing: false,
  bytes: 1,
  alike: '',
  ...more,
});
const RHYTHM = { every: '4d' };

describe('the verification of a backup', () => {
  it('is due after three quarters of the interval, oldest verification first', () => {
    const young = backup('young', '2026-11-19T00:00:00.001Z');
    const old = backup('old', '2026-11-18T12:00:00Z');
    const due = backup('due', '2026-11-19T00:00:00Z');
    assert.equal(nextToVerify(RHYTHM, [young], NOW), undefined);
    assert.equal(nextToVerify(RHYTHM, [young, due], NOW)?.id, 'due');
    assert.equal(nextToVerify(RHYTHM, [young, due, old], NOW)?.id, 'old');
    assert.equal(nextToVerify(RHYTHM, [], NOW), undefined);
  });

  it('is due first for the oldest unverified backup, and never for a missing one', () => {
    const never = backup('never');
    const older = backup('older', undefined, { created: 1 });
    const gone = backup('gone', undefined, { missing: true, created: 0 });
    assert.equal(
      nextToVerify(RHYTHM, [backup('old', '2026-01-01'), never, gone], NOW)?.id,
      'never',
    );
    assert.equal(nextToVerify(RHYTHM, [never, older, gone], NOW)?.id, 'older');
    assert.equal(nextToVerify(RHYTHM, [gone], NOW), undefined);
  });

  it('is due if the last verification is dated in the future', () => {
    assert.equal(nextToVerify(RHYTHM, [backup('future', '2029-01-01')], NOW)?.id, 'future');
  });

  it('is overdue after the whole interval, counted from creation if it was never verified', () => {
    assert.equal(isVerificationOverdue(RHYTHM, backup('a', '2026-11-18T00:00:00Z'), NOW), false);
    assert.equal(isVerificationOverdue(RHYTHM, backup('a', '2026-11-17T23:59:59.999Z'), NOW), true);
    const fresh = backup('a', undefined, { created: Date.parse('2026-11-21') });
    assert.equal(isVerificationOverdue(RHYTHM, fresh, NOW), false);
    assert.equal(isVerificationOverdue(RHYTHM, backup('a'), NOW), true);
    assert.equal(
      isVerificationOverdue(RHYTHM, backup('a', undefined, { missing: true }), NOW),
      false,
    );
  });
});
