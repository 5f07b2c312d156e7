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
import { toHostedBackup } from '../../../../../src/systems/upsun/hosted/backupState';
import { limitsOf, withLifetimes } from '../../../../../src/systems/upsun/hosted/limits';

const backup = (id: string, day: number, more: Record<string, unknown> = {}) =>
  toHostedBackup(
    backupSchema.parse({
      id,
      created_at: `2026-11-${String(day).padStart(2, '0')}T10:00:00+00:00`,
      status: 'CREATED',
      automated: false,
      restorable: true,
      ...more,
    }),
    'main',
  );
const kept = (manual: number, all?: number) =>
  limitsOf(settingsOf(manual, all), { type: 'production' });
const settingsOf = (manual: number | undefined, all?: number) =>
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

  it('is not the one that was restored last, if another can make room', () => {
    const restored = { ...backup('a', 1), restoredAt: 1 };
    const evicted = (...others: typeof three) =>
      backupsAtRisk(forecastQuota([restored, ...others], kept(others.length + 1))).map(
        ({ id }) => id,
      );
    assert.deepEqual(evicted(backup('b', 2), backup('c', 3)), ['b']);
    // The newest restorable backup must stay until the new one exists.
    assert.deepEqual(evicted(backup('c', 3)), ['a']);
  });

  it('is the oldest manual backup, at or above the limit', () => {
    for (const limit of [1, 2, 3]) {
      const seen = forecastQuota(three, kept(limit));
      assert.equal(seen.kind, 'evicts');
      assert.equal(backupsAtRisk(seen)[0]?.id, 'a');
      const line = quotaLine(seen, 'main');
      assert.equal(line.severity, 'warning');
      assert.equal(line.code, 'upsun.evicts');
      assert.ok(line.title.includes('the backup of 2026-11-01 10:00 UTC'), line.title);
      assert.equal(line.destructive, true);
    }
  });

  it('is more than one if the limit was lowered', () => {
    const seen = forecastQuota(three, kept(2));
    assert.deepEqual(
      backupsAtRisk(seen).map(({ id }) => id),
      ['a', 'b'],
    );
    const line = quotaLine(seen, 'main');
    assert.match(line.title, /the backup of 2026-11-01 10:00 UTC and 1 more in main/);
    assert.match(line.detail ?? '', /the backup of 2026-11-02 /);
  });

  const safety = { ...backup('safety', 4), origin: 'safety' } as const;
  const pinned = { ...backup('pinned', 1), pinned: true } as const;
  const replaced = (...args: Parameters<typeof forecastQuota>) =>
    backupsAtRisk(forecastQuota(...args)).map(({ id }) => id);

  it('is a safety backup before an older good one, unless it is being restored', () => {
    assert.deepEqual(replaced([...three, safety], kept(4)), ['safety']);
    assert.deepEqual(replaced([...three, safety], kept(3)), ['safety', 'a']);
    assert.deepEqual(replaced([...three, safety], kept(5)), []);
    assert.deepEqual(replaced([...three, safety], kept(4), 'safety'), ['a']);
    assert.deepEqual(replaced([...three, { ...safety, isNeeded: true }], kept(4)), ['a']);
  });

  it('is never a pinned backup, and the newest good one does not make room for it', () => {
    assert.deepEqual(replaced([pinned, backup('b', 2), backup('c', 3)], kept(3)), ['b']);
    const line = quotaLine(forecastQuota([pinned, backup('c', 3)], kept(2)), 'main');
    assert.equal(line.severity, 'blocker');
    assert.match(line.title, /would replace the backup of 2026-11-01 .* which is pinned/);
  });

  it('is the one whose stated lifetime ends', () => {
    let backups = [...three, safety];
    const stated = withLifetimes(backups, kept(5)).map(
      ({ id, pushedOutAfter }) => [id, pushedOutAfter] as const,
    );
    const seen = new Map<string, number>();
    for (let made = 1; made <= 5; made++) {
      for (const id of replaced(backups, kept(5))) seen.set(id, made);
      backups = [...backups.filter(({ id }) => !seen.has(id)), backup(`new${made}`, 10 + made)];
    }
    assert.deepEqual(seen, new Map(stated));
  });

  it('is none below the limit', () => {
    const seen = forecastQuota(three, kept(4));
    assert.deepEqual(seen, { kind: 'fits', manual: 3, limit: 4 });
    assert.deepEqual(backupsAtRisk(seen), []);
    assert.equal(quotaLine(seen, 'main').severity, 'info');
    assert.match(quotaLine(seen, 'main').detail ?? '', /3 of 4/);
  });

  it('is not derived from a total limit of 0, whose meaning is undocumented', () => {
    assert.deepEqual(forecastQuota(three, kept(4, 0)), {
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
    assert.equal(forecastQuota(others, kept(4)).kind, 'fits');
    assert.equal(backupsAtRisk(forecastQuota(others, kept(3)))[0]?.id, 'a');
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
    const seen = forecastQuota(all, kept(9, 6));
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
    assert.equal(forecastQuota(all, kept(9, 7)).kind, 'fits');
  });

  it('counts for both limits, so that one eviction makes room under the other', () => {
    const auto = backup('auto', 1, { automated: true, created_at: '2026-10-31T00:00:00+00:00' });
    const ids = (manual: number, all: number) =>
      backupsAtRisk(forecastQuota([...three, auto], kept(manual, all))).map(({ id }) => id);
    assert.deepEqual(ids(3, 4), ['a']);
    assert.deepEqual(ids(3, 3), ['auto', 'a']);
    assert.deepEqual(ids(4, 4), ['auto']);
    const line = quotaLine(forecastQuota([...three, auto], kept(3, 3)), 'main');
    assert.match(
      line.detail ?? '',
      /keeps 3 manual .* keeps 3 backups .*environment.* manual and automatic/,
    );
  });

  it('is unknown without a policy for the type, and the plan names the likely one', () => {
    for (const settings of [
      settingsOf(1),
      projectSettingsSchema.parse({ data_retention: null }),
      undefined,
    ]) {
      const seen = forecastQuota(three, limitsOf(settings, { type: 'staging' }));
      assert.equal(seen.kind, 'unknown');
      assert.equal(backupsAtRisk(seen)[0]?.id, 'a');
      const line = quotaLine(seen, 'stage');
      assert.equal(line.severity, 'warning');
      assert.match(line.title, /may replace the backup of 2026-11-01 /);
      assert.match(line.title, /does not report/);
    }
    // The smallest plan keeps two.
    const one = forecastQuota([backup('a', 1)], limitsOf(settingsOf(1), { type: 'staging' }));
    assert.deepEqual(backupsAtRisk(one), []);
    assert.equal(quotaLine(one, 'stage').severity, 'info');
    // Settings that can't be read may keep only one.
    const unread = forecastQuota([backup('a', 1)], limitsOf(undefined, { type: 'staging' }));
    assert.equal(backupsAtRisk(unread)[0]?.id, 'a');
  });

  it('is none without backups, and a policy that keeps none causes a warning', () => {
    assert.equal(forecastQuota([], kept(2)).kind, 'fits');
    const none = forecastQuota([], kept(0));
    assert.equal(none.kind, 'keepsNone');
    assert.equal(quotaLine(none, 'main').severity, 'warning');
  });
});
