import assert from 'node:assert/strict';
import type { Health } from '../../../src/runtime/cluster/clusterEntry';
import { coreErrors, toErrorInfo } from '../../../src/core/errors';
import type { ClusterStatus } from '../../../src/core/model/model';
import type { PolicyStatusLine } from '../../../src/core/policy/policyStatus';
import {
  clusterState,
  type ClusterState,
  type Findings,
  hasFailed,
  otherProblemLabels,
  sortWorstFirst,
  verdictDisplay,
} from '../../../src/sheets/clusterState';
import { sampleVerdict } from '../../support/editor/verdicts';

const AT = new Date('2026-05-03T10:00:00Z');
const MADE = AT.getTime() - 38 * 60_000;
const problem = toErrorInfo(coreErrors.unexpected({ message: 'The disk said no.' }));

const stateOf = (findings: Findings, health: Health = { state: 'unknown' }) =>
  clusterState({ health }, findings);

function answered(status: Partial<ClusterStatus>): Health {
  const whole: ClusterStatus = { health: 'healthy', servers: [], warnings: [], ...status };
  return { state: 'known', status: whole, at: AT };
}

function line(code: string, severity: PolicyStatusLine['severity'] = 'bad'): PolicyStatusLine {
  return { severity, code, text: `Why ${code}.`, next: 'Do it.' };
}

const wordsOf = ({ lines }: ClusterState) =>
  lines.map(({ severity, label }) => `${severity}: ${label}`);

