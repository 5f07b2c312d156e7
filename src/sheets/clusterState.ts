import { failureCause } from '../core/verdict/failureCause';
import { adviceOf, type Fixable, fixedBy } from '../core/advice';
import type { ClusterEntry, Silence } from '../runtime/cluster/clusterEntry';
import { reasonsByCause } from '../core/verdict/reasonsByCause';
import type { Verdict } from '../core/verdict/verdict';
import type { ErrorInfo } from '../core/errors';
import type { Activity } from '../core/operations/activity';
import { unfinishedText } from '../core/operations/replace/unfinishedText';
import type { PolicyStatus, PolicyStatusLine } from '../core/policy/policyStatus';
import type { UnfinishedRestore } from '../core/model/restoreRecord';
import { applicableEntries, type Tone } from '../core/model/sheet';
import { defined } from '../core/util/defined';
import { capitalised } from '../text/figures';
import { timeText, withLocalTimes } from '../text/localTime';
import { silenceLabel, MACHINE_SILENT } from './silence';
import { RESTORE_UNFINISHED, waysAdvice } from './unfinished';
import { pastVerdictLabel, verdictLabel, verdictTone } from './verdict';
import type { FixOrType } from '../core/fixAction';
import { explainFix } from '../core/errorFixes';
import { failedWorkProblems, lowSpaceProblem } from '../core/verdict/notes';
import { isFoundByTest } from '../core/verdict/testFailed';

/** A problem of a cluster that needs the user's attention. */
export interface ClusterProblem extends PolicyStatusLine, Fixable {
  /** A few words for a row: "backup overdue". */
  label: string;
  /** It is a reason of the verdict. */
  isReason?: true;
  /** Why the cluster or its backups can't be read. */
  error?: ErrorInfo;
}

export interface LastVerdict extends Pick<Verdict, 'state'> {
  /** When it last applied, in milliseconds since 1970. */
  at: number;
}

/** The status of a cluster and its backups, for its row and the status bar. */
export interface ClusterState extends Pick<PolicyStatus, 'next'> {
  /** Absent until the backups are listed. */
  verdict?: Verdict;
  /** Only set while there is no verdict. */
  lastVerdict?: LastVerdict;
  /** The reasons of the verdict, then the other problems, worst first. */
  lines: ClusterProblem[];
  /** Nothing is known to run the schedules, so `next` is no promise. */
  isRunnerUnknown?: true;
  /** Only an editor runs the schedules. */
  needsEditor?: true;
  /** The cluster is being restored. Its problems are left out until that has ended. */
  isRestoring?: true;
  isBackingUp?: true;
  /** Its machine does not respond. */
  silence?: Silence;
  /** See `ClusterEntry`. */
  clockOffsetMs?: number;
}

/** Worst first. Each has its own shape, because colour alone is not enough. */
const VERDICT_ICONS = {
  notRestorable: 'error',
  unknown: 'question',
  atRisk: 'warning',
  unchecked: 'circle-large-outline',
  restorable: 'pass-filled',
};

const SEVERITY_RANKS = { bad: 0, warning: 1, none: 2 };

/** The problems of a policy that do not always change the verdict. For all others, the verdict has its own reason. */
const POLICY_PROBLEMS: Readonly<Record<string, [label: string, fix: FixOrType]>> = {
  failed: ['last run failed', 'backUp'],
  missed: ['backup overdue', 'backUp'],
  // A new backup does not help with an older one. Its page has the cause, and the button to verify it again.
  damaged: ['backup damaged', 'openDamaged'],
  missing: ['backup file missing', 'acceptLoss'],
  unverified: ['newest not verified', 'verify'],
  checkOverdue: ['verification overdue', 'verify'],
  rehearsalFailed: ['rehearsal failed', 'backUp'],
  rehearsalOverdue: ['rehearsal overdue', 'rehearse'],
  pruneStopped: ['pruning stopped', 'explainPrune'],
};

/** Schedules that nothing seems to run. */
export interface IdleSchedules {
  /** The first scheduled time that got no backup. Only set if a schedule has ever made one. */
  since?: Date;
}

