import { applicableEntries } from '../../core/sheet';
import { commands } from '../../ids';
import { SCHEDULES_NOT_RUNNING, nextBackupText, sortWorstFirst } from '../../sheets/clusterState';
import type { ClusterState } from '../../sheets/clusterState';
import { ageText, counted } from '../../text/figures';
import { commandLink, iconMarkdown, markdown, markdownTable } from './text';

type Clusters = readonly { name: string; state: ClusterState }[];

const ICONS = { good: 'pass', none: 'archive', warning: 'warning', bad: 'error' };

/** The tooltip shows up to this many clusters; the view shows all. */
const MAX_TOOLTIP_ROWS = 12;

const hasStoppedSchedules = ({ state }: Clusters[number]) =>
  state.lines[0]?.code === SCHEDULES_NOT_RUNNING;

/**
 * Returns the content of the status bar item, or undefined if there is nothing to show.
 *
 * @param problems the number of problems in configuration files
 */
export function statusBarContent(clusters: Clusters, problems: number, now: Date) {
  if (clusters.length + problems === 0) return undefined;
  const sorted = sortWorstFirst(clusters);
  const worst = sorted[0]?.state.severity ?? 'none';
  const severity = problems > 0 && worst !== 'bad' ? 'warning' : worst;
  const text = statusHeadline(sorted, problems);
  const problem = problems > 0 && `${counted(problems, 'problem')} in the configuration`;
  const rows = sorted.slice(0, MAX_TOOLTIP_ROWS).map(({ name, state }) => {
    const newest = state.newest === undefined ? '' : ageText(state.newest, now);
    const next = state.next === undefined ? '' : nextBackupText(state.next, now);
    const words = stateSummary(state);
    return {
      cells: [markdown`${iconMarkdown(ICONS[state.severity])} ${name}`, words, newest, next],
      spoken: `${name}: ${words}${newest && `, newest good backup ${newest}`}${next && `, next ${next}`}`,
    };
  });
  const cells = rows.map((row) => row.cells);
  const tooltip = applicableEntries([
    markdown`**${text}**`,
    problem !== false && markdown`$(warning) ${problem}`,
    rows.length > 0 && markdownTable(cells, ['Cluster', 'State', 'Newest', 'Next']),
    sorted.length > MAX_TOOLTIP_ROWS &&
      markdown`and ${String(sorted.length - MAX_TOOLTIP_ROWS)} more`,
    sorted.some(hasStoppedSchedules) &&
      commandLink('Run Schedules in This Editor', commands.startSchedules),
  ]);
  const spoken = applicableEntries([text, problem, ...rows.map((row) => row.spoken)]).join('. ');
  return { severity, icon: ICONS[severity], text, tooltip, spoken };
}

/** Summarizes the state of a cluster in a few words. */
export function stateSummary({ severity, lines }: ClusterState): string {
  const words = [...new Set(lines.map((line) => line.label))].join(', ');
  return words || (severity === 'good' ? 'all good' : 'no policy');
}

function statusHeadline(clusters: Clusters, problems: number): string {
  const withProblems = clusters.filter(({ state }) => state.lines.length > 0);
  const [only] = withProblems;
  if (only !== undefined && withProblems.every(hasStoppedSchedules))
    return 'Schedules aren’t running';
  if (withProblems.length > 1) return `${withProblems.length} clusters need attention`;
  if (only !== undefined) return `${only.name}: ${only.state.lines[0]?.label ?? ''}`;
  if (problems > 0) return 'Backups: configuration problem';
  const withoutPolicy = clusters.filter(({ state }) => state.severity === 'none').length;
  if (withoutPolicy === clusters.length) return 'Backups: no policy';
  return withoutPolicy === 0
    ? 'Backups: all good'
    : `Backups: good, ${withoutPolicy} without a policy`;
}
