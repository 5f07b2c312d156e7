import { defined } from '../core/defined';
import type { ErrorInfo } from '../core/errors';
import type { Activity } from '../core/operations/activity';
import type { Standing, StandingLine } from '../core/policy/standing';
import { timeText } from './text';
import { vaultTrouble } from './vaultWords';
import type { ClusterEntry } from './store/clusterStore';

/** One thing about a cluster that a person should look at. */
export interface StateLine {
  severity: 'warning' | 'bad';
  code: string;
  /** A few words for a row: "backup missed". */
  words: string;
  text: string;
  next: string;
  /** Of the backup that it is about. */
  id?: string;
}

/** How a cluster and its backups stand: what row and status bar tell. */
export interface ClusterState {
  /** `none`: no policy asks for anything, and nothing is wrong. */
  severity: 'good' | 'none' | 'warning' | 'bad';
  /** Worst first. */
  lines: StateLine[];
  /** As in `Standing`. */
  newest?: number;
  next?: number;
}

/** What is known of a cluster: entries of the store have it. */
export type StateFacts = Pick<ClusterEntry, 'health' | 'vaultError' | 'vaultProblems'>;

const WORDS: Record<string, string> = {
  noBackup: 'no backup yet',
  missed: 'backup missed',
  damaged: 'backup damaged',
  missing: 'backup file missing',
  incomplete: 'backup incomplete',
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
  const lines: StateLine[] = [];
  // The reason stands before what comes of it.
  if (idle !== undefined) lines.push(notRunning(idle));
  if (vaultError !== undefined) {
    lines.push(lineOf('bad', 'vault', vaultTrouble(vaultError), vaultError));
  }
  const [problem] = vaultProblems;
  for (const line of standing?.lines ?? []) {
    // There are some, and nobody knows how many.
    if (line.code !== 'noBackup' || problem === undefined) lines.push(standingLine(line));
  }
  if (problem !== undefined)
    lines.push(lineOf('warning', 'manifest', 'manifest not readable', problem));
  if (health.state === 'unreachable') {
    const words = health.error.code === 'config.secretMissing' ? 'needs a secret' : 'not reachable';
    lines.push(lineOf('warning', 'unreachable', words, health.error));
  } else if (health.state === 'known' && health.status.health === 'noLeader') {
    lines.push(
      lineOf('warning', 'noLeader', 'no leader', {
        message: health.status.reason ?? 'The cluster has no leader.',
        next: 'Bring its servers back online. Until then, no backup can be made.',
      }),
    );
  }
  lines.sort((a, b) => rank(a.severity) - rank(b.severity));
  return {
    severity: lines[0]?.severity ?? (standing === undefined ? 'none' : calm(standing)),
    lines,
    ...defined({ newest: standing?.newest, next: standing?.next }),
  };
}

/** Whether a run has ended badly; one that a person cancelled has not. */
export function hasFailed({ state }: Pick<Activity, 'state'>): boolean {
  return state === 'failed' || state === 'refused' || state === 'interrupted';
}

/** The worst state first; those alike stay in the order of the configuration. */
export function worstFirst<T extends { state: ClusterState }>(all: readonly T[]): T[] {
  return [...all].sort((a, b) => rank(a.state.severity) - rank(b.state.severity));
}

function calm({ state }: Standing): 'good' | 'none' {
  return state === 'none' ? 'none' : 'good';
}

/** Code of what a button can mend. */
export const NOT_RUNNING = 'notRunning';

function notRunning({ since }: Idle): StateLine {
  const seen =
    since === undefined
      ? 'none of them has made a backup yet'
      : `they have made no backup since ${timeText(since.toISOString())}`;
  return lineOf(since === undefined ? 'warning' : 'bad', NOT_RUNNING, 'schedules off', {
    message: `Schedules don't seem to be running: ${seen}.`,
    next: 'Run them in this editor, or start an agent on a server (cluster-backup agent).',
  });
}

function standingLine(line: StandingLine): StateLine {
  return { ...line, text: ownTimes(line.text), words: WORDS[line.code] ?? line.text };
}

/** A person reads the times of their own clock; the core tells those of the world. */
function ownTimes(text: string): string {
  return text.replace(/\d{4}-\d\d-\d\dT[\d:.]+Z/g, timeText);
}

function lineOf(
  severity: StateLine['severity'],
  code: string,
  words: string,
  { message, next }: Pick<ErrorInfo, 'message' | 'next'>,
): StateLine {
  return { severity, code, words, text: message, next };
}

function rank(severity: ClusterState['severity']): number {
  return { bad: 0, warning: 1, good: 2, none: 3 }[severity];
}
