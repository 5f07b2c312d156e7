import assert from 'node:assert/strict';
import type { ClusterEntry } from '../../../../src/runtime/cluster/clusterEntry';
import { type Backup, backupOfFile, type StoredBackup } from '../../../../src/core/backups/backup';
import { verdictOf } from '../../../../src/core/verdict/verdict';
import type { HostedBackup, Manifest } from '../../../../src/core/model/model';
import { commands } from '../../../../src/ids';
import { clusterState, type Findings, silentState } from '../../../../src/sheets/clusterState';
import { backupTreeRow } from '../../../../src/sheets/rows/backupRow';
import { systemById } from '../../../../src/systems/registry';
import { backupMarks } from '../../../../src/vscode/overview/backupMarks';
import { clusterSummary } from '../../../../src/vscode/overview/clusterSummary';
import { rehearsalRow, unencryptedText } from '../../../../src/vscode/status/backupFacts';
import { asMissing } from '../../../../src/vscode/store/missingClusters';
import { sampleEntry } from '../../../support/editor/entries';
import { platformBackup } from '../../../support/editor/platformBackup';

const now = new Date(2026, 4, 3, 12);
const made = new Date(2026, 4, 3, 10).toISOString();

function backup(facts: Partial<StoredBackup> = {}, more: Partial<Manifest> = {}): StoredBackup {
  const manifest = {
    id: 'b1',
    file: 'b1.snap',
    created: made,
    finished: made,
    bytes: 1200,
    origin: { kind: 'manual' },
    sha256: { stored: 's', content: 's' },
    encryption: { kind: 'none' },
    verification: { at: made, by: '', result: 'ok' },
    ...more,
  } as Manifest;
  return { ...backupOfFile({ manifest, path: '/b1.snap', state: 'present' }), ...facts };
}

function summaryOf(
  backups: StoredBackup[],
  policy: object = {},
  more: Partial<ClusterEntry> = {},
  findings: Findings = {},
) {
  const entry = {
    key: 'prod',
    config: { name: 'prod', policy, encryption: 'none' },
    definition: systemById('consul'),
    judged: { name: 'prod', key: 'prod', policy },
    health: { state: 'unknown' },
    dependsOnPlatform: false,
    backups,
    vanished: [],
    unknown: [],
    ...more,
  } as ClusterEntry;
  const state = clusterState(entry, { verdict: verdictOf(entry, entry.judged, now), ...findings });
  const { shown, actions } = clusterSummary({ entry, state, backups }, now);
  return {
    entry,
    label: shown.verdict.label,
    tone: shown.verdict.tone,
    verbs: shown.verbs.map(({ title }) => [title, actions.get(title)?.command]),
    nextStep: actions.get(shown.nextStep?.title ?? '')?.command,
    facts: shown.facts.map(({ text }) => text),
    buttons: [...actions.values()]
      .filter(({ isFix }) => isFix)
      .map(({ title, command }) => [title, command]),
  };
}

