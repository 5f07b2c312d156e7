import { stringify } from 'yaml';

interface Alert {
  name: string;
  expr: string;
  /** How long the condition must last, as a Prometheus duration. */
  for: string;
  summary: string;
}

const CLUSTER_LABEL = '{{ $labels.cluster }}';

const ALERTS: readonly Alert[] = [
  {
    name: 'BackupVerdict',
    expr: 'cluster_backup_verdict{state!="restorable"} == 1',
    // A new cluster needs time for its first backup.
    for: '15m',
    summary: `The verdict of ${CLUSTER_LABEL} is {{ $labels.state }}. For the reason, run "cluster-backup status --deep".`,
  },
  {
    name: 'BackupOverdue',
    expr: 'cluster_backup_overdue == 1',
    for: '5m',
    summary: `A scheduled backup of ${CLUSTER_LABEL} is missing.`,
  },
  {
    name: 'BackupDamaged',
    expr: 'cluster_backup_damaged_backups > 0',
    for: '0m',
    summary: `A backup of ${CLUSTER_LABEL} is damaged.`,
  },
  {
    name: 'BackupIncomplete',
    expr: 'cluster_backup_incomplete > 0',
    for: '0m',
    summary: `The newest backup of ${CLUSTER_LABEL} is incomplete.`,
  },
  {
    name: 'BackupNotCopied',
    expr: 'cluster_backup_copy_problem == 1',
    // Failed copies are retried, so a short interruption needs no alert.
    for: '15m',
    summary: `Backups of ${CLUSTER_LABEL} can't be copied to {{ $labels.location }}.`,
  },
  {
    name: 'BackupAgentProblem',
    expr: 'cluster_backup_problem == 1 or cluster_backup_agent_problem == 1',
    for: '5m',
    summary:
      'The agent of Cluster Backup cannot do its work. For the reason, see its log and /healthz.',
  },
  {
    name: 'BackupAgentStuck',
    expr: 'time() - cluster_backup_agent_last_turn_timestamp_seconds > 300',
    for: '1m',
    summary: 'The agent of Cluster Backup responds but does nothing. Restart it.',
  },
  {
    name: 'BackupAgentGone',
    expr: 'absent(cluster_backup_agent_start_timestamp_seconds)',
    for: '5m',
    summary: 'The agent of Cluster Backup does not respond. No scheduled backups are made.',
  },
];

/**
 * Returns the alert rules for Prometheus. A removed cluster has no metrics, so a rule checks for each cluster by name.
 *
 * @param clusters the names of the clusters that the agent backs up
 */
export function alertRules(clusters: readonly string[]): string {
  const absent = clusters.map(
    (name) => `absent(cluster_backup_backups{cluster=${JSON.stringify(name)}})`,
  );
  const clusterGoneAlert: Alert = {
    name: 'BackupClusterGone',
    // If the agent itself is down, one alert is enough.
    expr: `(${absent.join(' or ')}) and on () cluster_backup_agent_start_timestamp_seconds`,
    for: '5m',
    summary: `The agent no longer backs up ${CLUSTER_LABEL}. The cluster may have been removed from the configuration.`,
  };
  const rules = [...ALERTS, ...(clusters.length === 0 ? [] : [clusterGoneAlert])].map(
    ({ name, expr, summary, ...rest }) => ({
      alert: name,
      expr,
      ...rest,
      annotations: { summary },
    }),
  );
  const heading = [
    '# Alerts of Cluster Backup. Add this file to rule_files in prometheus.yml.',
    '# Print it again when you add or remove clusters: cluster-backup agent alerts',
  ];
  return `${heading.join('\n')}\n${stringify({ groups: [{ name: 'cluster-backup', rules }] })}`;
}
