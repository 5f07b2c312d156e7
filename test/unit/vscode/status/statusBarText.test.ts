import assert from 'node:assert/strict';
import { escapeMarkdown } from '../../../../src/text/escape';
import { statusBarContent } from '../../../../src/vscode/status/statusBarText';
import { clusterState, type Findings, nextBackupText } from '../../../../src/sheets/clusterState';
import { sampleVerdict } from '../../../support/editor/verdicts';

// In the local time zone, like the texts.
const NOW = new Date(2026, 4, 3, 10, 0);
const HOUR = 3_600_000;

const MADE = NOW.getTime() - 3 * HOUR;

const cluster = (name: string, findings: Findings) => ({
  name,
  state: clusterState({ health: { state: 'unknown' } }, findings),
});
const restorable = sampleVerdict('restorable', MADE);
const failure = { lines: [{ severity: 'bad' as const, code: 'failed', text: '', next: '' }] };

const good = cluster('good', { verdict: restorable });
const unchecked = cluster('new', {});
const failed = cluster('failed', { verdict: restorable, policyStatus: failure });
const warned = cluster('warned', { verdict: sampleVerdict('atRisk', MADE, 'overdue') });
const bad = cluster('prod', { verdict: sampleVerdict('notRestorable', MADE, 'noBackup') });

function statusFor(clusters: Parameters<typeof statusBarContent>[0], problems = 0) {
  const words = statusBarContent(clusters, problems, NOW);
  assert.ok(words);
  return { ...words, tooltip: words.tooltip.map(({ source }) => source).join('\n\n') };
}