describe('the marks of the overview', () => {
  const markOf = (facts: Partial<StoredBackup>) =>
    backupMarks([backup(facts)], {}, () => undefined)[0];

  it('are green only for a backup that the cluster could be restored from', () => {
    const cases: [Partial<StoredBackup>, string, string][] = [
      [{}, 'good', 'restorable backup'],
      [{ copyOnly: 'deleted' }, 'info', 'restorable backup · only its copy is left'],
      [{ check: 'none' }, 'open', 'backup not verified yet'],
      [{ check: 'damaged' }, 'bad', 'damaged'],
      [{ missing: true }, 'bad', 'file missing'],
      [{ check: 'damaged', intactCopy: '/copies' }, 'bad', 'damaged, but its copy is intact'],
      [{ incomplete: ['volume/a'] }, 'warning', 'incomplete'],
      [{ undecidedFolders: [{ path: '/mnt', nodes: ['a'] }] }, 'warning', 'lacks folders'],
      [{ rehearsed: { at: 0, isGood: false } }, 'warning', 'rehearsal failed'],
      [{ safety: true }, 'minor', 'safety backup, made automatically for a restore'],
      [{ singleObjects: true }, 'minor', 'backup of only a part of the cluster'],
      [{ parts: ['services'] }, 'minor', 'backup of only a part of the cluster'],
    ];
    for (const [facts, style, state] of cases) {
      const mark = markOf(facts);
      assert.deepEqual([mark?.style, mark?.text], [style, state]);
    }
  });

  it('have the colour that a backup with a problem has in the tree', () => {
    const ready: HostedBackup = {
      id: '7',
      name: '7',
      state: 'ready',
      stateText: '',
      created: made,
      facts: [],
    };
    const damaged = { verification: { at: made, by: '', result: 'damaged' } } as const;
    const cases: [Backup, string][] = [
      [platformBackup({ ...ready, restore: 'The platform refuses.' }), 'bad'],
      [platformBackup({ ...ready, state: 'failed' }), 'bad'],
      [platformBackup({ ...ready, state: 'unknown' }), 'warning'],
      [platformBackup({ ...ready, halfRestored: ['mount/app'] }), 'warning'],
      [backup({ intactCopy: '/copies' }, { ...damaged, system: { kind: 'consul' } }), 'bad'],
    ];
    for (const [one, colour] of cases) {
      const [mark] = backupMarks([one], {}, () => undefined);
      assert.deepEqual([mark?.style, backupTreeRow(one, now, {}).tone], [colour, colour]);
    }
  });

  it('have the label and the changes in words, and no size for a part', () => {
    const changes = { added: 1, removed: 0, changed: 2 };
    const [mark] = backupMarks([backup({}, { label: 'v2' })], {}, () => changes);
    assert.deepEqual(
      [mark?.text, mark?.amountText, mark?.sizeText],
      [
        'restorable backup · v2',
        'Since the previous backup: 1 object added, 2 objects changed',
        'Size: 1.20 kB',
      ],
    );
    assert.deepEqual([mark?.amount, mark?.size], [3, 1200]);
    assert.equal(markOf({ singleObjects: true })?.size, undefined);
  });
});

