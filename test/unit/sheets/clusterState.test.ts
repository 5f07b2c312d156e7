import assert from 'node:assert/strict';
import { coreErrors, toErrorInfo } from '../../../src/core/errors';
import type { ClusterStatus } from '../../../src/core/model';
import type { PolicyStatus, PolicyStatusLine } from '../../../src/core/policy/policyStatus';
import { clusterState, hasFailed, sortWorstFirst } from '../../../src/sheets/clusterState';
import type { ClusterState, ClusterStateInput } from '../../../src/sheets/clusterState';

const AT = new Date('2026-05-03T10:00:00Z');
const problem = toErrorInfo(coreErrors.unexpected({ message: 'The disk said no.' }));

const well: ClusterStateInput = { health: { state: 'unknown' }, unknown: [] };
const unread = (what: 'manifest' | 'backupFolder') => ({ what, where: '/backups', error: problem });

function answered(status: Partial<ClusterStatus>): ClusterStateInput['health'] {
  const whole: ClusterStatus = { health: 'healthy', servers: [], warnings: [], ...status };
  return { state: 'known', status: whole, at: AT };
}

function line(code: string, severity: PolicyStatusLine['severity'] = 'bad'): PolicyStatusLine {
  return { severity, code, text: `Why ${code}.`, next: 'Do it.' };
}

function standing(lines: PolicyStatusLine[], state: PolicyStatus['state'] = 'good'): PolicyStatus {
  return { state: lines[0]?.severity ?? state, lines };
}

const wordsOf = ({ severity, lines }: ClusterState) => [severity, lines.map(({ label }) => label)];

describe('The state of a cluster', () => {
  it('is good if its policy is met, and none without a policy', () => {
    assert.deepEqual(clusterState(well, standing([])), { severity: 'good', lines: [] });
    assert.equal(clusterState(well, standing([], 'none')).severity, 'none');
    assert.equal(clusterState(well, undefined).severity, 'none');
    const healthy = { ...well, health: answered({}) };
    assert.equal(clusterState(healthy, standing([])).severity, 'good');
  });

  it('includes the times of the newest and the next backup if they are known', () => {
    const state = clusterState(well, { ...standing([]), newest: 1, next: 2 });
    assert.deepEqual([state.newest, state.next], [1, 2]);
    assert.ok(!('newest' in clusterState(well, standing([]))));
  });

  it('has a short label for each policy problem, and uses the text of an unknown one', () => {
    const words = Object.entries({
      noBackup: 'no backup yet',
      missed: 'backup missed',
      damaged: 'backup damaged',
      missing: 'backup file missing',
      checkOverdue: 'verification overdue',
      unverified: 'newest not verified',
      pruneStopped: 'pruning stopped',
      failed: 'last run failed',
      unheardOf: 'Why unheardOf.',
    });
    for (const [code, said] of words) {
      const state = clusterState(well, standing([{ ...line(code), id: 'a1' }]));
      assert.deepEqual(state.lines, [{ ...line(code), id: 'a1', label: said }]);
      assert.equal(state.severity, 'bad');
    }
  });

  it('is bad if its backup folder cannot be read', () => {
    const { severity, lines } = clusterState(
      { ...well, unknown: [unread('backupFolder')] },
      undefined,
    );
    assert.equal(severity, 'bad');
    const { message: text, next } = problem;
    assert.deepEqual(lines, [
      { severity: 'bad', code: 'backupFolder', label: 'backup folder not readable', text, next },
    ]);
  });

  it('warns once about unreadable manifests', () => {
    const state = clusterState(
      { ...well, unknown: [unread('manifest'), unread('manifest')] },
      standing([]),
    );
    assert.deepEqual(wordsOf(state), ['warning', ['manifest not readable']]);
    assert.equal(state.lines[0]?.text, problem.message);
    const hidden = clusterState(
      { ...well, unknown: [unread('manifest')] },
      standing([line('noBackup')]),
    );
    assert.deepEqual(wordsOf(hidden), ['warning', ['manifest not readable']]);
  });

  it('warns about an unreachable cluster, and distinguishes a missing secret', () => {
    const failing = (code: string): ClusterStateInput => ({
      ...well,
      health: { state: 'unreachable', error: { ...problem, code }, at: AT },
    });
    assert.deepEqual(wordsOf(clusterState(failing('http.refused'), standing([]))), [
      'warning',
      ['not reachable'],
    ]);
    assert.deepEqual(wordsOf(clusterState(failing('config.secretMissing'), standing([]))), [
      'warning',
      ['needs a secret'],
    ]);
  });

  it('warns about a cluster without a leader, with the reason if it is known', () => {
    const of = (reason?: string) =>
      clusterState(
        {
          ...well,
          health: answered({ health: 'noLeader', ...(reason === undefined ? {} : { reason }) }),
        },
        undefined,
      );
    assert.deepEqual(wordsOf(of()), ['warning', ['no leader']]);
    assert.equal(of().lines[0]?.text, 'The cluster has no leader.');
    assert.equal(of('2 of 3 servers are gone.').lines[0]?.text, '2 of 3 servers are gone.');
    // It still takes snapshots.
    const degraded = { ...well, health: answered({ health: 'degraded' }) };
    assert.deepEqual(clusterState(degraded, undefined).lines, []);
  });

  it('says first that its schedules are not running, and is bad once a backup is missed', () => {
    const missed = standing([line('missed')]);
    const never = clusterState(well, standing([line('noBackup', 'warning')], 'good'), {});
    assert.deepEqual(wordsOf(never), ['warning', ['schedules off', 'no backup yet']]);
    const since = clusterState(well, missed, { since: AT });
    assert.deepEqual(wordsOf(since), ['bad', ['schedules off', 'backup missed']]);
    assert.match(since.lines[0]?.text ?? '', /no backup since 2026-05-0/);
  });

  it('has the severity of its worst problem, which is listed first', () => {
    const state = clusterState(
      {
        health: { state: 'unreachable', error: problem, at: AT },
        unknown: [unread('backupFolder'), unread('manifest')],
      },
      standing([line('checkOverdue', 'warning'), line('missed')]),
    );
    assert.deepEqual(wordsOf(state), [
      'bad',
      [
        'backup folder not readable',
        'backup missed',
        'verification overdue',
        'manifest not readable',
        'not reachable',
      ],
    ]);
  });
});

describe('Several clusters', () => {
  it('are sorted worst first, and equal ones keep their order', () => {
    const all = (['none', 'good', 'bad', 'warning', 'bad', 'none'] as const).map(
      (severity, at) => ({ at, state: { severity, lines: [] } }),
    );
    const before = [...all];
    assert.deepEqual(
      sortWorstFirst(all).map(({ at }) => at),
      [2, 4, 3, 1, 0, 5],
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
