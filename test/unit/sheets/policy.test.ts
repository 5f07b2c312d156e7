import assert from 'node:assert/strict';
import { applicableEntries } from '../../../src/core/model/sheet';
import { NIGHTLY } from '../../../src/runtime/setup/nightlySchedule';
import { policyFormSheet, withPolicyNotices } from '../../../src/sheets/policy';
import { forecastPolicy, policyChangeText, prunedTable } from '../../../src/sheets/policyForecast';
import {
  fieldLabel,
  frequencyOf,
  isUnchanged,
  type PolicyDraft,
  type PolicySubject,
  presetOf,
  PRESETS,
  toDraft,
  validateDraft,
  valueSourceText,
  withPreset,
} from '../../../src/webview/policy/draft';
import { spansFor } from '../../../src/webview/policy/spans';
import { POLICY_READ_AT, backupsEvery, shownPolicy } from '../../support/pages/samplePolicy';

const shown = shownPolicy();
const { own, inherited } = shown;
const bare: PolicySubject = { id: 'cluster', storage: 'backupFolder' };
const subject = { ...bare, own, inherited };
const from = new Date(POLICY_READ_AT);
const changed = (change: (draft: PolicyDraft) => void): PolicyDraft => {
  const draft = toDraft(subject);
  change(draft);
  return draft;
};

describe('the fields of a cluster’s policy', () => {
  it('show the cluster’s own policy, and convert back to the same policy', () => {
    assert.ok(isUnchanged(toDraft(subject), subject));
    assert.deepEqual(validateDraft(toDraft(subject), subject).edited, own);
    assert.deepEqual(validateDraft(toDraft(bare), bare).edited, {});
  });

  it('show the reason beside each invalid field', () => {
    const cases: [(draft: PolicyDraft) => void, string, RegExp][] = [
      [(d) => (d.lines.timeZone = 'Berlin/Europe'), 'timeZone', /Europe\/Berlin/],
      [(d) => (d.lines.at = '2:30'), 'at', /02:30/],
      [(d) => (d.lines.jitter = '5'), 'jitter', /unit/],
      [(d) => (d.lines.retries = '21'), 'retries', /20 or less/],
      [(d) => (d.lines.smallerBy = '0'), 'smallerBy', /1 to 100/],
      [(d) => (d.lines.rate = '0'), 'rate', /above 0/],
      [(d) => Object.assign(d.lines, { every: '', rate: '5' }), 'every', /how often/],
      [(d) => (d.lines.maxBackups = '2'), 'manualCount', /maximum of all backups \(2\)/],
      // The configuration's total limit of 60 also applies.
      [(d) => (d.lines.manualCount = '61'), 'manualCount', /\(60\)/],
    ];
    for (const [change, key, words] of cases) {
      const problems = validateDraft(changed(change), subject).problems;
      assert.deepEqual(Object.keys(problems), [key], words.source);
      assert.match(problems[key] ?? '', words);
      assert.equal(validateDraft(changed(change), subject).edited, undefined);
    }
  });

  it('accept intervals of minutes and seconds', () => {
    const draft = changed((d) => d.rows?.splice(0, 1, { every: '30', unit: 's', kept: '5' }));
    assert.deepEqual(validateDraft(draft, subject).edited?.schedules?.[0], {
      interval: '30s',
      count: 5,
    });
  });

  it('show where each value comes from', () => {
    const text = (line: Parameters<typeof valueSourceText>[0]) =>
      valueSourceText(line, toDraft(subject), shown);
    assert.equal(text('manualCount'), 'Set for this cluster');
    assert.equal(text('maxBackups'), 'From the file: 60');
    assert.equal(text('retries'), 'Default: 5 times');
    assert.equal(text('mode'), 'Default: Default');
  });

  it('name the zone of the time of day', () => {
    assert.equal(fieldLabel('at', toDraft(bare), bare), 'Time of day (UTC)');
    const tokyo = { ...bare, inherited: { timeZone: 'Asia/Tokyo' } };
    assert.equal(fieldLabel('at', toDraft(tokyo), tokyo), 'Time of day (Asia/Tokyo)');
  });

  it('answer the questions for the schedule of a setup, and "how often" for longer ones', () => {
    const rowsOf = (schedules: typeof NIGHTLY.schedules) =>
      toDraft({ ...bare, own: { schedules } }).rows ?? [];
    assert.equal(presetOf(rowsOf(NIGHTLY.schedules))?.long, 'fortnight');
    const frequency = (...intervals: string[]) =>
      frequencyOf(rowsOf(intervals.map((interval) => ({ interval, count: 42 }))));
    assert.deepEqual([frequency('1M', '1d'), frequency('1d', '2h')], ['d', undefined]);
  });

  it('are filled by valid presets, which add a verification interval if none is set', () => {
    for (const preset of PRESETS) {
      const edited = validateDraft(withPreset(toDraft(bare), preset.rows, bare), bare).edited;
      const schedules = preset.rows.map((row) => ({
        interval: `1${row.unit}`,
        count: Number(row.kept),
      }));
      assert.deepEqual(edited, { schedules, verify: { every: '30d' } });
    }
  });
});

