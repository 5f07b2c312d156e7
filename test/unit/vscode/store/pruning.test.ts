import assert from 'node:assert/strict';
import { systemById } from '../../../../src/systems/registry';
import type { PolicyConfig } from '../../../../src/core/config/policy';
import { canPrune, listedOnPlatform, prunesOnPlatform } from '../../../../src/vscode/store/pruning';
import { backupsEvery, POLICY_READ_AT } from '../../../support/pages/samplePolicy';
import { decisionsOf } from '../../../../src/core/policy/prunedStorages';

describe('The place where a policy prunes', () => {
  const schedules: PolicyConfig['schedules'] = [{ interval: '1d', count: 7 }];
  const of = (system: string, policy?: PolicyConfig) => {
    const definition = systemById(system);
    assert.ok(definition);
    const entry = { definition, config: { policy } } as unknown as Parameters<typeof canPrune>[0];
    return { prunes: canPrune(entry), onPlatform: prunesOnPlatform(entry) };
  };

  it('is nowhere without a policy', () => {
    assert.equal(of('consul').prunes, false);
  });

  for (const [system, mode, expected] of [
    ['consul', undefined, { prunes: true, onPlatform: false }],
    ['swarm', undefined, { prunes: true, onPlatform: false }],
    ['ucp', undefined, { prunes: true, onPlatform: false }],
    // UCP's backups on the managers are not pruned, and the backup folder does not reflect them.
    ['ucp', 'api', { prunes: false, onPlatform: true }],
    ['dcos', undefined, { prunes: true, onPlatform: true }],
    ['dcos', 'export', { prunes: true, onPlatform: false }],
    // Upsun has its own retention settings.
    ['upsun', undefined, { prunes: true, onPlatform: true }],
  ] as const) {
    it(`${system}${mode === undefined ? '' : `, mode ${mode}`}`, () => {
      assert.deepEqual(of(system, { schedules, mode }), expected);
    });
  }
});

describe('The editor’s retention decisions', () => {
  const now = new Date(POLICY_READ_AT);
  const inFolder = backupsEvery(24, 2).map((backup) => ({ ...backup, scheduled: false }));
  const onPlatform = inFolder.map((backup) => ({
    ...backup,
    id: `hosted ${backup.id}`,
    hosted: true as const,
  }));
  const decide = (system: string, policy: PolicyConfig) =>
    decisionsOf(
      { definition: systemById(system), config: { policy } } as never,
      [...inFolder, ...onPlatform],
      now,
    );
  const deleted = (system: string, policy: PolicyConfig) =>
    [...decide(system, policy).values()].flatMap(({ id, keep }) => (keep ? [] : id));

  it('apply only keepManual to both the backup folder and the platform', () => {
    assert.deepEqual(deleted('dcos', { keepManual: 1 }), ['hosted b1', 'b1']);
    assert.deepEqual(deleted('dcos', { manualCount: 1, maxBackups: 1 }), []);
    assert.deepEqual(deleted('dcos', { manualCount: 1, mode: 'export' }), ['b1']);
  });

  it('keep the backups of a platform that does not allow deleting, and say so', () => {
    assert.deepEqual(deleted('ucp', { keepManual: 1, mode: 'api' }), ['b1']);
    assert.match(
      decide('ucp', {}).get('hosted b1')?.why ?? '',
      /does not let other programs delete/,
    );
  });

  it('use no listing that may be outdated', () => {
    const listed = (minutesAgo: number, more = {}) =>
      listedOnPlatform(
        { backups: [], answered: now.getTime() - minutesAgo * 60_000, ...more },
        now,
      );
    assert.deepEqual(listed(10), []);
    assert.equal(listed(20), undefined);
    assert.equal(listed(-20), undefined);
    assert.equal(listed(0, { error: { code: 'dcos.unreachable' } }), undefined);
  });
});