describe('The status bar item', () => {
  it('is hidden if there is no cluster and no problem', () => {
    assert.equal(statusBarContent([], 0, NOW), undefined);
  });

  it('shows no problem while this window restores the cluster', () => {
    const verdict = sampleVerdict('atRisk', MADE, 'unfinishedRestore');
    const { tone, text } = statusFor([good, cluster('shop', { verdict, isRestoring: true })]);
    assert.deepEqual([tone, text], ['info', 'shop: Being restored']);
  });

  it('has an icon and a headline for each state', () => {
    const seen = [[good, unchecked], [good], [good, good], [failed], [warned], [bad]].map(
      (clusters) => {
        const { tone, icon, text } = statusFor(clusters);
        return [tone, icon, text];
      },
    );
    assert.deepEqual(seen, [
      ['info', 'circle-large-outline', 'new: Not checked'],
      ['good', 'pass-filled', 'good: Restorable · 3 hours old'],
      ['good', 'pass-filled', '2 clusters: Restorable'],
      ['warning', 'warning', 'failed: Restorable · last run failed'],
      ['warning', 'warning', 'warned: At risk · backup overdue'],
      ['bad', 'error', 'prod: No backup'],
    ]);
  });

  it('shows the worst of the last verdicts with its age, and is not green', () => {
    const was = (name: string, state: 'restorable' | 'atRisk') => ({
      name,
      state: { lines: [], lastVerdict: { state, at: MADE } },
    });
    const clusters = [good, was('shop', 'restorable')];
    const { tone, text } = statusFor(clusters);
    assert.deepEqual([tone, text], ['info', 'shop: Was restorable 3 hours ago']);
    assert.equal(
      statusFor([...clusters, was('lab', 'atRisk')]).text,
      'lab: Was at risk 3 hours ago',
    );
    assert.equal(statusFor([...clusters, bad]).text, 'prod: No backup');
  });

  it('shows the worst verdict of several clusters, and lists the worst first', () => {
    const one = statusFor([unchecked, good, bad]);
    assert.deepEqual([one.tone, one.text], ['bad', 'prod: No backup']);
    const { tone, text, tooltip } = statusFor([good, failed, unchecked, warned, bad]);
    assert.deepEqual([tone, text], ['bad', 'prod: No backup (+2 more)']);
    const names = tooltip.split('\n').flatMap((row) => /^\| \$\(\S+\) (\w+)/.exec(row)?.[1] ?? []);
    assert.deepEqual(names, ['prod', 'warned', 'new', 'failed', 'good']);
  });

  it('says that schedules are not running, with a link to start them', () => {
    const { text, tooltip } = statusFor([cluster('prod', { verdict: restorable, idle: {} }), good]);
    assert.equal(text, 'prod: Restorable · schedules off');
    assert.match(tooltip, /\(command:clusterBackup\.schedules\.setUp\)$/);
    assert.ok(!statusFor([bad]).tooltip.includes('command:'));
  });

  it('warns about an invalid configuration, without hiding a worse problem', () => {
    const alone = statusFor([], 1);
    assert.deepEqual([alone.tone, alone.text], ['warning', 'Backups: configuration problem']);
    assert.equal(alone.spoken, 'Backups: configuration problem. 1 problem in the configuration');
    assert.ok(!alone.tooltip.includes('| Cluster'), 'a table of nothing');
    assert.match(statusFor([good], 2).tooltip, /\$\(warning\) 2 problems in the configuration/);
    assert.equal(statusFor([good], 2).tone, 'warning');
    const both = statusFor([bad], 2);
    assert.deepEqual([both.tone, both.text], ['bad', 'prod: No backup']);
    assert.match(both.tooltip, /2 problems/);
  });

  it('shows the state and times of each cluster, also to screen readers', () => {
    const { tooltip, spoken } = statusFor([
      cluster('prod', {
        verdict: restorable,
        policyStatus: { lines: [], next: NOW.getTime() + HOUR },
      }),
      cluster('test', { verdict: bad.state.verdict, policyStatus: failure }),
    ]);
    assert.deepEqual(tooltip.split('\n\n')[1]?.split('\n').slice(2), [
      '| $(error) test | No backup, last run failed |  |  |',
      '| $(pass-filled) prod | Restorable · 3 hours old | 3 hours ago | 3 May 11:00 |',
    ]);
    assert.equal(
      spoken,
      'test: No backup. test: No backup, last run failed. prod: Restorable · 3 hours old, newest restorable backup 3 hours ago, next 3 May 11:00',
    );
  });

  it('shows Markdown characters in a name literally, also to screen readers', () => {
    const name = 'a|b *c* [d](e) $(bug)';
    const { tooltip, text, spoken } = statusFor([{ name, state: bad.state }]);
    const escaped = escapeMarkdown(name);
    assert.equal(tooltip.split('\n')[0], `**${escapeMarkdown(`${name}: No backup`)}**`);
    assert.ok(tooltip.includes(`| $(error) ${escaped} | No backup |`), tooltip);
    assert.equal(text, `${name}: No backup`);
    assert.ok(spoken.includes(`${name}: No backup`));
  });

  it('lists a dozen clusters, and counts the rest', () => {
    const many = (count: number) => Array.from({ length: count }, () => good);
    const rows = (text: string) => text.split('\n').filter((row) => row.includes('| Restorable'));
    const twelve = statusFor(many(12)).tooltip;
    assert.equal(rows(twelve).length, 12);
    assert.ok(!twelve.includes('more'));
    const fifteen = statusFor(many(15)).tooltip;
    assert.equal(rows(fifteen).length, 12);
    assert.match(fifteen, /\n\nand 3 more$/);
  });
});

describe('The texts of a cluster’s row', () => {
  it('say when the next backup is planned, or that it is due', () => {
    assert.equal(nextBackupText(NOW.getTime(), NOW), 'due now');
    assert.equal(nextBackupText(NOW.getTime() - HOUR, NOW), 'due now');
    assert.equal(nextBackupText(new Date(2026, 4, 4, 9, 30).getTime(), NOW), '4 May 09:30');
    assert.equal(nextBackupText(new Date(2027, 0, 1, 0, 5).getTime(), NOW), '1 Jan 2027 00:05');
  });
});
