import { backupFolderErrorOf } from '../app/clusterEntry';
import type { ClusterEntry } from '../app/clusterEntry';
import type { PolicyConfig } from '../core/config/policy';
import type { ClusterStatus, HostedBackup } from '../core/model';
import { formatIntervalText } from '../core/retention/interval';
import { applicableEntries } from '../core/sheet';
import type { SystemDefinition } from '../core/ports';
import type { Fact, Notice, Tone } from '../core/sheet';
import { isHostedByDefault } from '../core/policy/hostedPolicy';
import { ageText, capitalised, counted, spanText } from '../text/figures';
import { backupState } from './backup';
import { BACKUP_PROBLEM_LABELS, nextBackupText } from './clusterState';
import type { ClusterState } from './clusterState';
import { newestRestorableTime } from './hosted';
import type { RowSheet } from './row';
import { backupCountText, isBackupCountUnknown, backupFolderLabels } from './backupFolder';

export const HEALTH_DISPLAY = {
  healthy: { word: 'healthy', icon: 'server-environment', tone: 'good' },
  degraded: { word: 'degraded', icon: 'warning', tone: 'warning' },
  noLeader: { word: 'no leader', icon: 'error', tone: 'bad' },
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

export function healthDisplay({ health, definition }: ClusterEntry): {
  word: string;
  icon: string;
  tone: Tone;
} {
  if (health.state === 'known') return HEALTH_DISPLAY[health.status.health];
  if (health.state === 'unknown')
    return { word: 'connecting…', icon: 'loading~spin', tone: 'info' };
  const { code } = health.error;
  return code === 'config.secretMissing'
    ? { word: 'needs a secret', icon: 'lock', tone: 'warning' }
    : {
        word:
          definition.errorLabels?.[code] ??
          FAILURE_LABELS[code.split('.')[1] ?? ''] ??
          'unreachable',
        icon: 'error',
        tone: 'bad',
      };
}

/** The warnings about the configuration, and those that the cluster reports. */
export function clusterWarnings({ warnings, health }: ClusterEntry): string[] {
  return [...new Set([...warnings, ...(health.state === 'known' ? health.status.warnings : [])])];
}

/**
 * Builds the sheet with the state of a cluster.
 *
 * @param hosted its backups on the platform, if they were loaded
 * @param state what its policy reports, if that is known
 */
export function clusterSheet(
  cluster: ClusterEntry,
  now: Date,
  hosted?: readonly HostedBackup[],
  state?: ClusterState,
): RowSheet {
  const { config, definition, health } = cluster;
  const { name, encryption, policy } = config;
  const { word, icon, tone } = healthDisplay(cluster);
  // The excluded problems are shown by the health and by the rows below the cluster.
  const problems = (state?.lines ?? []).filter(
    ({ code }) => !['manifest', 'unreachable', 'noLeader'].includes(code),
  );
  const flaw =
    cluster.backups[0] && BACKUP_PROBLEM_LABELS[backupState(cluster.backups[0].files[0])];
  const worstSeverity = problems[0]?.severity ?? (flaw ? 'warning' : undefined);
  const warnings = clusterWarnings(cluster);
  const newest = newestBackupText(cluster, hosted, now);
  const backupFolder = backupFolderLabels(definition);
  const error = health.state === 'unreachable' ? health.error : undefined;
  const encryptionLabel =
    encryption !== 'none' && ('passphrase' in encryption ? 'passphrase' : 'OpenPGP keys');
  return {
    title: name,
    screenReaderTitle: `Cluster ${name}${newest && !newest.startsWith('no ') ? ', newest backup' : ''}`,
    // A healthy cluster shows the state of its backups instead.
    ...(tone === 'good' && worstSeverity
      ? { icon: 'archive', tone: worstSeverity }
      : { icon, tone }),
    // A narrow view cuts off the end: the age of the newest backup and the problems come first.
    words: [
      newest,
      (tone === 'bad' || tone === 'warning') && word,
      ...problems.map(({ label }) => label),
      flaw,
      word,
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
      ['Newest backup', newest ?? 'not loaded yet'],
      backupFolder && [backupFolder.plural, backupCountText(cluster)],
      backupFolder && ['Backup folder', config.backupFolder],
      backupFolder && ['Encryption', encryptionLabel || 'none'],
      ['Policy', policy && policySummary(policy)],
      ['Next backup', state?.next !== undefined && nextBackupText(state.next, now)],
      rehearsalFact(cluster, now),
    ],
    notices: [
      ...problems.map(({ severity, text, next }) => ({ tone: severity, title: text, next })),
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

/**
 * Returns undefined if unknown: a platform is only queried when its backups are shown, and a backup folder may be
 * unreachable.
 */
function newestBackupText(
  cluster: ClusterEntry,
  hosted: readonly HostedBackup[] | undefined,
  now: Date,
) {
  const isHosted = isHostedByDefault(cluster.definition);
  const created = isHosted
    ? newestRestorableTime(hosted ?? [])
    : cluster.backups[0]?.files[0].manifest.created;
  if (created !== undefined) return ageText(created, now);
  if (isHosted) return hosted && 'no backup that can be restored';
  return cluster.listed && !isBackupCountUnknown(cluster) ? 'no backup yet' : undefined;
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
    .flatMap(({ files }) => files[0].manifest.drill ?? [])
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
