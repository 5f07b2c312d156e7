import { listed } from '../core/sheet';
import { commands } from '../ids';
import { NOT_RUNNING, nextText, worstFirst } from '../sheets/clusterState';
import type { ClusterState } from '../sheets/clusterState';
import { ageText, counted } from '../text/figures';
import { commandLink, iconMarkdown, formatted, markdownTable } from './text';

type Clusters = readonly { name: string; state: ClusterState }[];

const ICONS = { good: 'pass', none: 'archive', warning: 'warning', bad: 'error' };

/** The tooltip shows up to this many clusters; the view shows all. */
const ROWS = 12;

const isIdle = ({ state }: Clusters[number]) => state.lines[0]?.code === NOT_RUNNING;

/**
 * Returns the content of the status bar item, or undefined if there is nothing to show.
 *
 * @param problems the number of problems in configuration files
 */
export function statusWords(clusters: Clusters, problems: number, now: Date) {
  if (clusters.length + problems === 0) return undefined;
  const sorted = worstFirst(clusters);
  const worst = sorted[0]?.state.severity ?? 'none';
  const severity = problems > 0 && worst !== 'bad' ? 'warning' : worst;
  const text = headline(sorted, problems);
  const problem = problems > 0 && `${counted(problems, 'problem')} in the configuration`;
  const rows = sorted.slice(0, ROWS).map(({ name, state }) => {
    const newest = state.newest === undefined ? '' : ageText(state.newest, now);
    const next = state.next === undefined ? '' : nextText(state.next, now);
    const words = wordsOf(state);
    return {
      cells: [formatted`${iconMarkdown(ICONS[state.severity])} ${name}`, words, newest, next],
      spoken: `${name}: ${words}${newest && `, newest good backup ${newest}`}${next && `, next ${next}`}`,
    };
  });
  const cells = rows.map((row) => row.cells);
  const tooltip = listed([
    formatted`**${text}**`,
    problem !== false && formatted`$(warning) ${problem}`,
    rows.length > 0 && markdownTable(cells, ['Cluster', 'State', 'Newest', 'Next']),
    sorted.length > ROWS && formatted`and ${String(sorted.length - ROWS)} more`,
    sorted.some(isIdle) && commandLink('Run Schedules in This Editor', commands.startSchedules),
  ]);
  const spoken = listed([text, problem, ...rows.map((row) => row.spoken)]).join('. ');
  return { severity, icon: ICONS[severity], text, tooltip, spoken };
}

/** Summarizes the state of a cluster in a few words. */
export function wordsOf({ severity, lines }: ClusterState): string {
  const words = [...new Set(lines.map((line) => line.words))].join(', ');
  return words || (severity === 'good' ? 'all good' : 'no policy');
}

function headline(clusters: Clusters, problems: number): string {
  const wrong = clusters.filter(({ state }) => state.lines.length > 0);
  const [only] = wrong;
  if (only !== undefined && wrong.every(isIdle)) return 'Schedules aren’t running';
  if (wrong.length > 1) return `${wrong.length} clusters need attention`;
  if (only !== undefined) return `${only.name}: ${only.state.lines[0]?.words ?? ''}`;
  if (problems > 0) return 'Backups: configuration problem';
  const without = clusters.filter(({ state }) => state.severity === 'none').length;
  if (without === clusters.length) return 'Backups: no policy';
  return without === 0 ? 'Backups: all good' : `Backups: good, ${without} without a policy`;
}
