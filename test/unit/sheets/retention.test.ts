import assert from 'node:assert/strict';
import { backupsPresentAt, forecastBackups } from '../../../src/core/retention/forecast';
import { policyFormSheet, withPolicyNotices } from '../../../src/sheets/policy';
import {
  backupsOnDateTable,
  retentionPolicyText,
  forecastSummaryText,
} from '../../../src/sheets/retention';
import {
  isUnchanged,
  type PolicyDraft,
  type PolicySubject,
  type ScheduleRow,
  toDraft,
  validateDraft,
  withNextSchedule,
} from '../../../src/webview/policy/draft';
import {
  forecastMarks,
  forecastRange,
  ruleCountsText,
} from '../../../src/webview/policy/forecastMarks';
import { type Span, SPANS, timeRangeOf } from '../../../src/webview/policy/spans';
import { shownRetention } from '../../support/pages/sampleRetention';
import type { RetentionPolicy } from '../../../src/core/ports';

const DAY = 86_400_000;
const policy: RetentionPolicy = {
  schedules: [
    { interval: '1d', count: 7 },
    { interval: '1M', count: 3 },
  ],
  manualCount: 2,
  maxBackups: 20,
};
const kind = (own: RetentionPolicy): PolicySubject => ({
  id: 'production',
  storage: 'platform',
  own,
});
const from = new Date('2026-05-03T10:00:00Z');
const span = (id: Span['id']): Span => SPANS.find((one) => one.id === id) as Span;
const year = timeRangeOf(from, span('year'));

describe('the fields of a retention policy', () => {
  const changed = (change: (draft: PolicyDraft) => void): PolicyDraft => {
    const draft = toDraft(kind(policy));
    change(draft);
    return draft;
  };
  const problems = (change: (draft: PolicyDraft) => void) =>
    validateDraft(changed(change), kind(policy)).problems;

  it('show the current policy, and convert back to the same policy', () => {
    const draft = toDraft(kind(policy));
    assert.deepEqual(
      draft.rows?.map(({ every, unit, kept }) => [every, unit, kept]),
      [
        ['1', 'd', '7'],
        ['1', 'M', '3'],
      ],
    );
    assert.deepEqual(validateDraft(draft, kind(policy)).edited, policy);
    assert.ok(isUnchanged(draft, kind(policy)));
    assert.deepEqual(validateDraft(draft, kind(policy)).problems, {});
  });

  it('count as changed after an edit, and as unchanged when the edit is reverted', () => {
    const draft = changed((d) => (d.lines.maxBackups = '21'));
    assert.ok(!isUnchanged(draft, kind(policy)));
    draft.lines.maxBackups = '20';
    assert.ok(isUnchanged(draft, kind(policy)));
  });

  it('show the reason beside each invalid field', () => {
    const row = (index: number, change: Partial<ScheduleRow>) => (d: PolicyDraft) =>
      Object.assign(d.rows?.[index] ?? {}, change);
    const cases: [(draft: PolicyDraft) => void, string, RegExp][] = [
      [row(0, { every: '' }), 'schedules.0.interval', /Enter a number/],
      [row(0, { every: 'x' }), 'schedules.0.interval', /digits only/],
      [row(0, { every: '0' }), 'schedules.0.interval', /at least 1/],
      [row(1, { unit: 'd' }), 'schedules.1.interval', /1d is used twice/],
      [row(1, { kept: '0' }), 'schedules.1.count', /whole number, at least 1/],
      [row(1, { kept: '-1' }), 'schedules.1.count', /whole number/],
      [row(1, { kept: '1.5' }), 'schedules.1.count', /whole number/],
      [(d) => (d.lines.manualCount = ''), 'manualCount', /Enter a number/],
      [(d) => (d.lines.maxBackups = '0'), 'maxBackups', /at least 1/],
      [(d) => (d.lines.maxBackups = '1'), 'manualCount', /\(2\).*\(1\)/],
    ];
    for (const [change, key, words] of cases) {
      const found = problems(change);
      assert.deepEqual(Object.keys(found), [key], words.source);
      assert.match(found[key] ?? '', words);
      assert.equal(validateDraft(changed(change), kind(policy)).edited, undefined);
    }
  });

  it('may be empty if the platform reports no values', () => {
    const bare = { schedules: [] };
    assert.deepEqual(validateDraft(toDraft(kind(bare)), kind(bare)).problems, {});
    assert.deepEqual(validateDraft(toDraft(kind(bare)), kind(bare)).edited, bare);
  });

  it('keep an unsupported interval, and report it as invalid', () => {
    const odd = { schedules: [{ interval: '90m', count: 1 }] };
    const draft = toDraft(kind(odd));
    assert.match(
      validateDraft(draft, kind(odd)).problems['schedules.0.interval'] ?? '',
      /“90m” is not a valid interval/,
    );
    assert.ok(isUnchanged(draft, kind(odd)));
  });

  it('add a schedule with an interval that is not used yet', () => {
    const draft = {
      ...toDraft(kind(policy)),
      rows: withNextSchedule(withNextSchedule(toDraft(kind(policy)).rows ?? [])),
    };
    assert.deepEqual(
      draft.rows.map((r) => `${r.every}${r.unit}`),
      ['1d', '1M', '1w', '1h'],
    );
    assert.deepEqual(validateDraft(draft, kind(policy)).problems, {});
  });

  it('warn about settings that are valid but probably unintended', () => {
    assert.deepEqual(validateDraft(toDraft(kind(policy)), kind(policy)).warnings, []);
    const tight = changed((d) => (d.lines.maxBackups = '4'));
    assert.match(validateDraft(tight, kind(policy)).warnings.join(), /add up to 12.* is 4/);
  });
});

