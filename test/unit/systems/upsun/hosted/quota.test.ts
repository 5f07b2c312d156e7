import assert from 'node:assert/strict';
import {
  forecastQuota,
  backupsAtRisk,
  quotaLine,
} from '../../../../../src/systems/upsun/hosted/quota';
import {
  backupSchema,
  projectSettingsSchema,
} from '../../../../../src/systems/upsun/api/apiSchemas';

const backup = (id: string, day: number, more: Record<string, unknown> = {}) =>
  backupSchema.parse({
    id,
    created_at: `2026-11-${String(day).padStart(2, '0')}T10:00:00+00:00`,
    status: 'CREATED',
    automated: false,
    restorable: true,
    ...more,
  });
const kept = (manual: number | undefined, all?: number) =>
  projectSettingsSchema.parse({
    data_retention: {
      production: {
        ...(all === undefined ? {} : { max_backups: all }),
        ...(manual === undefined ? {} : { default_config: { manual_count: manual, schedule: [] } }),
      },
    },
  });

describe('Upsun: the backup that a new one evicts', () => {
  // Not in the order of their age, as a listing may be.
  const three = [backup('b', 2), backup('a', 1), backup('c', 3)];

  it('is the oldest manual backup, at or above the limit', () => {
    for (const limit of [1, 2, 3]) {
      const seen = forecastQuota(three, kept(limit), 'production');
      assert.equal(seen.kind, 'evicts');
      assert.equal(backupsAtRisk(seen)[0]?.id, 'a');
      const line = quotaLine(seen, 'main');
      assert.equal(line.severity, 'warning');
      assert.equal(line.code, 'upsun.evicts');
      assert.ok(line.title.includes('backup a (2026-11-01 10:00 UTC)'), line.title);
      assert.equal(line.destructive, true);
    }
  });

  it('is more than one if the limit was lowered', () => {
    const seen = forecastQuota(three, kept(2), 'production');
    assert.deepEqual(
      backupsAtRisk(seen).map(({ id }) => id),
      ['a', 'b'],
    );
    const line = quotaLine(seen, 'main');
    assert.match(line.title, /backup a \(.*\) and 1 more of main/);
    assert.match(line.detail ?? '', /backup b \(/);
  });

  it('is none below the limit', () => {
    const seen = forecastQuota(three, kept(4), 'production');
    assert.deepEqual(seen, { kind: 'fits', manual: 3, limit: 4 });
    assert.deepEqual(backupsAtRisk(seen), []);
    assert.equal(quotaLine(seen, 'main').severity, 'info');
    assert.match(quotaLine(seen, 'main').detail ?? '', /3 of 4/);
  });

  it('is not derived from a total limit of 0, whose meaning is undocumented', () => {
    assert.deepEqual(forecastQuota(three, kept(4, 0), 'production'), {
      kind: 'fits',
      manual: 3,
      limit: 4,
    });
  });

  it('is neither an automated backup nor one that is already being deleted', () => {
    const others = [
      backup('auto', 1, { automated: true }),
      backup('going', 1, { status: 'DELETING' }),
      ...three,
    ];
    assert.equal(forecastQuota(others, kept(4), 'production').kind, 'fits');
    assert.equal(backupsAtRisk(forecastQuota(others, kept(3), 'production'))[0]?.id, 'a');
  });

  it('is the oldest of all backups if the total limit is reached', () => {
    const automated = [1, 2, 3].map((day) =>
      backup(`auto${day}`, day, {
        automated: true,
        // This time has another zone offset than the others, and would be the newest if compared as text.
        created_at: `2026-11-0${day}T11:00:00+02:00`,
      }),
    );
    const all = [...automated, ...three];
    const seen = forecastQuota(all, kept(9, 6), 'production');
    assert.equal(seen.kind, 'evicts');
    assert.deepEqual(
      backupsAtRisk(seen).map(({ id }) => id),
      ['auto1'],
    );
    const { detail = '', destructive } = quotaLine(seen, 'main');
    assert.match(
      detail,
      /\b6 backups .*environment.* manual and automatic.* has 6\b.* expect .*delete the oldest/,
    );
    assert.equal(destructive, true);
    assert.equal(forecastQuota(all, kept(9, 7), 'production').kind, 'fits');
  });

  it('counts for both limits, so that one eviction makes room under the other', () => {
    const auto = backup('auto', 1, { automated: true, created_at: '2026-10-31T00:00:00+00:00' });
    const ids = (manual: number, all: number) =>
      backupsAtRisk(forecastQuota([...three, auto], kept(manual, all), 'production')).map(
        ({ id }) => id,
      );
    assert.deepEqual(ids(3, 4), ['a']);
    assert.deepEqual(ids(3, 3), ['auto', 'a']);
    assert.deepEqual(ids(4, 4), ['auto']);
    const line = quotaLine(forecastQuota([...three, auto], kept(3, 3), 'production'), 'main');
    assert.match(
      line.detail ?? '',
      /keeps 3 manual .* keeps 3 backups .*environment.* manual and automatic/,
    );
  });

  it('is unknown without a policy for the type, and the plan names the likely one', () => {
    for (const settings of [
      kept(1),
      projectSettingsSchema.parse({ data_retention: null }),
      undefined,
    ]) {
      const seen = forecastQuota(three, settings, 'staging');
      assert.equal(seen.kind, 'unknown');
      assert.equal(backupsAtRisk(seen)[0]?.id, 'a');
      const line = quotaLine(seen, 'stage');
      assert.equal(line.severity, 'warning');
      assert.match(line.title, /may replace backup a/);
      assert.match(line.title, /does not report/);
    }
    // The smallest plan keeps two.
    const one = forecastQuota([backup('a', 1)], undefined, 'staging');
    assert.deepEqual(backupsAtRisk(one), []);
    assert.equal(quotaLine(one, 'stage').severity, 'info');
  });

  it('is none without backups, and a policy that keeps none causes a warning', () => {
    assert.equal(forecastQuota([], kept(2), 'production').kind, 'fits');
    const none = forecastQuota([], kept(0), 'production');
    assert.equal(none.kind, 'keepsNone');
    assert.equal(quotaLine(none, 'main').severity, 'warning');
  });
});
