import { defined } from '../core/defined';
import type { ErrorInfo } from '../core/errors';
import type { Activity } from '../core/operations/activity';
import type { Standing, StandingLine } from '../core/policy/standing';
import { listed } from '../core/sheet';
import { localTimeText, momentText } from '../text/localTime';
import { vaultTrouble } from './vault';
import type { ClusterEntry } from '../app/clusterEntry';

/** A problem of a cluster that needs the user's attention. */
export interface StateLine extends StandingLine {
  /** A few words for a row: "backup missed". */
  words: string;
}

/** The status of a cluster and its backups, for its row and the status bar. */
export interface ClusterState extends Pick<Standing, 'newest' | 'next'> {
  /** `none`: there is no policy, and nothing is wrong. */
  severity: Standing['state'];
  /** Worst first. */
  lines: StateLine[];
}

const RANKS = { bad: 0, warning: 1, good: 2, none: 3 };

/** The fields of a store entry that the state is computed from. */
export type StateFacts = Pick<ClusterEntry, 'health' | 'vaultError' | 'vaultProblems'>;

/** The labels for the problems of a single backup. */
export const FLAWS: Record<string, string> = {
  damaged: 'backup damaged',
  missing: 'backup file missing',
  incomplete: 'backup incomplete',
};

const WORDS: Record<string, string> = {
  noBackup: 'no backup yet',
  missed: 'backup missed',
  ...FLAWS,
  checkOverdue: 'verification overdue',
  unverified: 'newest not verified',
  pruneStopped: 'pruning stopped',
  failed: 'last run failed',
};

/** Schedules that nothing seems to run. */
export interface Idle {
  /** The first scheduled time that got no backup. Only set if a schedule has ever made one. */
  since?: Date;
}

/**
 * @param policyStatus undefined if it is not known yet
 * @param idle undefined if the schedules are running, or there are none
 */
export function clusterState(
  { health, vaultError, vaultProblems }: StateFacts,
  standing: Standing | undefined,
  idle?: Idle,
): ClusterState {
  const [problem] = vaultProblems;
  const error = health.state === 'unreachable' ? health.error : undefined;
  const status = health.state === 'known' ? health.status : undefined;
  const words = error?.code === 'config.secretMissing' ? 'needs a secret' : 'not reachable';
  // The cause comes before its effects.
  const lines = listed([
    idle && notRunning(idle),
    vaultError && lineOf('bad', 'vault', vaultTrouble(vaultError), vaultError),
    // If a manifest can't be read, a backup may exist.
    ...(standing?.lines ?? []).filter(({ code }) => code !== 'noBackup' || !problem).map(stateLine),
    problem && lineOf('warning', 'manifest', 'manifest not readable', problem),
    error && lineOf('warning', 'unreachable', words, error),
    status?.health === 'noLeader' &&
      lineOf('warning', 'noLeader', 'no leader', {
        message: status.reason ?? 'The cluster has no leader.',
        next: 'Bring its servers back online. Until then, no backup can be made.',
      }),
  ]).sort((a, b) => RANKS[a.severity] - RANKS[b.severity]);
  const { state = 'none', newest, next } = standing ?? {};
  const severity = lines[0]?.severity ?? (state === 'none' ? state : 'good');
  return { severity, lines, ...defined({ newest, next }) };
}

/** Whether a run has failed. A run that the user cancelled has not. */
export function hasFailed({ state }: Pick<Activity, 'state'>): boolean {
  return state === 'failed' || state === 'refused' || state === 'interrupted';
}

/** Sorts the worst state first. Equal states keep the order of the configuration. */
export function worstFirst<T extends { state: ClusterState }>(all: readonly T[]): T[] {
  return [...all].sort((a, b) => RANKS[a.state.severity] - RANKS[b.state.severity]);
}

/** Formats the time of the next scheduled backup. */
export function nextText(next: number, now: Date): string {
  return next <= now.getTime() ? 'due now' : momentText(new Date(next).toISOString(), now);
}

/** The code of the problem that a button can fix. */
export const NOT_RUNNING = 'notRunning';

function notRunning({ since }: Idle): StateLine {
  const seen =
    since === undefined
      ? 'none of them has made a backup yet'
      : `they have made no backup since ${localTimeText(since.toISOString())}`;
  return lineOf(since === undefined ? 'warning' : 'bad', NOT_RUNNING, 'schedules off', {
    message: `Schedules don't seem to be running: ${seen}.`,
    next: 'Run them in this editor, or start an agent on a server (cluster-backup agent).',
  });
}

/** Converts the core's UTC times in the text to the user's time zone. */
function stateLine(line: StandingLine): StateLine {
  const text = line.text.replace(/\d{4}-\d\d-\d\dT[\d:.]+Z/g, localTimeText);
  return { ...line, text, words: WORDS[line.code] ?? line.text };
}

function lineOf(
  severity: StateLine['severity'],
  code: string,
  words: string,
  { message, next }: Pick<ErrorInfo, 'message' | 'next'>,
): StateLine {
  return { severity, code, words, text: message, next };
}