/** What is known about a cluster's backups. */
export interface Findings {
  verdict?: Verdict | undefined;
  policyStatus?: Pick<PolicyStatus, 'lines' | 'next'> | undefined;
  /** Absent if the schedules are running, or there are none. */
  idle?: IdleSchedules | undefined;
  isRunnerUnknown?: boolean;
  needsEditor?: boolean;
  isRestoring?: boolean;
  /** On this machine, the agent lacks a secret that the editor has. */
  hasOutdatedSecrets?: boolean;
  /** A mistake in the configuration that the agent reads. */
  mistake?: string | undefined;
}

export function clusterState(
  {
    health,
    backups = [],
    server,
    definition,
    dependsOnPlatform = false,
    judged,
    observed,
  }: Pick<ClusterEntry, 'health'> &
    Partial<
      Pick<
        ClusterEntry,
        'backups' | 'server' | 'definition' | 'dependsOnPlatform' | 'judged' | 'observed'
      >
    >,
  findings: Findings,
): ClusterState {
  const { policyStatus, idle, mistake } = findings;
  const runSchedules = server === undefined ? RUN_SCHEDULES : `Run them on the server ${server}.`;
  const verdict = findings.verdict && {
    ...findings.verdict,
    reasons: findings.verdict.reasons.map(localized),
  };
  if (findings.isRestoring) return { lines: [], ...defined({ verdict }), isRestoring: true };
  // On a new machine, the schedules would back up a cluster that is not restored yet.
  const hasOnlyCopies = backups.length > 0 && backups.every(({ copyOnly }) => copyOnly);
  const severity = verdict?.state === 'notRestorable' ? 'bad' : 'warning';
  const status = health.state === 'known' ? health.status : undefined;
  const unfinished = status?.unfinished && unfinishedProblem(status.unfinished);
  const found = verdict ? reasonsByCause(verdict) : [];
  // While the restore is unfinished, a new backup would be half restored too.
  const ofRestore = found.find(
    ({ code }) => code === RESTORE_UNFINISHED || code === 'halfRestored',
  );
  const reasons = found.map((reason): ClusterProblem => ({
    ...reason,
    severity,
    // The cluster reports more about it than the manifests do.
    ...(reason === ofRestore && unfinished),
    ...(reason.code === SCHEDULES_NOT_RUNNING && { next: runSchedules }),
    isReason: true,
  }));
  const error = health.state === 'unreachable' ? health.error : undefined;
  const label = failureCause(error?.code ?? '', definition) ?? 'not reachable';
  const canRecover = definition?.capabilities.recovery !== undefined;
  const lowSpace = judged && lowSpaceProblem(judged, observed);
  // The cause comes before its effects.
  const others = applicableEntries<ClusterProblem>([
    !reasons.some(({ code }) => code === RESTORE_UNFINISHED) && unfinished,
    lowSpace && { ...lowSpace, severity: 'bad' },
    mistake !== undefined &&
      problemFromError('warning', 'mistake', 'configuration not valid', 'openConfiguration', {
        message: `The configuration has a mistake, so scheduled backups may stop. ${mistake}`,
        next: 'Correct the configuration.',
      }),
    !reasons.some(isNotRunning) &&
      !hasOnlyCopies &&
      idle &&
      idleSchedulesProblem(idle, runSchedules),
    findings.hasOutdatedSecrets === true &&
      problemFromError('warning', 'outdatedSecrets', 'schedules lack secrets', 'updateSecrets', {
        message: outdatedSecretsText('this cluster'),
        next: 'Give the current secrets to the schedules.',
      }),
    ...(policyStatus?.lines ?? [])
      // Schedules that are off have made no backup since then, so it would be said twice.
      .filter(({ code }) => code !== 'missed' || idle?.since === undefined)
      .map((line) => policyProblem(line, reasons, { backups, dependsOnPlatform })),
    ...failedWorkProblems(observed).map((problem) => ({
      ...problem,
      severity: 'warning' as const,
    })),
    error && {
      ...problemFromError('warning', 'unreachable', label, explainFix(error.code), error),
      error,
    },
    status?.health === 'noLeader' &&
      problemFromError('warning', 'noLeader', 'no leader', canRecover ? 'recover' : 'refresh', {
        message: status.reason ?? 'The cluster has no leader.',
        next: 'Bring its servers back online. Until then, no backup can be made.',
      }),
  ]).sort((a, b) => SEVERITY_RANKS[a.severity] - SEVERITY_RANKS[b.severity]);
  const lines = [...reasons, ...others.filter((problem) => !isFoundByTest(found, problem))];
  const next = idle || mistake || lines.some(isNotRunning) ? undefined : policyStatus?.next;
  const isUnsure = next !== undefined && findings.isRunnerUnknown === true;
  return {
    lines,
    ...defined({ verdict, next }),
    ...(isUnsure && { isRunnerUnknown: true }),
    ...(next !== undefined && findings.needsEditor && { needsEditor: true }),
  };
}

