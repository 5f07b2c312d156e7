import assert from 'node:assert/strict';
import type { PolicyBackup } from '../../../../src/core/policy/policyBackup';
import { deletionWarnings } from '../../../../src/core/retention/guards';

const NOW = new Date('2026-11-22T12:00:00Z');

function backup(id: string, more: Partial<PolicyBackup> = {}): PolicyBackup {
  const rest = { scheduled: false, pinned: false, missing: false, bytes: 1, alike: '' };
  return { id, created: NOW.getTime() - 1, check: 'ok', ...rest, ...more };
}

describe('The warning before a manual deletion', () => {
  it('appears for the last restorable backup, not counting partial, incomplete or damaged ones', () => {
    const others = [
      backup('part', { part: true }),
      backup('incomplete', { incomplete: ['volume/data'] }),
      backup('damaged', { check: 'damaged' }),
      backup('missing', { missing: true }),
      backup('unread', { check: 'none' }),
    ];
    const all = [...others, backup('whole')];
    assert.match(
      deletionWarnings('whole', all, NOW)[0]?.title ?? '',
      /last backup .*cluster .*can be restored/,
    );
    for (const { id } of others) assert.deepEqual(deletionWarnings(id, all, NOW), []);
    assert.deepEqual(deletionWarnings('whole', [...all, backup('another')], NOW), []);
  });

  it('appears for the backup that the cluster was last restored from', () => {
    const all = [backup('a', { restored: 1 }), backup('b', { restored: 2 }), backup('c')];
    assert.deepEqual(deletionWarnings('a', all, NOW), []);
    assert.equal(deletionWarnings('b', all, NOW)[0]?.code, 'vault.lastRestored');
  });
});