describe('the forecast of a cluster’s policy', () => {
  const stretch = { name: 'year', until: new Date('2027-05-03T10:00:00Z') };

  it('names the backups that are deleted at once, and those deleted only by the change', () => {
    const edited = { ...inherited, ...own, schedules: [{ interval: '1h', count: 10 }] };
    const now = { ...inherited, ...own };
    const before = forecastPolicy(shown, now, from);
    const after = forecastPolicy(shown, edited, from);
    assert.deepEqual(prunedTable(shown, before).rows, []);
    const { rows } = prunedTable(shown, before, after);
    assert.equal(rows.length, 14);
    for (const row of rows)
      assert.match(JSON.stringify(row), /When you save.*the policy keeps only 10 hourly backups/);
    assert.equal(after.next, from.getTime());
    const unscheduled = forecastPolicy(shown, {}, from);
    assert.match(policyChangeText(shown, unscheduled, after), /due at once, and the next one on /);
  });

  it('has no backup due if the first one of a setup stands for it', () => {
    const backups = backupsEvery(1, 1).map((backup) => ({ ...backup, scheduled: false }));
    const lastScheduled = { moment: Date.parse('2026-05-03T02:00:00Z'), at: from.getTime() };
    const { next } = forecastPolicy({ ...shown, backups, lastScheduled }, NIGHTLY, from);
    assert.equal(next, Date.parse('2026-05-04T02:00:00Z'));
  });

  it('reports a guard that currently stops pruning', () => {
    const [newest, ...others] = backupsEvery(1, 30);
    assert.ok(newest);
    const backups = [{ ...newest, check: 'none' as const }, ...others];
    const policy = { schedules: [{ interval: '1h', count: 5 }] };
    const { stopped: stop, ids } = forecastPolicy({ ...shown, backups }, policy, from).pruned;
    assert.ok(stop && stop.next !== '');
    assert.equal(ids.size, 25);
  });

  it('shows the current and the highest total size, and what the estimate is based on', () => {
    const policy = { schedules: [{ interval: '1d', count: 10 }] };
    const backups = backupsEvery(24, 2, 1_000_000);
    const figures = forecastPolicy({ ...shown, backups }, policy, from, stretch).storage;
    assert.ok(figures);
    // Nine more backups of 1,005,000 bytes, plus the newer of the two.
    assert.ok(figures.highest > 10_000_000 && figures.highest < 10_200_000);
    assert.ok(figures.now < figures.highest);
    assert.match(JSON.stringify(figures.facts), /the last 2 scheduled backups/);
    // A backup is due, but takes no space yet.
    const manual = backups.map((one) => ({ ...one, scheduled: false, bytes: 1000 }));
    assert.equal(
      forecastPolicy({ ...shown, backups: manual }, policy, from, stretch).storage?.now,
      2000,
    );
    const none = forecastPolicy({ ...shown, backups: [] }, policy, from, stretch).storage;
    assert.match(
      JSON.stringify(none?.facts),
      /"Storage","Can’t be estimated before the first backup/,
    );
  });

  it('shows the expected copies at each location', () => {
    const policy = { schedules: [{ interval: '1d', count: 10 }] };
    const copies = [{ to: 's3://box?region=eu' }, { to: '/usb', keep: { manualCount: 1 } }];
    const copiesTexts = (of: typeof shown) =>
      forecastPolicy(of, policy, from, stretch)
        .storage?.facts.slice(1)
        .map(([, text]) => String(text)) ?? [];
    const texts = copiesTexts({ ...shown, copies });
    assert.match(texts[0] ?? '', /^s3:\/\/box: \d+ copies expected now/);
    assert.match(texts[1] ?? '', /^\/usb: .*own “keep”/);
    assert.deepEqual(copiesTexts(shown), []);
  });

  it('is drawn for a shorter period the shorter the interval is', () => {
    const longest = (interval: string) =>
      spansFor([{ schedules: [{ interval, count: 1 }] }], from)[0]?.id;
    assert.deepEqual(['1d', '1h', '5m', '1m'].map(longest), ['year', 'year', 'month', 'week']);
    assert.equal(longest('2s'), undefined);
  });

  const valuesAfter = (form: typeof shown) => withPolicyNotices({ title: 'prod' }, form, false);

  it('shows whether a change was saved', () => {
    const problem = { message: 'No.', next: 'Do.', code: 'core.planChanged', cancelled: false };
    assert.equal(policyFormSheet(shown).verdict, undefined);
    assert.match(
      policyFormSheet({ ...shown, problem, overtaken: true }).verdict?.text ?? '',
      /Nothing was saved/,
    );
    assert.equal(valuesAfter({ ...shown, saved: 'cluster' }).verdict?.title, 'Saved');
  });

  it('offers to run the saved schedules, unless this editor or an agent runs them', () => {
    const own = { schedules: [{ interval: '1d', count: 7 }] };
    const saved = { ...shown, own, saved: 'cluster', runs: { here: false } };
    const { verdict } = valuesAfter(saved);
    assert.match(verdict?.text ?? '', /only while the schedules run in the background/);
    assert.deepEqual(verdict?.actions, [
      { id: 'agent', title: 'Run Schedules in the Background…', icon: 'server', primary: true },
    ]);
    for (const change of [
      { runs: { here: true } },
      { runs: { here: false, byAgent: true } },
      { own: {} },
    ]) {
      assert.match(valuesAfter({ ...saved, ...change }).verdict?.text ?? '', /is in effect/);
    }
  });

  it('offers the next step of the setup after saving, and a way to run the schedules', () => {
    const own = { schedules: [{ interval: '1d', count: 7 }] };
    const buttons = (here: boolean) => {
      const saved = { ...shown, own, saved: 'cluster', runs: { here }, nextStep: 'Add Location…' };
      const actions = applicableEntries(valuesAfter(saved).verdict?.actions);
      return actions.map(({ id, primary }) => [id, primary]);
    };
    assert.deepEqual(buttons(true), [
      ['next', true],
      ['agent', false],
    ]);
    assert.deepEqual(buttons(false), [
      ['agent', true],
      ['next', false],
    ]);
  });

  it('offers to turn on the rehearsals that a recovery has left off', () => {
    const [notice] = applicableEntries(policyFormSheet({ ...shown, rehearsalsOff: '1w' }).notices);
    assert.equal(applicableEntries(notice?.actions)[0]?.title, 'Turn On Rehearsals');
  });
});

describe('the storage forecast', () => {
  it('has no figure if the platform reports no sizes', () => {
    const backups = (shown.backups ?? []).map((one) => ({ ...one, bytes: 0 }));
    const range = { until: new Date(from.getTime() + 86_400_000), name: 'day' };
    const { storage } = forecastPolicy({ ...shown, backups }, own, from, range);
    assert.match(String(storage?.facts[0]?.[1]), /sizes of the backups are not known/);
  });
});
