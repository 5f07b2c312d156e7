import { defined } from '../core/defined';
import type { ErrorInfo } from '../core/errors';
import type { Activity } from '../core/operations/activity';
import type { Standing, StandingLine } from '../core/policy/standing';
import { listed } from '../core/sheet';
import { localTimeText, momentText } from '../text/localTime';
import { vaultTrouble } from './vault';
import type { ClusterEntry } from '../app/clusterEntry';

/** One thing about a cluster that a person should look at. */
export interface StateLine extends StandingLine {
  /** A few words for a row: "backup missed". */
  words: string;
}

/** How a cluster and its backups stand: what row and status bar tell. */
export interface ClusterState extends Pick<Standing, 'newest' | 'next'> {
  /** `none`: there is no policy, and nothing is wrong. */
  severity: Standing['state'];
  /** Worst first. */
  lines: StateLine[];
}

const RANKS = { bad: 0, warning: 1, good: 2, none: 3 };

/** What is known of a cluster: entries of the store have it. */
export type StateFacts = Pick<ClusterEntry, 'health' | 'vaultError' | 'vaultProblems'>;

/** What can be wrong with a single backup. */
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

/** Schedules that nobody runs, as far as it can be seen. */
export interface Idle {
  /** The first planned moment that got no backup, where one was ever made by a schedule. */
  since?: Date;
}

/**
 * @param standing what the policy says; undefined where it is not known yet
 * @param idle undefined where its schedules run, or there are none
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
    // With a manifest that can't be read, it is not known that there is no backup.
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

/** Whether a run has ended badly; one that a person cancelled has not. */
export function hasFailed({ state }: Pick<Activity, 'state'>): boolean {
  return state === 'failed' || state === 'refused' || state === 'interrupted';
}

/** The worst state first; those alike stay in the order of the configuration. */
export function worstFirst<T extends { state: ClusterState }>(all: readonly T[]): T[] {
  return [...all].sort((a, b) => RANKS[a.state.severity] - RANKS[b.state.severity]);
}

/** When the next scheduled backup is planned. */
export function nextText(next: number, now: Date): string {
  return next <= now.getTime() ? 'due now' : momentText(new Date(next).toISOString(), now);
}

/** Code of what a button can mend. */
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

/** The core writes times in UTC; people read them in their own zone. */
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
