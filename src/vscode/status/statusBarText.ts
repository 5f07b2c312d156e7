import { VERDICT_TITLES } from '../../core/verdict/verdictReport';
import { applicableEntries, type Tone, TONE_ICONS } from '../../core/model/sheet';
import { commands } from '../../ids';
import {
  type ClusterState,
  mostUrgent,
  nextBackupText,
  otherProblemLabels,
  SCHEDULES_NOT_RUNNING,
  sortWorstFirst,
  verdictDisplay,
} from '../../sheets/clusterState';
import { ageText, counted } from '../../text/figures';
import { commandLink, iconMarkdown, markdown, markdownTable } from '../ui/text';
import { SET_UP_SCHEDULES } from '../../sheets/setup';

type Clusters = readonly { name: string; server?: string | undefined; state: ClusterState }[];

/** The tooltip shows up to this many clusters; the view shows all. */
const MAX_TOOLTIP_ROWS = 12;

const hasStoppedSchedules = ({ state, server }: Clusters[number]) =>
  server === undefined && state.lines.some(({ code }) => code === SCHEDULES_NOT_RUNNING);

/**
 * Returns the content of the status bar item, or undefined if there is nothing to show.
 *
 * @param problems the number of problems in configuration files
 */
export function statusBarContent(clusters: Clusters, problems: number, now: Date) {
  if (clusters.length + problems === 0) return undefined;
  const sorted = sortWorstFirst(clusters);
  const { tone, icon = TONE_ICONS[tone], text } = headline(sorted, problems, now);
  const problem = problems > 0 && `${counted(problems, 'problem')} in the configuration`;
  const rows = sorted.slice(0, MAX_TOOLTIP_ROWS).map(({ name, state }) => {
    const { label, icon } = verdictDisplay(state, now);
    const words = [label, ...otherProblemLabels(state)].join(', ');
    const backup = state.verdict?.backup;
    const newest = backup === undefined || backup.undated ? '' : ageText(backup.created, now);
    const next = state.next === undefined ? '' : nextBackupText(state.next, now);
    return {
      cells: [markdown`${iconMarkdown(icon)} ${name}`, words, newest, next],
      spoken: `${name}: ${words}${newest && `, newest restorable backup ${newest}`}${next && `, next ${next}`}`,
    };
  });
  const cells = rows.map((row) => row.cells);
  const tooltip = applicableEntries([
    markdown`**${text}**`,
    problem !== false && markdown`$(warning) ${problem}`,
    rows.length > 0 && markdownTable(cells, ['Cluster', 'State', 'Newest restorable', 'Next']),
    sorted.length > MAX_TOOLTIP_ROWS &&
      markdown`and ${String(sorted.length - MAX_TOOLTIP_ROWS)} more`,
    sorted.some(hasStoppedSchedules) && commandLink(SET_UP_SCHEDULES, commands.setUpSchedules),
  ]);
  const spoken = applicableEntries([text, problem, ...rows.map((row) => row.spoken)]).join('. ');
  return { tone, icon, text, tooltip, spoken };
}

/**
 * Returns the worst verdict. While all clusters are restorable, another problem is named with it.
 *
 * @param sorted worst first
 */
function headline(
  sorted: Clusters,
  problems: number,
  now: Date,
): { tone: Tone; icon?: string; text: string } {
  const urgent = mostUrgent(sorted);
  const line = urgent?.state.lines[0];
  if (urgent !== undefined && line !== undefined) {
    const others = sorted.filter(({ state }) => state.lines.length > 0).length - 1;
    const { verdict } = urgent.state;
    const withVerdict = verdict ? `${VERDICT_TITLES[verdict.state]} · ${line.label}` : line.label;
    // Red means that a cluster can't be restored.
    const { label, tone, icon } = line.isReason
      ? verdictDisplay(urgent.state, now)
      : { label: withVerdict, tone: 'warning' as const, icon: TONE_ICONS.warning };
    return {
      tone,
      icon,
      text: `${urgent.name}: ${label}${others > 0 ? ` (+${others} more)` : ''}`,
    };
  }
  const [worst] = sorted;
  if (worst === undefined || problems > 0)
    return { tone: 'warning', text: 'Backups: configuration problem' };
  const { label, tone, icon } = verdictDisplay(worst.state, now);
  const areAllRestorable =
    sorted.length > 1 && worst.state.verdict !== undefined && !worst.state.isRestoring;
  const text = areAllRestorable
    ? `${sorted.length} clusters: ${VERDICT_TITLES.restorable}`
    : `${worst.name}: ${label}`;
  return { tone, icon, text };
}
