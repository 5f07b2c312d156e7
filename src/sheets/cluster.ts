import {
  backupFolderErrorOf,
  type ClusterEntry,
  entryTitle,
} from '../runtime/cluster/clusterEntry';
import { applicableEntries, type Fact, type List } from '../core/model/sheet';
import type { SystemDefinition } from '../core/ports';
import { failureCause } from '../core/verdict/failureCause';
import { VERDICT_TITLES } from '../core/verdict/verdictReport';
import { ageText, capitalised, counted, spanText, storageText } from '../text/figures';
import { timeText } from '../text/localTime';
import {
  type ClusterState,
  nextBackupText,
  otherProblemLabels,
  verdictDisplay,
} from './clusterState';
import type { RowSheet } from './row';
import { backupFolderLabels } from './backupFolder';
import { isClusterMissing } from './silence';

export const HEALTH_DISPLAY = {
  healthy: { word: 'healthy', tone: 'good' },
  degraded: { word: 'degraded', tone: 'warning' },
  noLeader: { word: 'no leader', tone: 'bad' },
} as const;

/** A cluster's own health in a few words. */
export function healthText({ health, definition, silence }: ClusterEntry): string {
  if (silence?.error) return isClusterMissing(silence) ? 'not configured' : 'not connected';
  if (health.state === 'known') return HEALTH_DISPLAY[health.status.health].word;
  if (health.state === 'unknown') return 'connecting…';
  return failureLabel(health.error.code, definition);
}

export function isLeaderless({ health, silence }: ClusterEntry): boolean {
  if (silence?.error || health.state === 'unknown') return false;
  if (health.state === 'known') return health.status.health === 'noLeader';
  return health.error.code.endsWith('.noLeader');
}

/** Why a cluster's health is not known, in a few words. */
export function failureLabel(code: string, definition: SystemDefinition | undefined): string {
  return failureCause(code, definition) ?? 'unreachable';
}

/** The warnings about the configuration, and those that the cluster reports. */
export function clusterWarnings({ warnings, health }: ClusterEntry): string[] {
  return [...new Set([...warnings, ...(health.state === 'known' ? health.status.warnings : [])])];
}

/** Builds the row of a cluster: its verdict first, then its own health unless that is good. */
export function clusterSheet(cluster: ClusterEntry, state: ClusterState, now: Date): RowSheet {
  const { config, definition, health } = cluster;
  const { label, tone, icon } = verdictDisplay(state, now);
  const word = healthText(cluster);
  // The health shows the others.
  const lines = state.lines.filter(({ code }) => code !== 'unreachable' && code !== 'noLeader');
  const warnings = clusterWarnings(cluster);
  const others = [
    ...otherProblemLabels({ lines }),
    warnings.length > 0 && counted(warnings.length, 'warning'),
  ];
  const backup = state.verdict?.backup;
  return {
    title: config.name,
    subtitle: definition.title,
    spoken: [
      `Cluster ${entryTitle(cluster)}`,
      label,
      word,
      ...others,
      definition.title,
      lines[0]?.text,
      state.isBackingUp && 'backing up',
    ],
    tone,
    icon: (state.isBackingUp ?? state.isRestoring) ? 'sync~spin' : definition.icon,
    verdict: { tone, icon, title: label, text: lines[0]?.text },
    words: rowWords(state, label, word === HEALTH_DISPLAY.healthy.word ? undefined : word, others),
    facts: [
      [
        'Restore from',
        backup && (backup.undated ? 'age not known' : timeText(backup.created, now)),
      ],
      ['Problems', applicableEntries(others).join(', ')],
      ['Next backup', state.next !== undefined && nextBackupText(state.next, now)],
      rehearsalFact(cluster, now),
      ['Health', word, { detail: healthDetail(health) }],
      ['Server', cluster.server],
      ['Address', definition.secretBinding(config.connection)],
      backupFolderLabels(definition) && ['Backup folder', config.backupFolder],
    ],
  };
}

/**
 * A side bar has room for about 25 characters after the name, so a problem takes the place of what is routine. The
 * row's sign shows the verdict, and its tooltip names all problems.
 */
function rowWords(
  { verdict, silence, isRestoring, isBackingUp }: ClusterState,
  label: string,
  health: string | undefined,
  others: List<string>,
): List<string> {
  if (silence ?? isRestoring) return [label];
  if (isBackingUp) return ['Backing up…'];
  const [reason] = verdict?.reasons ?? [];
  if (reason !== undefined) return [capitalised(reason.label), health !== reason.label && health];
  const problem = health ?? applicableEntries(others)[0];
  return [verdict && problem ? VERDICT_TITLES[verdict.state] : label, problem];
}

function healthDetail(health: ClusterEntry['health']): string | undefined {
  if (health.state !== 'known') return undefined;
  const { reason, version, leader, quorum, storage } = health.status;
  const facts = applicableEntries([
    version && `version ${version}`,
    leader && `leader ${leader}`,
    quorum && `${quorum.alive} of ${quorum.total} voters alive`,
    storage && storageText(storage),
  ]);
  return reason ?? facts.join(', ');
}

function rehearsalFact({ definition, backups, ...backupFolder }: ClusterEntry, now: Date): Fact {
  const name = 'Rehearsal';
  const [last] = backups
    .flatMap(({ files }) => files.flatMap(({ manifest }) => manifest.drill ?? []))
    .sort((one, other) => (one.at < other.at ? 1 : -1));
  if (last !== undefined) {
    const passed = last.partial ? 'partly done' : 'succeeded';
    const result = last.result === 'ok' ? passed : 'failed';
    const took = last.seconds === undefined ? '' : `, took ${spanText(last.seconds)}`;
    return [name, `${result} ${ageText(last.at, now)}${took}`];
  }
  if (!definition.loadRehearsal || definition.capabilities.hosted?.rehearse)
    return [name, undefined];
  const isKnown = backupFolder.listed && !backupFolderErrorOf(backupFolder);
  return [name, isKnown ? 'none yet' : 'not known'];
}
