import assert from 'node:assert/strict';
import type { PolicyBackup } from '../../../../src/core/backups/policyBackup';
import { keepingBackups } from '../../../../src/webview/policy/draft';

describe('the first schedule in the policy form', () => {
  const preset = [{ every: '1', unit: 'd', kept: '7' }];
  const subject = { id: 'cluster', storage: 'backupFolder' } as const;
  const nightly = (length: number) =>
    Array.from({ length }, (_, days) => {
      const created = Date.now() - days * 86_400_000;
      return { id: `day${days}`, created, scheduled: true, check: 'ok' } as PolicyBackup;
    });

  it('is its preset, unless that would delete backups', () => {
    assert.equal(keepingBackups(preset, nightly(3), subject), preset);
    assert.deepEqual(keepingBackups(preset, nightly(10), subject), [{ ...preset[0], kept: '20' }]);
  });
});
