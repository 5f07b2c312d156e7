import { backupFolderErrorOf } from '../app/clusterEntry';
import type { ClusterEntry } from '../app/clusterEntry';
import type { PolicyConfig } from '../core/config/policy';
import type { ClusterStatus } from '../core/model';
import { formatIntervalText } from '../core/retention/interval';
import { applicableEntries, noticeText } from '../core/sheet';
import type { SystemDefinition } from '../core/ports';
import type { Fact, Notice } from '../core/sheet';
import { defined } from '../core/util/defined';
import { ageText, capitalised, counted, spanText } from '../text/figures';
import { nextBackupText, otherProblemLabels, verdictDisplay } from './clusterState';
import type { ClusterState } from './clusterState';
import { verdictNotice } from './verdict';
import type { RowSheet } from './row';
import { backupCountText, backupFolderLabels } from './backupFolder';

export const HEALTH_DISPLAY = {
  healthy: { word: 'healthy', tone: 'good' },
  degraded: { word: 'degraded', tone: 'warning' },
  noLeader: { word: 'no leader', tone: 'bad' },
} as const;

/** Keyed by the second part of an error code, which all cluster types share. */
const FAILURE_LABELS: Record<string, string> = {
  denied: 'access denied',
  noLeader: 'no leader',
};

/** Whether the cluster responds, but rejects the token or login, or denies it a permission. */
export function isCredentialError(
  code: string,
  { credentialErrors = [] }: SystemDefinition,
): boolean {
  return /denied$/i.test(code) || credentialErrors.includes(code);
}

/** A cluster's own health in a few words. */
export function healthText({ health, definition }: ClusterEntry): string {
  if (health.state === 'known') return HEALTH_DISPLAY[health.status.health].word;
  if (health.state === 'unknown') return 'connecting…';
  const { code } = health.error;
  if (code === 'config.secretMissing') return 'needs a secret';
  return (
    definition.errorLabels?.[code] ?? FAILURE_LABELS[code.split('.')[1] ?? ''] ?? 'unreachable'
  );
}

/** The warnings about the configuration, and those that the cluster reports. */
export function clusterWarnings({ warnings, health }: ClusterEntry): string[] {
  return [...new Set([...warnings, ...(health.state === 'known' ? health.status.warnings : [])])];
}

/** Builds the sheet of a cluster: its verdict first, then its own health. */
export function clusterSheet(cluster: ClusterEntry, state: ClusterState, now: Date): RowSheet {
  const { config, definition, health } = cluster;
  const { name, encryption, policy } = config;
  const { label, tone, icon } = verdictDisplay(state, now);
  const verdict = state.verdict && { ...verdictNotice(state.verdict, now), icon };
  const word = healthText(cluster);
  // The health shows the others.
  const lines = state.lines.filter(({ code }) => code !== 'unreachable' && code !== 'noLeader');
  const warnings = clusterWarnings(cluster);
  const backupFolder = backupFolderLabels(definition);
  const error = health.state === 'unreachable' ? health.error : undefined;
  const encryptionLabel =
    encryption !== 'none' && ('passphrase' in encryption ? 'passphrase' : 'OpenPGP keys');
  return {
    title: name,
    screenReaderTitle: `Cluster ${name}`,
    screenReaderHint: verdict && noticeText(verdict),
    tone,
    icon,
    ...defined({ verdict }),
    words: [
      label,
      word,
      ...otherProblemLabels({ lines }),
      definition.title,
      warnings.length > 0 && counted(warnings.length, 'warning'),
    ],
    facts: [
      ['Cluster type', definition.title],
      ['Address', definition.secretBinding(config.connection)],
      ['Health', word],
      ['Reason', error?.message],
      ['What to do', error?.next],
      ...(health.state === 'known' ? statusFacts(health.status, health.at) : []),
      backupFolder && [backupFolder.plural, backupCountText(cluster)],
      backupFolder && ['Backup folder', config.backupFolder],
      backupFolder && ['Encryption', encryptionLabel || 'none'],
      ['Policy', policy && policySummary(policy)],
      ['Next backup', state.next !== undefined && nextBackupText(state.next, now)],
      rehearsalFact(cluster, now),
    ],
    notices: [
      ...lines
        .filter(({ isReason }) => !isReason)
        .map(({ severity, text, next }) => ({ tone: severity, title: text, next })),
      ...warnings.map((title): Notice => ({ tone: 'warning', title })),
    ],
  };
}

function statusFacts(
  { quorum, servers, site, ...status }: ClusterStatus,
  at: Date,
): (Fact | undefined)[] {
  const voters =
    quorum && `${quorum.alive} of ${quorum.total} voters alive, ${quorum.needed} needed`;
  return [
    ['Reason', status.reason],
    ['Version', status.version],
    site && [capitalised(site.kind), site.name],
    ['Leader', status.leader ?? 'none'],
    ['Quorum', voters],
    ...servers.map(({ name, address = '', leader, voter, healthy }): Fact => {
      const role = leader ? 'leader' : voter ? 'follower' : 'non-voter';
      return [name, `${address} ${role}, ${healthy ? 'healthy' : 'failing'}`];
    }),
    ['Last checked', at.toISOString(), { as: 'time' }],
  ];
}

/** "every day, the newest 7; every week, the newest 4; by hand, the newest 10; 40 in total". */
function policySummary({ schedules = [], manualCount, maxBackups }: PolicyConfig): string {
  const parts = applicableEntries([
    ...schedules.map(
      ({ interval, count }) => `${formatIntervalText(interval)}, the newest ${count}`,
    ),
    manualCount !== undefined && `by hand, the newest ${manualCount}`,
    maxBackups !== undefined && `${maxBackups} in total`,
  ]);
  return parts.join('; ') || 'keeps every backup';
}

function rehearsalFact({ definition, backups, ...backupFolder }: ClusterEntry, now: Date): Fact {
  const name = 'Rehearsal';
  const [last] = backups
    .flatMap(({ files }) => files.flatMap(({ manifest }) => manifest.drill ?? []))
    .sort((one, other) => (one.at < other.at ? 1 : -1));
  if (last !== undefined) {
    const result = last.result === 'ok' ? 'succeeded' : 'failed';
    const took = last.seconds === undefined ? '' : `, took ${spanText(last.seconds)}`;
    const row = `rehearsal ${result}${took}`;
    return [name, `${result} ${ageText(last.at, now)}${took}`, { row }];
  }
  if (definition.capabilities.hosted?.rehearse) {
    return [name, 'runs on the platform, see the Activity view for results'];
  }
  if (!definition.loadRehearsal) return [name, "this cluster type can't be rehearsed here"];
  const isKnown = backupFolder.listed && !backupFolderErrorOf(backupFolder);
  return [name, isKnown ? 'none yet' : 'not known, because the backup folder was not read'];
}
