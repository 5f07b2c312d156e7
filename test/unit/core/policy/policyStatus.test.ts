import assert from 'node:assert/strict';
import type { PolicyConfig } from '../../../../src/core/config/policy';
import type { PolicyBackup } from '../../../../src/core/backups/policyBackup';
import { policyStatusOf } from '../../../../src/core/policy/policyStatus';
import { HOURLY, madeAt } from '../agent/mockAgent';

const NOW = new Date('2026-11-22T09:30:00Z');
const NINE = '2026-11-22T09:00:00Z';
const EIGHT = '2026-11-22T08:00:00Z';

function standing(backups: PolicyBackup[], policy: PolicyConfig | undefined = HOURLY) {
  const { state, lines } = policyStatusOf(policy, 'key', backups, NOW);
  for (const { text, next } of lines) assert(text.endsWith('.') && next.endsWith('.'));
  return [state, ...lines.map(({ severity, code }) => `${severity} ${code}`)];
}

describe('the policy status of a cluster', () => {
  it('is none without a policy that has anything to check', () => {
    assert.deepEqual(policyStatusOf(undefined, 'key', [madeAt(NINE, { check: 'damaged' })], NOW), {
      state: 'none',
      lines: [],
    });
    assert.deepEqual(standing([], { manualCount: 3 }), ['none']);
  });

  it('has the next backup due now, unless another backup stands for it', () => {
    const byHand = [madeAt(NINE, { scheduled: false })];
    const lastScheduled = { moment: Date.parse(NINE), at: Date.parse(NINE) };
    const next = (backups: PolicyBackup[], run = {}) =>
      policyStatusOf(HOURLY, 'key', backups, NOW, run).next;
    assert.equal(next(byHand), Date.parse(NINE));
    assert.equal(next(byHand, { lastScheduled }), Date.parse('2026-11-22T10:00:00Z'));
    assert.equal(next([], { lastScheduled }), Date.parse(NINE));
  });

  it('is good if the newest backup is verified and on schedule', () => {
    assert.deepEqual(standing([madeAt(EIGHT), madeAt(NINE)]), ['good']);
    const { newest, next } = policyStatusOf(HOURLY, 'key', [madeAt(EIGHT), madeAt(NINE)], NOW);
    assert.equal(newest, Date.parse(NINE));
    assert.equal(next, Date.parse('2026-11-22T10:00:00Z'));
  });

  it('is a warning without backups, and bad after a failed run or without a good backup', () => {
    assert.deepEqual(standing([]), ['warning', 'warning noBackup']);
    const failure = { code: 'test.broken', message: 'It is broken.', next: 'Mend it.' };
    const failed = policyStatusOf(HOURLY, 'key', [], NOW, { failure });
    assert.deepEqual(
      failed.lines.map(({ severity, code }) => `${severity} ${code}`),
      ['bad failed', 'bad noBackup'],
    );
    assert.equal(failed.lines[0]?.next, 'Mend it.');
    assert.deepEqual(standing([madeAt(NINE, { check: 'none' })]), [
      'bad',
      'bad noBackup',
      'warning unverified',
    ]);
  });

  it('is bad after a missed backup, unless one is running', () => {
    assert.deepEqual(standing([madeAt('2026-11-22T06:00:00Z')]), ['bad', 'bad missed']);
    const old = [madeAt('2026-11-22T06:00:00Z')];
    assert.equal(policyStatusOf(HOURLY, 'key', old, NOW, { running: true }).state, 'good');
  });

  it('is a warning if a copy is late, but not for a recent backup', () => {
    const copied = { manualCount: 9, copies: [{ to: 's3://box?region=eu' }, { to: '/nas' }] };
    const at = (time: string, ...copies: string[]) => ({ ...madeAt(time), copies });
    assert.deepEqual(standing([at(NINE)], copied), ['none']);
    const old = [at('2026-11-21T09:00:00Z', '/nas'), at('2026-11-22T01:00:00Z', '/nas')];
    const { lines } = policyStatusOf(copied, 'key', old, NOW);
    assert.deepEqual(
      lines.map(({ code, text }) => [code, text]),
      [['notCopied', 's3://box has no copy of a backup.']],
    );
    assert.deepEqual(standing([...old, at(NINE, '/nas')], copied), [
      'warning',
      'warning notCopied',
    ]);
    // The platform stores these: there will never be a copy.
    const hosted = old.map((backup) => ({ ...backup, hosted: true as const }));
    assert.deepEqual(standing(hosted, copied), ['none']);
  });

  it('is bad after a failed rehearsal, and a warning if one is overdue', () => {
    const drilled = { rehearse: { every: '1w' } };
    const rehearsed = (at: string, isGood = true) => ({
      ...madeAt('2026-11-01'),
      rehearsed: { at: Date.parse(at), isGood },
    });
    assert.deepEqual(standing([madeAt(NINE)], drilled), ['none']);
    assert.deepEqual(standing([rehearsed('2026-11-20'), madeAt(NINE)], drilled), ['none']);
    const late = ['warning', 'warning rehearsalOverdue'];
    assert.deepEqual(standing([rehearsed('2026-11-10'), madeAt(NINE)], drilled), late);
    assert.deepEqual(standing([madeAt('2026-11-01'), madeAt(NINE)], drilled), late);
    const failed = ['bad', 'bad rehearsalFailed'];
    assert.deepEqual(standing([rehearsed('2026-11-20', false), madeAt(NINE)], drilled), failed);
  });

  it('is bad if the newest backup is damaged or missing, and a warning for an older one', () => {
    const eight = madeAt(EIGHT);
    const nine = madeAt(NINE);
    assert.deepEqual(standing([eight, { ...nine, check: 'damaged' }]), ['bad', 'bad damaged']);
    assert.deepEqual(standing([{ ...eight, missing: true }, nine]), ['warning', 'warning missing']);
    assert.deepEqual(
      standing([
        { ...eight, check: 'damaged' },
        { ...nine, missing: true },
      ]),
      ['bad', 'bad noBackup', 'bad missing', 'warning damaged'],
    );
  });

  it('is bad after a backup failed on the platform, until a later one succeeds', () => {
    const failed = { check: 'damaged', failed: true, hosted: true } as const;
    assert.deepEqual(standing([madeAt(EIGHT, failed), madeAt(NINE)]), ['good']);
    const { lines } = policyStatusOf({}, 'key', [madeAt(EIGHT), madeAt(NINE, failed)], NOW);
    assert.deepEqual(
      lines.map(({ severity }) => severity),
      ['bad'],
    );
    assert.match(lines[0]?.text ?? '', /newest .*2026-11-22 09:00:00Z failed .*platform/);
  });

  it('is a warning for an incomplete backup, which never counts as the last good one', () => {
    const lacking = madeAt(NINE, { incomplete: ['volume/node1/data'] });
    assert.deepEqual(standing([madeAt(EIGHT), lacking]), ['warning', 'warning incomplete']);
    const { newest, lines } = policyStatusOf(HOURLY, 'key', [madeAt(EIGHT), lacking], NOW);
    assert.equal(newest, Date.parse(EIGHT));
    assert.match(lines[0]?.text ?? '', /Missing: volume\/node1\/data/);
    assert.deepEqual(standing([lacking]), ['bad', 'bad noBackup', 'warning incomplete']);
    assert.deepEqual(standing([{ ...lacking, created: Date.parse(EIGHT) }, madeAt(NINE)]), [
      'good',
    ]);
  });

  it('ignores backups that are dated in the future', () => {
    const ahead = madeAt('2029-01-01', { check: 'damaged' });
    assert.deepEqual(standing([madeAt(NINE), ahead]), ['good']);
  });

  it('is a warning for overdue verifications, an unverified newest backup or a stopped prune', () => {
    const checked: PolicyConfig = { ...HOURLY, verify: { every: '1d' } };
    const old = madeAt('2026-11-20T09:00:00Z');
    assert.deepEqual(standing([old, madeAt(NINE)], checked), ['warning', 'warning checkOverdue']);
    assert.deepEqual(standing([madeAt(EIGHT), madeAt(NINE, { check: 'none' })]), [
      'warning',
      'warning unverified',
    ]);
    const many = Array.from({ length: 30 }, (_, n) =>
      madeAt(Date.parse(NINE) - n * 3_600_000, { bytes: n === 0 ? 10 : 100 }),
    );
    assert.deepEqual(standing(many), ['warning', 'warning pruneStopped']);
  });
});
