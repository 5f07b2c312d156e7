import * as fc from 'fast-check';
import type { PolicyBackup } from '../../../../src/core/backups/policyBackup';
import type { FolderRetention } from '../../../../src/core/config/policy';

export const ZONES = [
  'UTC',
  'Europe/Berlin',
  'America/New_York',
  'Asia/Kolkata',
  'Australia/Lord_Howe',
  'Pacific/Apia',
  'America/Asuncion',
];

/** Unusual days: both clock changes, 29 February, a new year, and a skipped day. */
const ODD_DAYS = [
  '2011-12-30',
  '2024-02-29',
  '2026-03-08',
  '2026-03-29',
  '2026-10-25',
  '2026-11-01',
  '2027-01-01',
].map((day) => Date.parse(day));

/** A time near the others or far away, mostly on an unusual day. */
export const moments = fc.oneof(
  fc
    .tuple(fc.constantFrom(...ODD_DAYS), fc.integer({ min: -60 * 48, max: 60 * 72 }))
    .map(([day, minutes]) => day + minutes * 60_000),
  fc.integer({ min: Date.parse('2024-01-01'), max: Date.parse('2028-01-01') }),
);

const schedule = fc.record({
  interval: fc
    .tuple(fc.constantFrom(1, 1, 1, 2, 3, 7), fc.constantFrom('s', 'm', 'h', 'd', 'w', 'M', 'y'))
    .map(([number, unit]) => `${number}${unit}`),
  count: fc.integer({ min: 1, max: 6 }),
});

export const policies: fc.Arbitrary<FolderRetention> = fc.record(
  {
    schedules: fc.uniqueArray(schedule, { maxLength: 4, selector: ({ interval }) => interval }),
    manualCount: fc.integer({ min: 0, max: 4 }),
    maxBackups: fc.integer({ min: 1, max: 10 }),
    timeZone: fc.constantFrom(...ZONES),
    smallerBy: fc.constantFrom(1, 20, 50, 99, 100),
  },
  { requiredKeys: [] },
);

type Rest = Omit<PolicyBackup, 'id'>;

const oneBackup: fc.Arbitrary<Rest> = fc.record({
  created: moments,
  scheduled: fc.boolean(),
  pinned: fc.constantFrom(false, false, false, false, true),
  check: fc.constantFrom('ok', 'ok', 'ok', 'ok', 'ok', 'ok', 'ok', 'none', 'damaged'),
  missing: fc.constantFrom(false, false, false, false, false, true),
  bytes: fc.constantFrom(0, 1, 99, 100, 101, 200),
  alike: fc.constantFrom('a', 'a', 'b'),
});

/** Fields that only some backups have. */
const more = fc
  .record(
    {
      safety: fc.constant(true as const),
      imported: fc.constant(true as const),
      part: fc.constant(true as const),
      incomplete: fc.constant(['volume/data']),
      restored: moments,
      undated: fc.constantFrom(true, false, false),
      isSingle: fc.boolean(),
    },
    { requiredKeys: [] },
  )
  .map(({ isSingle, undated, ...rest }) => ({
    ...rest,
    ...(undated === true && { undated }),
    ...(rest.part && (isSingle === true ? { singleObjects: rest.part } : { parts: ['volumes'] })),
  }));

/** Backups in random order, some with the same time. */
export const backups: fc.Arbitrary<PolicyBackup[]> = fc
  .array(fc.tuple(oneBackup, fc.option(more, { freq: 1, nil: {} })), { maxLength: 24 })
  .map((all) =>
    all.map(([one, rest], at) => ({
      id: `b${String((at * 7) % 31).padStart(2, '0')}`,
      ...one,
      ...rest,
    })),
  );

/** Intact backups of equal size, so that nothing blocks pruning. */
export const intactBackups: fc.Arbitrary<PolicyBackup[]> = backups.map((all) =>
  all.map((one) => ({ ...one, check: 'ok' as const, missing: false, bytes: 100 })),
);
