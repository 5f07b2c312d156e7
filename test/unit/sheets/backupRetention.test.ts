import assert from 'node:assert/strict';
import type { ClusterConfig } from '../../../src/core/config/parse';
import type { Manifest } from '../../../src/core/manifest';
import { decideRetention } from '../../../src/core/retention/decide';
import { factsWithValues } from '../../../src/core/sheet';
import { retentionSection } from '../../../src/sheets/backupRetention';
import { sampleBackup } from '../../support/editor/entries';

describe('The retention on the page of a backup', () => {
  /** A Sunday. */
  const created = '2026-05-03T12:00:00Z';
  const now = new Date('2026-05-03T13:00:00Z');
  const daily = { interval: '1d', count: 7 };

  function textsOf(policy: ClusterConfig['policy'], fields: Partial<Manifest> = {}): string {
    const verification = { at: created, by: '', result: 'ok' } as const;
    const backup = sampleBackup({ created, verification, origin: { kind: 'schedule' }, ...fields });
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
      /^Until about 1[01] May, by the daily schedule; Keeps 7 daily$/,
    );
    assert.match(
      textsOf({ at: '12:00', schedules: [{ interval: '1w', count: 4 }, daily] }),
      /^Until about 2[56] May, by the weekly schedule/,
    );
  });

  it('promises no day where no schedule decides', () => {
    const manual = { origin: { kind: 'manual' } } as const;
    assert.match(textsOf({ schedules: [daily] }, manual), /^Until you delete it/);
    assert.match(textsOf({ maxBackups: 9 }, manual), /^At least until .* more than 9 backups/);
    assert.match(textsOf(undefined), /^Until you delete it/);
    assert.match(textsOf({ manualCount: 3 }, manual), /^Until newer backups replace it: .*1 of 3/);
  });
});
