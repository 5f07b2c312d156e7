import assert from 'node:assert/strict';
import type { ClusterState } from '../../../../src/sheets/clusterState';
import { escapeMarkdown } from '../../../../src/text/escape';
import { statusBarContent, stateSummary } from '../../../../src/vscode/ui/statusBarText';
import { nextBackupText } from '../../../../src/sheets/clusterState';

// In the local time zone, like the texts.
const NOW = new Date(2026, 4, 3, 10, 0);
const HOUR = 3_600_000;

function state(
  severity: ClusterState['severity'],
  words: readonly string[] = [],
  times: Pick<ClusterState, 'newest' | 'next'> = {},
): ClusterState {
  const line = severity === 'bad' ? 'bad' : 'warning';
  const lines = words.map((one) => ({
    severity: line,
    code: 'any',
    label: one,
    text: '',
    next: '',
  }));
  return { severity, lines: lines as ClusterState['lines'], ...times };
}

const good = { name: 'good', state: state('good') };
const none = { name: 'free', state: state('none') };
const warned = { name: 'warned', state: state('warning', ['verification overdue']) };
const bad = { name: 'prod', state: state('bad', ['backup missed']) };

function statusFor(clusters: Parameters<typeof statusBarContent>[0], problems = 0) {
  const words = statusBarContent(clusters, problems, NOW);
  assert.ok(words);
  return { ...words, tooltip: words.tooltip.map(({ source }) => source).join('\n\n') };
}

describe('The status bar item', () => {
  it('is hidden if there is no cluster and no problem', () => {
    assert.equal(statusBarContent([], 0, NOW), undefined);
  });

  it('has an icon and a headline for each state', () => {
    const seen = [[none], [good], [warned], [bad]].map((clusters) => {
      const { severity, icon, text } = statusFor(clusters);
      return [severity, icon, text];
    });
    assert.deepEqual(seen, [
      ['none', 'archive', 'Backups: no policy'],
      ['good', 'pass', 'Backups: all good'],
      ['warning', 'warning', 'warned: verification overdue'],
      ['bad', 'error', 'prod: backup missed'],
    ]);
  });

  it('shows the worst state of several clusters, and lists the worst first', () => {
    const one = statusFor([none, good, bad]);
    assert.deepEqual([one.severity, one.text], ['bad', 'prod: backup missed']);
    const { severity, text, tooltip } = statusFor([none, good, warned, bad]);
    assert.deepEqual([severity, text], ['bad', '2 clusters need attention']);
    const names = tooltip.split('\n').flatMap((row) => /^\| \$\(\S+\) (\w+)/.exec(row)?.[1] ?? []);
    assert.deepEqual(names, ['prod', 'warned', 'good', 'free']);
    // A fulfilled policy takes precedence over a cluster without one.
    assert.equal(statusFor([none, good]).text, 'Backups: good, 1 without a policy');
  });

  it('says that schedules are not running if that is the only problem, with a link to start them', () => {
    const idle = state('warning', ['schedules off']);
    const clusters = ['prod', 'test'].map((name) => ({
      name,
      state: { ...idle, lines: idle.lines.map((line) => ({ ...line, code: 'notRunning' })) },
    }));
    const { text, tooltip } = statusFor([...clusters, none]);
    assert.equal(text, 'Schedules aren’t running');
    assert.match(tooltip, /\(command:clusterBackup\.schedules\.start\)$/);
    assert.equal(statusFor([...clusters, bad]).text, '3 clusters need attention');
    assert.ok(!statusFor([bad]).tooltip.includes('command:'));
  });

  it('warns about an invalid configuration, without hiding a worse problem', () => {
    const alone = statusFor([], 1);
    assert.deepEqual([alone.severity, alone.text], ['warning', 'Backups: configuration problem']);
    assert.equal(alone.spoken, 'Backups: configuration problem. 1 problem in the configuration');
    assert.ok(!alone.tooltip.includes('| Cluster'), 'a table of nothing');
    assert.match(statusFor([good], 2).tooltip, /\$\(warning\) 2 problems in the configuration/);
    assert.equal(statusFor([good], 2).severity, 'warning');
    const both = statusFor([bad], 2);
    assert.deepEqual([both.severity, both.text], ['bad', 'prod: backup missed']);
    assert.match(both.tooltip, /2 problems/);
  });

  it('shows the state and times of each cluster, also to screen readers', () => {
    const times = { newest: NOW.getTime() - 3 * HOUR, next: NOW.getTime() + HOUR };
    const { tooltip, spoken } = statusFor([
      { name: 'prod', state: state('good', [], times) },
      { name: 'test', state: state('bad', ['backup missed', 'last run failed']) },
    ]);
    assert.deepEqual(tooltip.split('\n\n')[1]?.split('\n').slice(2), [
      '| $(error) test | backup missed, last run failed |  |  |',
      '| $(pass) prod | all good | 3 hours ago | 3 May 11:00 |',
    ]);
    assert.equal(
      spoken,
      'test: backup missed. test: backup missed, last run failed. prod: all good, newest good backup 3 hours ago, next 3 May 11:00',
    );
  });

  it('shows Markdown characters in a name literally, also to screen readers', () => {
    const name = 'a|b *c* [d](e) $(bug)';
    const { tooltip, text, spoken } = statusFor([{ name, state: bad.state }]);
    const escaped = escapeMarkdown(name);
    assert.equal(tooltip.split('\n')[0], `**${escapeMarkdown(`${name}: backup missed`)}**`);
    assert.ok(tooltip.includes(`| $(error) ${escaped} | backup missed |`), tooltip);
    assert.equal(text, `${name}: backup missed`);
    assert.ok(spoken.includes(`${name}: backup missed`));
  });

  it('lists a dozen clusters, and counts the rest', () => {
    const many = (count: number) => Array.from({ length: count }, () => good);
    const rows = (text: string) => text.split('\n').filter((row) => row.includes('| all good |'));
    const twelve = statusFor(many(12)).tooltip;
    assert.equal(rows(twelve).length, 12);
    assert.ok(!twelve.includes('more'));
    const fifteen = statusFor(many(15)).tooltip;
    assert.equal(rows(fifteen).length, 12);
    assert.match(fifteen, /\n\nand 3 more$/);
  });
});

describe('The texts of a cluster’s row', () => {
  it('name each problem only once', () => {
    const lines = ['backup damaged', 'backup damaged', 'verification overdue'];
    assert.equal(stateSummary(state('bad', lines)), 'backup damaged, verification overdue');
    assert.equal(stateSummary(state('good')), 'all good');
    assert.equal(stateSummary(state('none')), 'no policy');
  });

  it('say when the next backup is planned, or that it is due', () => {
    assert.equal(nextBackupText(NOW.getTime(), NOW), 'due now');
    assert.equal(nextBackupText(NOW.getTime() - HOUR, NOW), 'due now');
    assert.equal(nextBackupText(new Date(2026, 4, 4, 9, 30).getTime(), NOW), '4 May 09:30');
    assert.equal(nextBackupText(new Date(2027, 0, 1, 0, 5).getTime(), NOW), '1 Jan 2027 00:05');
  });
});