describe('a cluster in the overview', () => {
  it('can be backed up and restored, and leads to its page', () => {
    assert.deepEqual(summaryOf([backup()]).verbs, [
      ['Back Up', commands.createBackup],
      ['Restore…', commands.restoreBackup],
      ['Details', commands.showProtection],
    ]);
  });

  it('has one line of facts, and leaves its last rehearsal to its page', () => {
    const drill = { at: made, by: '', result: 'ok', seconds: 14 } as const;
    const policy = { copies: [{ to: '/a' }, { to: '/b' }] };
    const policyStatus = { lines: [], next: new Date(2026, 4, 4, 2).getTime() };
    const { entry, facts, buttons } = summaryOf(
      [backup({ copies: ['/a'] }, { drill })],
      policy,
      {},
      { policyStatus },
    );
    assert.deepEqual(facts, [
      '1 backup',
      'Next backup due 4 May 02:00',
      'Copied to 1 of 2 locations',
    ]);
    assert.equal(rehearsalRow(entry, now)?.value, 'Passed 2 hours ago, in 14 seconds');
    assert.deepEqual(buttons, []);
  });

  it('is restorable, but not green, while it can’t be backed up', () => {
    const error = { message: 'No.', next: 'Fix it.', category: 'failed' } as const;
    for (const [code, title] of [
      ['http.refused', 'Review and Fix…'],
      ['config.secretMissing', 'Enter Secrets…'],
    ] as const) {
      const health = { state: 'unreachable', error: { ...error, code }, at: now } as const;
      const { label, tone, buttons } = summaryOf([backup()], {}, { health });
      assert.deepEqual(
        [label, tone, buttons[0]?.[0]],
        ['Restorable · 2 hours old', 'warning', title],
      );
    }
  });

  it('does not count a copy on the same disk', () => {
    const policy = { copies: [{ to: '/a' }, { to: '/b' }] };
    const copiesWith = (sameDisk: string[]) =>
      summaryOf([backup({ copies: ['/a', '/b'] })], policy, { sameDisk }).facts.at(-1);
    assert.equal(copiesWith(['/a']), 'Copied to 1 other location');
    assert.equal(copiesWith(['/a', '/b']), 'Copied to the same disk');
  });

  it('is green without a next step, and leaves what is not set up to its page', () => {
    const encrypted = backup({}, { encryption: { kind: 'passphrase' } });
    const { entry, tone, nextStep } = summaryOf([encrypted, backup()]);
    assert.deepEqual([tone, nextStep], ['good', undefined]);
    assert.equal(unencryptedText(entry), 'Not encrypted: 1 earlier backup.');
    assert.equal(unencryptedText(summaryOf([encrypted]).entry), undefined);
  });

  it('has the age of its backup among the facts if the verdict names a problem instead', () => {
    const lost = backup({ id: 'old', created: 1, missing: true });
    assert.equal(summaryOf([backup(), lost]).facts[0], '2 backups, newest restorable 2 hours ago');
    assert.equal(summaryOf([backup()]).facts[0], '1 backup');
  });

  it('counts a backup that has no place on the timeline', () => {
    const undated = backup({ undated: true });
    assert.deepEqual(
      backupMarks([undated], {}, () => undefined),
      [],
    );
    assert.equal(summaryOf([undated]).facts[0], '1 backup, 1 without a known time');
  });

  it('is at risk before a backup is overdue, if its agent has stopped', () => {
    const policy = { schedules: [{ interval: '1y', count: 1 }] };
    const policyStatus = { lines: [], next: new Date(2026, 4, 4, 2).getTime() };
    const runners = [{ kind: 'agent', host: 'a', at: now.getTime(), isRunning: false } as const];
    const stopped = summaryOf([backup()], policy, { observed: { runners } }, { policyStatus });
    assert.deepEqual(
      [stopped.label, stopped.facts[1], stopped.buttons],
      [
        'At risk · schedules off',
        'Schedules are not running',
        [['Run Schedules', commands.setUpSchedules]],
      ],
    );
    const unknown = summaryOf([backup()], policy, {}, { policyStatus, isRunnerUnknown: true });
    assert.equal(unknown.facts[1], 'Next backup due 4 May 02:00, if schedules are running');
  });

  it('stays green, but says so, while only an editor runs the schedules', () => {
    const policy = { schedules: [{ interval: '1y', count: 1 }] };
    const policyStatus = { lines: [], next: new Date(2026, 4, 4, 2).getTime() };
    const summary = summaryOf([backup()], policy, {}, { policyStatus, needsEditor: true });
    assert.equal(summary.tone, 'good');
    assert.equal(summary.facts[1], 'Next backup due 4 May 02:00, if VS Code is open');
  });

  it('does not offer to run the schedules while all backups are only copies', () => {
    const copy = backup({ copyOnly: 'vanished' });
    const offers = (backups: StoredBackup[]) =>
      summaryOf(backups, {}, {}, { idle: {} }).buttons.some(([title]) => title === 'Run Schedules');
    assert.deepEqual([offers([copy]), offers([backup({ id: 'b2' }), copy])], [false, true]);
  });

  it('promises no next backup while nothing runs the schedules, and highlights only Back Up', () => {
    const { facts, buttons } = summaryOf(
      [],
      {},
      {},
      { idle: {}, policyStatus: { lines: [], next: 1 } },
    );
    assert.equal(facts[0], 'Schedules are not running');
    assert.deepEqual(buttons, [['Back Up', commands.createBackup]]);
  });

  it('offers to get a lost file back if it has a copy, and else to accept the loss', () => {
    const buttonFor = (facts: Partial<StoredBackup>) =>
      summaryOf([backup(), backup({ id: 'old', created: 1, missing: true, ...facts })]).buttons;
    assert.deepEqual(buttonFor({ intactCopy: '/a' }), [
      ['Refill from Copies…', commands.refillFolder],
    ]);
    assert.deepEqual(buttonFor({}), [['Acknowledge…', commands.acknowledgeLoss]]);
  });

  it('offers the cause instead of a backup if its folder can’t be read', () => {
    const error = {
      code: 'vault.notMounted',
      message: 'No.',
      next: 'Mount it.',
      category: 'failed',
    } as const;
    const { label, buttons } = summaryOf(
      [],
      {},
      { unknown: [{ what: 'backupFolder', where: '/b', error }] },
    );
    assert.equal(label, 'Unknown · folder not mounted');
    assert.deepEqual(buttons, [['Review and Fix…', commands.showState]]);
  });
});

describe('a cluster whose server has lost its configuration', () => {
  it('has the cause in its lane', () => {
    const entry = asMissing(sampleEntry('consul'), now.getTime());
    const state = silentState(entry.silence ?? assert.fail());
    const { shown } = clusterSummary({ entry, state, backups: [] }, now);
    assert.match(shown.problems.join(), /configuration of .* is missing/);
  });
});