describe('the timeline of a retention policy', () => {
  const backups = forecastBackups(
    policy,
    [
      { id: 'm1', created: '2026-04-01T00:00:00Z', automated: false },
      { id: 'a1', created: '2026-05-03T03:00:00Z', automated: true },
    ],
    year.from,
    year.until,
  );
  const at = year.until;
  const present = backupsPresentAt(backups, at);

  it('has a mark for each backup that exists on the date, with the rules that keep it', () => {
    const marks = forecastMarks(present, at);
    assert.deepEqual(
      [marks[0], marks.at(-1)].map((mark) => [mark?.style, mark?.text]),
      [
        ['info', 'exists today · manual or safety backup'],
        ['good', 'future · every day · every month'],
      ],
    );
    assert.equal(marks.length, present.length);
  });

  it('counts a backup for each rule that keeps it', () => {
    assert.equal(
      ruleCountsText(present, at),
      'every day: 7 · every month: 3 · manual or safety backup: 1',
    );
  });

  it('begins at the oldest scheduled backup, not at an older manual one', () => {
    assert.deepEqual(forecastRange(present, at), {
      from: present.find(({ automated }) => automated)?.made.getTime(),
      until: at.getTime(),
    });
    assert.equal(forecastRange([], at).from, at.getTime() - DAY);
  });
});

describe('a date on the timeline', () => {
  const at = new Date(from.getTime() + 30 * DAY);
  const three = forecastBackups(
    { schedules: [{ interval: '1d', count: 3 }] },
    [],
    from,
    year.until,
  );
  const one = forecastBackups({ schedules: [{ interval: '1d', count: 1 }] }, [], from, year.until);
  const there = (all: typeof three) =>
    all.filter(({ made, until }) => made <= at && (until === undefined || until > at));

  it('shows the number of backups, and the oldest and the newest', () => {
    const now = there(three);
    assert.match(
      forecastSummaryText(now, at),
      /^3 backups, the oldest .* \(2 days old\), the newest .* \(less than a second old\)$/,
    );
    assert.equal(forecastSummaryText([], at), 'no backup');
    assert.match(forecastSummaryText(there(one), at), /^1 backup, made on \d Jun/);
  });

  it('lists each backup of either policy once, newest first', () => {
    const changes = (now: typeof one, after?: typeof one) =>
      backupsOnDateTable('', there(now), at, { after: after && there(after) }).rows.map(
        ({ cells: [, , , cell] }) => (typeof cell === 'object' ? cell.text : cell),
      );
    const lost = 'only without the change';
    const added = 'only with the change';
    assert.deepEqual(changes(three, one), ['no change', lost, lost]);
    assert.deepEqual(changes(one, three), ['no change', added, added]);
    assert.deepEqual(changes(three), [undefined, undefined, undefined]);
  });
});

describe('the texts of the retention page', () => {
  it('describe a policy', () => {
    assert.equal(retentionPolicyText(policy), '7 daily, 3 monthly; 2 manual; 20 in total.');
    assert.equal(retentionPolicyText({ schedules: [] }), 'No automatic backups.');
  });

  it('describe the result of a change, a concurrent change and a failure', () => {
    const activity = (shown: Parameters<typeof policyFormSheet>[0]) =>
      policyFormSheet(shown).verdict;
    const problem = { message: 'No.', next: 'Do.', code: 'core.planChanged', cancelled: false };
    assert.equal(activity(shownRetention()), undefined);
    assert.equal(activity(shownRetention({ problem }))?.title, 'No.');
    const overtaken = activity(shownRetention({ problem, overtaken: true }));
    assert.match(JSON.stringify(overtaken), /Nothing was saved.*core\.planChanged/);
    const cancelled = activity(shownRetention({ problem: { ...problem, code: 'core.cancelled' } }));
    assert.deepEqual([cancelled?.tone, cancelled?.text], ['warning', 'No.']);
    const values = withPolicyNotices(
      { title: 'shop' },
      shownRetention({ saved: 'staging' }),
      false,
    );
    assert.equal(values.verdict?.title, 'Changed: Staging');
    assert.equal(activity(shownRetention({ busy: 'saving', problem }))?.icon, 'sync');
  });
});