describe('The state of a cluster', () => {
  it('shows each verdict by its own words and shape, and is green only if it is restorable', () => {
    const verdicts = [
      undefined,
      sampleVerdict('restorable', MADE),
      sampleVerdict('atRisk', MADE, 'overdue'),
      sampleVerdict('notRestorable', MADE, 'noBackup'),
      sampleVerdict('unknown', MADE, 'unreadable'),
    ];
    assert.deepEqual(
      verdicts.map((verdict) =>
        Object.values(verdictDisplay(stateOf({ verdict }, answered({})), AT)),
      ),
      [
        ['Not checked', 'info', 'circle-large-outline'],
        ['Restorable · 38 min old', 'good', 'pass-filled'],
        ['At risk · backup overdue', 'warning', 'warning'],
        ['No backup', 'bad', 'error'],
        ['Unknown · folder not mounted', 'warning', 'question'],
      ],
    );
  });

  it('has a problem for the work of the schedules that fails', () => {
    const failedWork = [
      { work: 'copy', text: 'Why.' },
      { work: 'ofLaterVersion', text: 'Why.' },
    ];
    const state = clusterState({ health: { state: 'unknown' }, observed: { failedWork } }, {});
    assert.deepEqual(wordsOf(state), ['warning: copying failed']);
  });

  it('includes the time of the next backup if it is known', () => {
    assert.deepEqual(stateOf({ policyStatus: { lines: [], next: 2 } }), { lines: [], next: 2 });
    assert.deepEqual(stateOf({}), { lines: [] });
  });

  it('has a short label and a fix for each problem of the policy that the verdict does not report', () => {
    const words = Object.entries({
      missed: ['backup overdue', 'backUp'],
      damaged: ['backup damaged', 'openDamaged'],
      missing: ['backup file missing', 'acceptLoss'],
      checkOverdue: ['verification overdue', 'verify'],
      unverified: ['newest not verified', 'verify'],
      pruneStopped: ['pruning stopped', 'explainPrune'],
      failed: ['last run failed', 'backUp'],
    });
    for (const [code, [label, type]] of words) {
      const state = stateOf({ policyStatus: { lines: [{ ...line(code), id: 'a1' }] } });
      assert.deepEqual(state.lines, [{ ...line(code), id: 'a1', label, fixes: [{ type }] }]);
    }
  });

  it('reports a problem of both the verdict and the policy once, in local time', () => {
    const lines = [
      line('missed'),
      line('noBackup'),
      ...['newest', 'older'].map((id) => ({ ...line('damaged'), id })),
    ];
    const state = stateOf({
      verdict: sampleVerdict('atRisk', MADE, 'damaged', 'overdue'),
      policyStatus: { lines },
    });
    assert.deepEqual(
      state.lines.map(({ code, id }) => [code, id]),
      [
        ['damaged', 'newest'],
        ['overdue', undefined],
        ['damaged', 'older'],
      ],
    );
    assert.deepEqual(otherProblemLabels(state), ['backup overdue']);
    assert.match(state.verdict?.reasons[0]?.text ?? '', /^Since \d May (2026 )?\d\d:/);
  });

  it('warns about an unreachable cluster, and distinguishes a missing secret', () => {
    const failing = (code: string) =>
      wordsOf(stateOf({}, { state: 'unreachable', error: { ...problem, code }, at: AT }));
    assert.deepEqual(failing('http.refused'), ['warning: not reachable']);
    assert.deepEqual(failing('config.secretMissing'), ['warning: needs a secret']);
    assert.deepEqual(failing('consul.denied'), ['warning: access denied']);
    assert.deepEqual(failing('http.tlsUntrusted'), ['warning: certificate not trusted']);
  });

  it('warns about a cluster without a leader, with the reason if it is known', () => {
    const of = (status: Partial<ClusterStatus> = {}) =>
      stateOf({}, answered({ health: 'noLeader', ...status }));
    assert.deepEqual(wordsOf(of()), ['warning: no leader']);
    assert.equal(of().lines[0]?.text, 'The cluster has no leader.');
    assert.equal(
      of({ reason: '2 of 3 servers are gone.' }).lines[0]?.text,
      '2 of 3 servers are gone.',
    );
    // It still takes snapshots.
    assert.deepEqual(of({ health: 'degraded' }).lines, []);
  });

  it('says that its schedules are not running, which is bad once a backup is missed', () => {
    assert.deepEqual(wordsOf(stateOf({ idle: {} })), ['warning: schedules off']);
    const since = stateOf({ policyStatus: { lines: [line('missed')] }, idle: { since: AT } });
    assert.deepEqual(wordsOf(since), ['bad: schedules off']);
    assert.match(since.lines[0]?.text ?? '', /no backup since \d May/);
  });

  it('lists the reasons of the verdict first, then the other problems, worst first', () => {
    const state = stateOf(
      {
        verdict: sampleVerdict('atRisk', MADE, 'overdue'),
        policyStatus: { lines: [line('checkOverdue', 'warning'), line('failed')] },
      },
      { state: 'unreachable', error: problem, at: AT },
    );
    assert.deepEqual(wordsOf(state), [
      'warning: backup overdue',
      'bad: last run failed',
      'warning: verification overdue',
      'warning: not reachable',
    ]);
  });
});

describe('Several clusters', () => {
  it('are sorted by verdict, then by other problems, and equal ones keep their order', () => {
    const restorable = sampleVerdict('restorable', MADE);
    const none = sampleVerdict('notRestorable', MADE, 'noBackup');
    const all = [
      { verdict: restorable },
      { verdict: restorable, policyStatus: { lines: [line('failed')] } },
      { verdict: none },
      {},
      { verdict: sampleVerdict('atRisk', MADE, 'overdue') },
      { verdict: sampleVerdict('unknown', MADE, 'unreadable') },
      { verdict: none },
    ].map((findings, at) => ({ at, state: stateOf(findings) }));
    const before = [...all];
    assert.deepEqual(
      sortWorstFirst(all).map(({ at }) => at),
      [2, 6, 5, 4, 3, 1, 0],
    );
    assert.deepEqual(all, before, 'the given list is changed');
  });
});

describe('A run', () => {
  it('counts as failed unless it succeeded, is running or was cancelled', () => {
    const states = ['running', 'done', 'cancelled', 'failed', 'refused', 'interrupted'] as const;
    assert.deepEqual(
      states.filter((state) => hasFailed({ state })),
      ['failed', 'refused', 'interrupted'],
    );
  });
});