const isNotRunning = ({ code }: ClusterProblem) => code === SCHEDULES_NOT_RUNNING;

/** Whether a cluster is restorable, but has a problem, such as one that makes its next backup fail. */
export function needsAttention({
  verdict,
  lines,
}: Pick<ClusterState, 'verdict' | 'lines'>): boolean {
  return verdict?.state === 'restorable' && lines.length > 0;
}

/** Returns how every view shows a cluster's verdict. It is green only if there is no problem. */
export function verdictDisplay(
  state: ClusterState,
  now: Date,
): { label: string; tone: Tone; icon: string } {
  const { verdict, lastVerdict } = state;
  if (lastVerdict) {
    const label = pastVerdictLabel(lastVerdict.state, now.getTime() - lastVerdict.at);
    return { label, tone: 'info', icon: VERDICT_ICONS.unchecked };
  }
  if (state.silence)
    return {
      label: capitalised(silenceLabel(state.silence, now)),
      tone: state.silence.error ? 'warning' : 'info',
      icon: VERDICT_ICONS[state.silence.error ? 'unknown' : 'unchecked'],
    };
  if (state.isRestoring) return { label: 'Being restored', tone: 'info', icon: 'sync' };
  if (verdict === undefined)
    return { label: 'Not checked', tone: 'info', icon: VERDICT_ICONS.unchecked };
  const label = verdictLabel(verdict, new Date(now.getTime() + (state.clockOffsetMs ?? 0)));
  return needsAttention(state)
    ? { label, tone: 'warning', icon: VERDICT_ICONS.atRisk }
    : { label, tone: verdictTone(verdict), icon: VERDICT_ICONS[verdict.state] };
}

/** Returns the labels of the problems that the verdict's label does not name. */
export function otherProblemLabels({ lines }: Pick<ClusterState, 'lines'>): string[] {
  const labels = [...new Set(lines.map(({ label }) => label))];
  return lines[0]?.isReason ? labels.slice(1) : labels;
}

/** Whether a run has failed. A run that the user cancelled has not. */
export function hasFailed({ state }: Pick<Activity, 'state'>): boolean {
  return state === 'failed' || state === 'refused' || state === 'interrupted';
}

/** Sorts by the verdict, the other problems, and the last verdict. Equal states keep the order of the configuration. */
export function sortWorstFirst<T extends { state: ClusterState }>(all: readonly T[]): T[] {
  const rankOf = (verdict: Pick<Verdict, 'state'> | undefined) =>
    Object.keys(VERDICT_ICONS).indexOf(verdict?.state ?? 'unchecked');
  const byVerdict = ({ state }: T) => rankOf(state.verdict);
  const byLast = ({ state }: T) => rankOf(state.lastVerdict);
  const byProblem = ({ state }: T) => SEVERITY_RANKS[state.lines[0]?.severity ?? 'none'];
  return [...all].sort(
    (a, b) => byVerdict(a) - byVerdict(b) || byProblem(a) - byProblem(b) || byLast(a) - byLast(b),
  );
}

