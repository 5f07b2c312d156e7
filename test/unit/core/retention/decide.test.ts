import assert from 'node:assert/strict';
import type { PolicyBackup } from '../../../../src/core/backups/policyBackup';
import { decideRetention } from '../../../../src/core/retention/decide';
import type { FolderRetention } from '../../../../src/core/config/policy';

const NOW = new Date('2026-11-22T12:00:00Z');

function backup(created: string, more: Partial<PolicyBackup> = {}): PolicyBackup {
  return {
    id: created,
    created: Date.parse(created),
    scheduled: true,
    pinned: false,
    check: 'ok',
    missing: false,
    bytes: 1000,
    alike: '',
    ...more,
  };
}

function rows(policy: FolderRetention | undefined, backups: readonly PolicyBackup[], now = NOW) {
  return decideRetention(policy, backups, now).decisions.map(
    ({ id, keep, keptBy, why }) => `${keep ? '+' : '-'} ${id} [${keptBy.join(' ')}] ${why}`,
  );
}

describe('Retention: the decision', () => {
  it('keeps the newest backup of each of the newest intervals that have one, with reasons', () => {
    const policy = {
      schedules: [
        { interval: '1d', count: 2 },
        { interval: '1M', count: 3 },
      ],
    };
    const given = [
      backup('2026-11-22T01:00:00Z'),
      backup('2026-11-22T09:00:00Z'),
      backup('2026-11-20T09:00:00Z'),
      backup('2026-11-18T09:00:00Z'),
      backup('2026-10-31T23:59:00Z'),
      backup('2026-10-30T09:00:00Z'),
      backup('2025-12-30T09:00:00Z'),
      backup('2025-11-30T09:00:00Z'),
    ];
    assert.deepEqual(rows(policy, given), [
      '- 2026-11-22T01:00:00Z [] there is a newer backup of the same day, month',
      '+ 2026-11-22T09:00:00Z [1d 1M] the daily backup of 22 November (the last 2 are kept), the monthly backup of November 2026 until a newer one takes its place',
      '+ 2026-11-20T09:00:00Z [1d] the daily backup of 20 November (the last 2 are kept)',
      '- 2026-11-18T09:00:00Z [] the policy keeps only 2 daily backups, there is a newer backup of the same month',
      '+ 2026-10-31T23:59:00Z [1M] the monthly backup of October 2026 (the last 3 are kept)',
      '- 2026-10-30T09:00:00Z [] the policy keeps only 2 daily backups, there is a newer backup of the same month',
      '+ 2025-12-30T09:00:00Z [1M] the monthly backup of December 2025 (the last 3 are kept)',
      '- 2025-11-30T09:00:00Z [] the policy keeps only 2 daily backups, 3 monthly backups',
    ]);
  });

  const ids = (policy: FolderRetention, all: readonly PolicyBackup[], now = NOW) =>
    decideRetention(policy, all, now)
      .decisions.filter(({ keep }) => keep)
      .map(({ id }) => id);
  const daily = (count: number, timeZone?: string) => ({
    schedules: [{ interval: '1d', count }],
    ...(timeZone === undefined ? {} : { timeZone }),
  });

  it('gives a reason for manual, pinned, set-aside and surplus backups', () => {
    const byHand = { scheduled: false };
    const given = [
      backup('2026-11-22T13:00:00Z', byHand),
      backup('2026-11-22T11:00:00Z', byHand),
      backup('2026-11-21T11:00:00Z', byHand),
      backup('2026-11-20T11:00:00Z', { ...byHand, pinned: true }),
      backup('2026-11-19T11:00:00Z', { ...byHand, check: 'damaged' }),
      backup('2026-11-18T11:00:00Z', { ...byHand, missing: true }),
      backup('2026-11-17T11:00:00Z', byHand),
    ];
    assert.deepEqual(rows({ manualCount: 1 }, given), [
      '+ 2026-11-22T13:00:00Z [future] its date is in the future: kept until then',
      '+ 2026-11-22T11:00:00Z [manual] made by hand (only the last is kept)',
      '- 2026-11-21T11:00:00Z [] the policy keeps only 1 backup made by hand',
      '+ 2026-11-20T11:00:00Z [pin] pinned',
      '+ 2026-11-19T11:00:00Z [damaged] damaged: kept until you delete it',
      '+ 2026-11-18T11:00:00Z [missing] its file is missing: kept until you delete it',
      '- 2026-11-17T11:00:00Z [] the policy keeps only 1 backup made by hand',
    ]);
    const [, , third, , , , last] = rows({ maxBackups: 2 }, given);
    assert.equal(third, '+ 2026-11-21T11:00:00Z [manual] made by hand');
    assert.equal(last, '- 2026-11-17T11:00:00Z [] the policy keeps only 2 backups in total');
    const [, newest] = rows({ manualCount: 0 }, given);
    assert.match(newest ?? '', /\[newestVerified\] the newest complete and verified backup/);
  });

  it('counts a backup only against those of the same scope and origin', () => {
    const kinds = [{}, { part: true }, { safety: true }, { part: true, safety: true }] as const;
    const given = ['20', '19', '18'].flatMap((day) =>
      kinds.map((kind, hour) =>
        backup(`2026-11-${day}T1${hour}:00:00Z`, { scheduled: false, ...kind }),
      ),
    );
    assert.deepEqual(rows({ manualCount: 2 }, given).slice(4), [
      '+ 2026-11-19T10:00:00Z [manual] made by hand (the last 2 are kept)',
      '+ 2026-11-19T11:00:00Z [manual] made by hand, of a part (the last 2 are kept)',
      '+ 2026-11-19T12:00:00Z [manual] made as a safety backup (the last 2 are kept)',
      '+ 2026-11-19T13:00:00Z [manual] made as a safety backup, of a part (the last 2 are kept)',
      '- 2026-11-18T10:00:00Z [] the policy keeps only 2 backups made by hand',
      '- 2026-11-18T11:00:00Z [] the policy keeps only 2 backups made by hand, of a part',
      '- 2026-11-18T12:00:00Z [] the policy keeps only 2 backups made as a safety backup',
      '- 2026-11-18T13:00:00Z [] the policy keeps only 2 backups made as a safety backup, of a part',
    ]);
  });

  it('keeps the newest complete backup and the last restored one, and counts them in the limit', () => {
    const part = { scheduled: false, part: true, singleObjects: true } as const;
    const given = [
      backup('2026-11-22T10:00:00Z', part),
      backup('2026-11-21T10:00:00Z', part),
      backup('2026-11-20T10:00:00Z', { scheduled: false }),
      backup('2026-11-19T10:00:00Z', { scheduled: false, restored: 2 }),
      backup('2026-11-18T10:00:00Z', { scheduled: false, restored: 1 }),
    ];
    assert.deepEqual(rows({ maxBackups: 3 }, given), [
      '+ 2026-11-22T10:00:00Z [manual] made by hand, of a part',
      '- 2026-11-21T10:00:00Z [] the policy keeps only 3 backups in total',
      '+ 2026-11-20T10:00:00Z [manual] made by hand',
      '+ 2026-11-19T10:00:00Z [manual] made by hand',
      '- 2026-11-18T10:00:00Z [] the policy keeps only 3 backups in total',
    ]);
    const [first, , third, fourth] = rows({ manualCount: 0 }, given);
    assert.equal(first, '- 2026-11-22T10:00:00Z [] backups made by hand, of a part are not kept');
    assert.match(third ?? '', /^\+ .*\[newestVerified\]/);
    assert.match(fourth ?? '', /^\+ .*\[restored\] .*last restored .*always kept/);
  });

  it('keeps the newest restorable backup although a safety backup is newer', () => {
    const given = [
      backup('2026-11-22T10:00:00Z', { scheduled: false, safety: true }),
      backup('2026-11-21T10:00:00Z'),
    ];
    assert.deepEqual(
      rows({ maxBackups: 1 }, given).map((row) => row[0]),
      ['+', '+'],
    );
  });

  it('counts imports apart from the backups that were made here', () => {
    const given = [
      backup('2026-11-22T11:00:00Z', { scheduled: false, imported: true }),
      backup('2026-11-21T10:00:00Z', { scheduled: false }),
      backup('2026-11-20T10:00:00Z', { scheduled: false, imported: true }),
    ];
    assert.deepEqual(
      rows({ manualCount: 1 }, given).map((row) => row[0]),
      ['+', '+', '-'],
    );
  });

  it('keeps a backup without a known time, and does not count it', () => {
    const given = [
      backup('2026-11-22T11:00:00Z', { scheduled: false, undated: true, check: 'none' }),
      backup('2026-11-21T10:00:00Z', { scheduled: false }),
      backup('2026-11-20T10:00:00Z', { scheduled: false }),
    ];
    assert.deepEqual(rows({ manualCount: 1 }, given), [
      '+ 2026-11-22T11:00:00Z [undated] its time is not known: kept until a verification finds it',
      '+ 2026-11-21T10:00:00Z [manual] made by hand (only the last is kept)',
      '- 2026-11-20T10:00:00Z [] the policy keeps only 1 backup made by hand',
    ]);
  });

  it('keeps an incomplete backup for its interval only if there is no complete one', () => {
    const incomplete = ['volume/data'];
    const given = [
      backup('2026-11-22T10:00:00Z', { incomplete }),
      backup('2026-11-22T09:00:00Z', { incomplete }),
      backup('2026-11-21T10:00:00Z', { incomplete }),
      backup('2026-11-21T09:00:00Z'),
      backup('2026-11-21T08:00:00Z'),
      backup('2026-11-20T10:00:00Z', { incomplete }),
    ];
    assert.deepEqual(rows(daily(2), given), [
      '+ 2026-11-22T10:00:00Z [1d] the daily backup of 22 November (the last 2 are kept)',
      '- 2026-11-22T09:00:00Z [] there is a newer backup of the same day',
      '- 2026-11-21T10:00:00Z [] it is incomplete, and there is a complete backup of the same day',
      '+ 2026-11-21T09:00:00Z [1d] the daily backup of 21 November (the last 2 are kept)',
      '- 2026-11-21T08:00:00Z [] there is a newer backup of the same day',
      '- 2026-11-20T10:00:00Z [] the policy keeps only 2 daily backups',
    ]);
    // The last complete backup is kept, however many incomplete ones follow.
    const nights = Array.from({ length: 9 }, (_, day) =>
      backup(`2026-11-1${day}T00:00:00Z`, day === 0 ? {} : { incomplete }),
    );
    const [last] = rows(daily(3), nights);
    assert.match(last ?? '', /^\+ .*\[newestVerified\]/);
  });

  it('keeps all scheduled backups without schedules, and everything without a policy', () => {
    const given = [backup('2020-01-01T00:00:00Z'), backup('2026-11-22T00:00:00Z')];
    assert.equal(ids({ schedules: [], manualCount: 0 }, given).length, 2);
    assert.equal(ids({ maxBackups: 1 }, given).length, 1);
    for (const policy of [undefined, {}, { timeZone: 'Europe/Berlin' }, { schedules: [] }]) {
      const { decisions, stopped } = decideRetention(policy, given, NOW);
      assert.equal(stopped?.code, 'noPolicy');
      assert.ok(decisions.every(({ keep }) => keep));
    }
  });

  it('explains a guard with its reason, the next step and what would be deleted', () => {
    // Uses three backups, because the older of two may be the newest verified one, which is always kept.
    const third = backup('2026-11-19T00:00:00Z');
    const old = backup('2026-11-20T00:00:00Z');
    const told = (more: Partial<PolicyBackup>, policy: FolderRetention = daily(1)) => {
      const { decisions, stopped } = decideRetention(
        policy,
        [third, old, backup('2026-11-22T00:00:00Z', more)],
        NOW,
      );
      assert.ok(decisions[0]);
      assert.equal(decisions[0].keep, stopped !== undefined);
      return `${stopped?.text ?? 'goes'} ${stopped?.next ?? ''} ${decisions[0].why}`;
    };
    assert.match(told({}), /^goes {2}the policy keeps only 1 daily backup$/);
    const unverified = told({ check: 'none' });
    assert.match(unverified, /22 November, 00:00.* never verified.* Verify/);
    assert.match(
      unverified,
      /kept for now.* would be deleted .*the policy keeps only 1 daily backup$/,
    );
    assert.match(told({ bytes: 499 }), /\b50% smaller .*previous .*20 November, 00:00/);
    assert.match(told({ bytes: 500 }), /^goes/);
    assert.match(told({ bytes: 899 }, { ...daily(1), smallerBy: 10 }), /The limit is 10%/);
    assert.match(told({ bytes: 1, alike: 'another kind' }), /^goes/);
    for (const [more, code] of [
      [{ check: 'damaged' }, 'newestDamaged'],
      [{ missing: true }, 'newestMissing'],
    ] as const) {
      const all = [third, old, backup('2026-11-22T00:00:00Z', more)];
      assert.equal(decideRetention(daily(1), all, NOW).stopped?.code, code);
    }
  });

  it('keeps one backup for each month of 28 to 31 days, including 29 February', () => {
    const days = Array.from({ length: 3 * 366 }, (_, day) =>
      backup(new Date(Date.UTC(2026, 0, 1 + day, 3)).toISOString()),
    );
    const monthly = { schedules: [{ interval: '1M', count: 40 }] };
    const left = ids(monthly, days, new Date('2029-02-01T00:00:00Z')).map((id) => id.slice(0, 10));
    for (const day of ['2026-01-31', '2026-02-28', '2026-04-30', '2028-02-29', '2028-12-31']) {
      assert.ok(left.includes(day), day);
    }
    assert.equal(left.length, 37);
  });

  for (const [zone, short, long] of [
    ['Europe/Berlin', '2026-03-29', '2026-10-25'],
    ['America/New_York', '2026-03-08', '2026-11-01'],
  ] as const) {
    it(`keeps one backup for each day of 23 or 25 hours in ${zone}`, () => {
      for (const [day, hours] of [
        [short, 23],
        [long, 25],
      ] as const) {
        const noon = Date.parse(`${day}T12:00:00Z`);
        const hourly = Array.from({ length: 96 }, (_, at) =>
          backup(new Date(noon + (at - 48) * 3_600_000).toISOString()),
        );
        const left = ids(daily(9, zone), hourly, new Date(noon + 48 * 3_600_000)).map(Date.parse);
        const lengths = left.slice(1).map((time, at) => (time - (left[at] ?? NaN)) / 3_600_000);
        assert.equal(lengths.filter((length) => length === hours).length, 1, day);
        assert.ok(lengths.slice(0, -1).every((length) => length === 24 || length === hours));
      }
    });
  }

  it('deletes nothing after the clock is set back a day, and counts later backups in time', () => {
    const before = ['20', '21', '22'].map((day) => backup(`2026-11-${day}T10:00:00Z`));
    const back = new Date('2026-11-21T12:00:00Z');
    assert.deepEqual(ids(daily(3), before, back).length, 3);
    const again = [...before, backup('2026-11-21T11:30:00Z')];
    assert.deepEqual(ids(daily(3), again, back), [
      '2026-11-20T10:00:00Z',
      '2026-11-22T10:00:00Z',
      '2026-11-21T11:30:00Z',
    ]);
    assert.match(rows(daily(3), again, back)[2] ?? '', /\[future\]/);
    assert.match(rows(daily(3), again)[2] ?? '', /\[1d\] the daily backup of 22 November/);
  });

  it('keeps hourly, daily, weekly, monthly and yearly backups over ten years', () => {
    const policy: FolderRetention = {
      timeZone: 'Europe/Berlin',
      schedules: [
        { interval: '1h', count: 24 },
        { interval: '1d', count: 7 },
        { interval: '1w', count: 4 },
        { interval: '1M', count: 12 },
        { interval: '1y', count: 5 },
      ],
    };
    const end = Date.parse('2026-11-22T12:00:00Z');
    const hourly = Array.from({ length: 87_660 }, (_, at) =>
      backup(new Date(end - at * 3_600_000).toISOString()),
    );
    const { decisions } = decideRetention(policy, hourly, NOW);
    const held = (by: string) => decisions.filter(({ keptBy }) => keptBy.includes(by)).length;
    assert.deepEqual(['1h', '1d', '1w', '1M', '1y'].map(held), [24, 7, 4, 12, 5]);
    const day = (id: string) => id.slice(0, 16);
    assert.deepEqual(
      decisions.filter(({ keptBy }) => keptBy.includes('1y')).map(({ id }) => day(id)),
      // The last hour of a year in Berlin starts at 22:00 UTC.
      ['2026-11-22T12:00', ...[2025, 2024, 2023, 2022].map((year) => `${year}-12-31T22:00`)],
    );
    assert.deepEqual(
      decisions.filter(({ keptBy }) => keptBy.includes('1w')).map(({ id }) => day(id)),
      ['2026-11-22T12:00', '2026-11-15T22:00', '2026-11-08T22:00', '2026-11-01T22:00'],
    );
    assert.match(decisions[0]?.why ?? '', /the week of 16 November until a newer one/);
    assert.match(
      decisions[0]?.why ?? '',
      /the hourly backup of 22 November, 13:00 \(the last 24 are kept\)/,
    );
  });

  it('decides about 10,000 backups in any order within two seconds', () => {
    const policy = {
      schedules: [
        { interval: '1h', count: 24 },
        { interval: '1d', count: 365 },
      ],
    };
    const many = Array.from({ length: 10_000 }, (_, at) =>
      backup(new Date(NOW.getTime() - ((at * 7919) % 10_000) * 3_600_000).toISOString()),
    );
    const zoned = { ...policy, timeZone: 'Europe/Berlin', manualCount: 5 };
    const started = process.cpuUsage();
    const { decisions } = decideRetention(zoned, many, NOW);
    const { user, system } = process.cpuUsage(started);
    const took = (user + system) / 1000;
    assert.equal(decisions.filter(({ keep }) => keep).length, 24 + 365 - 2);
    assert.ok(took < 2000, `${took} ms of the processor`);
  });
});

describe('Retention: a pause of the backups', () => {
  it('costs no more backups than were made since, however long it was', () => {
    const given = ['10-07', '10-08', '10-09', '11-22'].map((day) =>
      backup(`2026-${day}T02:00:00Z`),
    );
    const decided = rows({ schedules: [{ interval: '1d', count: 3 }] }, given);
    assert.deepEqual(decided.map((row) => row.slice(0, 12)).sort(), [
      '+ 2026-10-08',
      '+ 2026-10-09',
      '+ 2026-11-22',
      '- 2026-10-07',
    ]);
  });
});
