import { backupFolderErrorOf } from '../app/clusterEntry';
import { defined } from '../core/util/defined';
import type { ErrorInfo } from '../core/errors';
import type { Activity } from '../core/operations/activity';
import type { PolicyStatus, PolicyStatusLine } from '../core/policy/policyStatus';
import { applicableEntries } from '../core/sheet';
import { localTimeText, shortTimeText } from '../text/localTime';
import { backupFolderErrorLabel } from './backupFolder';
import type { ClusterEntry } from '../app/clusterEntry';

/** A problem of a cluster that needs the user's attention. */
export interface ClusterProblem extends PolicyStatusLine {
  /** A few words for a row: "backup missed". */
  label: string;
}

/** The status of a cluster and its backups, for its row and the status bar. */
export interface ClusterState extends Pick<PolicyStatus, 'newest' | 'next'> {
  /** `none`: there is no policy, and nothing is wrong. */
  severity: PolicyStatus['state'];
  /** Worst first. */
  lines: ClusterProblem[];
}

const SEVERITY_RANKS = { bad: 0, warning: 1, good: 2, none: 3 };

/** The fields of a store entry that the state is computed from. */
export type ClusterStateInput = Pick<ClusterEntry, 'health' | 'unknown'>;

/** The labels for the problems of a single backup. */
export const BACKUP_PROBLEM_LABELS: Record<string, string> = {
  damaged: 'backup damaged',
  missing: 'backup file missing',
  incomplete: 'backup incomplete',
};

const PROBLEM_LABELS: Record<string, string> = {
  noBackup: 'no backup yet',
  missed: 'backup missed',
  ...BACKUP_PROBLEM_LABELS,
  checkOverdue: 'verification overdue',
  unverified: 'newest not verified',
  pruneStopped: 'pruning stopped',
  failed: 'last run failed',
};

/** Schedules that nothing seems to run. */
export interface IdleSchedules {
  /** The first scheduled time that got no backup. Only set if a schedule has ever made one. */
  since?: Date;
}

/**
 * @param policyStatus undefined if it is not known yet
 * @param idle undefined if the schedules are running, or there are none
 */
export function clusterState(
  { health, unknown }: ClusterStateInput,
  policyStatus: PolicyStatus | undefined,
  idle?: IdleSchedules,
): ClusterState {
  const backupFolderError = backupFolderErrorOf({ unknown });
  const problem = unknown.find(({ what }) => what === 'manifest')?.error;
  const error = health.state === 'unreachable' ? health.error : undefined;
  const status = health.state === 'known' ? health.status : undefined;
  const label = error?.code === 'config.secretMissing' ? 'needs a secret' : 'not reachable';
  // The cause comes before its effects.
  const lines = applicableEntries([
    idle && idleSchedulesProblem(idle),
    backupFolderError &&
      problemFromError(
        'bad',
        'backupFolder',
        backupFolderErrorLabel(backupFolderError),
        backupFolderError,
      ),
    // If a manifest can't be read, a backup may exist.
    ...(policyStatus?.lines ?? [])
      .filter(({ code }) => code !== 'noBackup' || !problem)
      .map(toClusterProblem),
    problem && problemFromError('warning', 'manifest', 'manifest not readable', problem),
    error && problemFromError('warning', 'unreachable', label, error),
    status?.health === 'noLeader' &&
      problemFromError('warning', 'noLeader', 'no leader', {
        message: status.reason ?? 'The cluster has no leader.',
        next: 'Bring its servers back online. Until then, no backup can be made.',
      }),
  ]).sort((a, b) => SEVERITY_RANKS[a.severity] - SEVERITY_RANKS[b.severity]);
  const { state = 'none', newest, next } = policyStatus ?? {};
  const severity = lines[0]?.severity ?? (state === 'none' ? state : 'good');
  return { severity, lines, ...defined({ newest, next }) };
}

/** Whether a run has failed. A run that the user cancelled has not. */
export function hasFailed({ state }: Pick<Activity, 'state'>): boolean {
  return state === 'failed' || state === 'refused' || state === 'interrupted';
}

/** Sorts the worst state first. Equal states keep the order of the configuration. */
export function sortWorstFirst<T extends { state: ClusterState }>(all: readonly T[]): T[] {
  return [...all].sort(
    (a, b) => SEVERITY_RANKS[a.state.severity] - SEVERITY_RANKS[b.state.severity],
  );
}

/** Formats the time of the next scheduled backup. */
export function nextBackupText(next: number, now: Date): string {
  return next <= now.getTime() ? 'due now' : shortTimeText(new Date(next).toISOString(), now);
}

/** The code of the problem that a button can fix. */
export const SCHEDULES_NOT_RUNNING = 'notRunning';

function idleSchedulesProblem({ since }: IdleSchedules): ClusterProblem {
  const evidence =
    since === undefined
      ? 'none of them has made a backup yet'
      : `they have made no backup since ${localTimeText(since.toISOString())}`;
  return problemFromError(
    since === undefined ? 'warning' : 'bad',
    SCHEDULES_NOT_RUNNING,
    'schedules off',
    {
      message: `Schedules don't seem to be running: ${evidence}.`,
      next: 'Run them in this editor, or start an agent on a server (cluster-backup agent).',
    },
  );
}

/** Converts the core's UTC times in the text to the user's time zone. */
function toClusterProblem(line: PolicyStatusLine): ClusterProblem {
  const text = line.text.replace(/\d{4}-\d\d-\d\dT[\d:.]+Z/g, localTimeText);
  return { ...line, text, label: PROBLEM_LABELS[line.code] ?? line.text };
}

function problemFromError(
  severity: ClusterProblem['severity'],
  code: string,
  label: string,
  { message, next }: Pick<ErrorInfo, 'message' | 'next'>,
): ClusterProblem {
  return { severity, code, label, text: message, next };
}