/** Returns the cluster that needs attention first: the worst one that has a problem. */
export function mostUrgent<T extends { state: ClusterState }>(all: readonly T[]): T | undefined {
  return sortWorstFirst(all).find(({ state }) => state.lines.length > 0);
}

/** Formats the time of the next scheduled backup. */
export function nextBackupText(next: number, now: Date): string {
  return next <= now.getTime() ? 'due now' : timeText(next, now);
}

/** The code of the problem that a button can fix. */
export const SCHEDULES_NOT_RUNNING = 'notRunning';
const RUN_SCHEDULES = 'Start them. They then also run while VS Code is closed.';

export const outdatedSecretsText = (clusters: string): string =>
  `Backups, copies or notifications of ${clusters} may fail, because the agent lacks the current secrets.`;

function idleSchedulesProblem({ since }: IdleSchedules, next: string): ClusterProblem {
  const evidence =
    since === undefined
      ? 'none of them has made a backup yet'
      : `they have made no backup since ${timeText(since)}`;
  return problemFromError(
    since === undefined ? 'warning' : 'bad',
    SCHEDULES_NOT_RUNNING,
    'schedules off',
    'startSchedules',
    {
      message: `Schedules don't seem to be running: ${evidence}.`,
      next,
    },
  );
}

function unfinishedProblem(all: readonly UnfinishedRestore[]): ClusterProblem {
  const severity = all.every(({ mayBeRunning }) => mayBeRunning) ? 'warning' : 'bad';
  return problemFromError(severity, RESTORE_UNFINISHED, 'restore not finished', 'resume', {
    message: `A restore is unfinished. ${unfinishedText(all)}`,
    next: waysAdvice(all),
  });
}

/** Returns undefined if the verdict reports the problem. */
function policyProblem(
  line: PolicyStatusLine,
  reasons: readonly ClusterProblem[],
  { backups, dependsOnPlatform }: Pick<ClusterEntry, 'backups' | 'dependsOnPlatform'>,
): ClusterProblem | undefined {
  const known = POLICY_PROBLEMS[line.code];
  const code = line.code === 'missed' ? 'overdue' : line.code;
  const isReason = reasons.some((one) =>
    one.code === 'onlyCopy'
      ? code === 'damaged' && one.id !== undefined && one.id === line.id
      : one.code === code && (one.id ?? line.id) === line.id,
  );
  if (known === undefined || isReason) return undefined;
  const [label, usualFix] = known;
  const backup = backups.find(({ id }) => id === line.id);
  let fix = usualFix;
  if (code === 'damaged' && backup?.canReplace) fix = 'replace';
  if (code === 'missing' && backup?.intactCopy !== undefined) fix = 'refill';
  // Only the platform can finish its backup.
  if (code === 'unverified' && dependsOnPlatform) fix = 'refresh';
  return { ...localized(line), label, ...fixedBy(adviceOf(line), fix) };
}

function localized<T extends { text: string }>(problem: T): T {
  return { ...problem, text: withLocalTimes(problem.text) };
}

function problemFromError(
  severity: ClusterProblem['severity'],
  code: string,
  label: string,
  fix: FixOrType,
  error: Pick<ErrorInfo, 'message' | 'next' | 'advice'>,
): ClusterProblem {
  const text = withLocalTimes(error.message);
  return { severity, code, label, text, ...fixedBy(adviceOf(error), fix) };
}

/** The state of all that is on a silent machine. It is no problem yet while the machine is being connected to. */
export function silentState(silence: Silence): ClusterState {
  const { error } = silence;
  if (error === undefined) return { lines: [], silence };
  const reason = { label: silenceLabel(silence), text: error.message, ...fixedBy(adviceOf(error)) };
  return {
    silence,
    verdict: { state: 'unknown', reasons: [{ ...reason, code: 'unreadable' }] },
    lines: [{ ...reason, code: MACHINE_SILENT, severity: 'warning', isReason: true }],
  };
}
