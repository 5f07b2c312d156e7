import assert from 'node:assert/strict';
import type { ClusterConfig } from '../../../src/core/config/parse';
import type { Manifest } from '../../../src/core/model/manifest';
import { decideRetention } from '../../../src/core/retention/decide';
import { factsWithValues } from '../../../src/core/model/sheet';
import { retentionSection } from '../../../src/sheets/backupRetention';
import { sampleBackup } from '../../support/editor/entries';
import type { PolicyBackup } from '../../../src/core/backups/policyBackup';

describe('The retention on the page of a backup', () => {
  /** A Sunday. */
  const created = '2026-05-03T12:00:00Z';
  const now = new Date('2026-05-03T13:00:00Z');
  const daily = { interval: '1d', count: 7 };

  function textsOf(
    policy: ClusterConfig['policy'],
    fields: Partial<Manifest> = {},
    more: Partial<PolicyBackup> = {},
  ): string {
    const verification = { at: created, by: '', result: 'ok' } as const;
    const backup = {
      ...sampleBackup({ created, verification, origin: { kind: 'schedule' }, ...fields }),
      ...more,
    };
    const [decision] = decideRetention(policy, [backup], now).decisions;
    const { facts } = retentionSection(
      backup,
      decision,
      { policy, backups: [backup], key: '' },
      now,
    );
    return factsWithValues(facts)
      .map(([, value]) => value)
      .join('; ');
  }

  it('names the day, and the schedule that keeps it longest', () => {
    assert.match(
      textsOf({ at: '12:00', schedules: [daily] }),
      /^Until about 1[01] May, by the daily schedule; Scheduled backups: 7 daily$/,
    );
    assert.match(
      textsOf({ at: '12:00', schedules: [{ interval: '1w', count: 4 }, daily] }),
      /^Until about 2[56] May, by the weekly schedule/,
    );
  });

  it('names the reason that outlasts the schedules, and not the end of the forecast', () => {
    const restored = { restored: now.getTime() };
    assert.match(
      textsOf({ schedules: [daily] }, {}, restored),
      /^At least until another backup is restored;/,
    );
  });

  it('promises no day where no schedule decides', () => {
    const manual = { origin: { kind: 'manual' } } as const;
    assert.match(textsOf({ schedules: [daily] }, manual), /^Until you delete it/);
    assert.match(textsOf({ maxBackups: 9 }, manual), /^At least until .* more than 9 backups/);
    assert.match(textsOf(undefined), /^Until you delete it/);
    assert.match(textsOf({ manualCount: 3 }, manual), /^Until 3 more manual backups are made/);
  });

  it('does not promise to keep a restored backup that the platform can delete', () => {
    const policy = { keepManual: '1w' } as const;
    const conditionOf = (facts: Partial<PolicyBackup>) => {
      const manual = sampleBackup({ created, origin: { kind: 'manual' } });
      const backup: PolicyBackup = { ...manual, hosted: true, restored: now.getTime(), ...facts };
      const [decision] = decideRetention(policy, [backup], now).decisions;
      const cluster = { policy, backups: [backup], key: '' };
      return factsWithValues(retentionSection(backup, decision, cluster, now).facts)[0]?.[2].detail;
    };
    assert.match(conditionOf({}) ?? '', /the last restored backup is always kept\.$/);
    for (const end of [{ pushedOutAfter: 1 }, { isLimitUnknown: true }, { expires: 2e12 }] as const)
      assert.equal(
        conditionOf(end),
        'For now, the policy does not delete it: the last restored backup is kept only as long as the platform allows.',
      );
  });

  it('names whatever ends a manual backup first', () => {
    const kept = (policy: ClusterConfig['policy'], facts: Partial<PolicyBackup>) =>
      textsOf(policy, { origin: { kind: 'manual' } }, { hosted: true, ...facts });
    assert.match(kept({ keepManual: '1w' }, {}), /^Until 1[01] May; Manual backups: for a week$/);
    assert.match(kept(undefined, { pushedOutAfter: 2 }), /^Until 2 more manual backups are made;/);
    assert.match(kept({ keepManual: 1 }, { pushedOutAfter: 2 }), /^Until 1 more manual backup is/);
    assert.match(
      kept({ keepManual: '1w' }, { pushedOutAfter: 2 }),
      /^Until 1[01] May, or until 2 more/,
    );
    assert.match(
      kept({ keepManual: '1w' }, { expires: Date.parse('2026-05-05T12:00Z') }),
      /^Until [56] May;/,
    );
    assert.match(kept({ keepManual: 1 }, { pinned: true, pushedOutAfter: 2 }), /^Until 2 more/);
    assert.match(
      kept({ keepManual: 1 }, { foreign: true }),
      /^Until you or the platform delete it/,
    );
    assert.match(
      kept(undefined, { isLimitUnknown: true }),
      /a limit that the platform does not report/,
    );
  });
});
