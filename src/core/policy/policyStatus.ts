import { utcTimeText } from '../../text/terminal';
import { advise, commandPart, nextStep, pickNextStep, type NextStep } from '../advice';
import { replaceAdvice } from '../backups/replaceAdvice';
import { defined } from '../util/defined';
import { newerFirst } from '../backups/backup';
import { newestRestorable } from '../backups/restorable';
import type { PolicyConfig } from '../config/policy';
import type { ErrorInfo } from '../errors';
import { decideRetention, possibleStop } from '../retention/decide';
import { formatIntervalText } from '../time/interval';
import { isVerificationOverdue } from '../schedule/verificationDue';
import { CHECK_RUNNER } from '../schedule/scheduleRunner';
import type { LastScheduled } from '../ports/folderRecords';
import { type BackupDue, pendingBackupOf } from '../schedule/backupDue';
import { flawsText } from '../backups/halfRestored';
import { overdueCopies } from './copyDue';
import { rehearsalState } from './rehearsalDue';
import type { PolicyBackup } from '../backups/policyBackup';

/** A problem with a cluster's backups. */
export interface PolicyStatusLine extends NextStep {
  severity: 'warning' | 'bad';
  /** Stable: `noBackup`, `missed`, `damaged`, `missing`, `incomplete`, `checkOverdue`, `notCopied`, `rehearsalFailed`, `rehearsalOverdue`, `unverified`, `pruneStopped`, `failed`. */
  code: string;
  text: string;
  /** The ID of the affected backup. */
  id?: string;
}

/** Whether a cluster's policy is being followed. Whether the cluster could be restored is its `Verdict`. */
export interface PolicyStatus {
  /** `none`: there is no policy, so nothing can be missed. */
  state: 'good' | 'warning' | 'bad' | 'none';
  /** Worst first. */
  lines: PolicyStatusLine[];
  /** When the newest complete, restorable backup was made, in milliseconds since 1970. */
  newest?: number;
  /** When the next backup is scheduled. It has passed if that backup is due now. */
  next?: number;
}

/** The state of the last run, from the process that runs the schedule. */
export interface LastRun {
  /** Absent if the last run succeeded, or there was none. */
  failure?: Pick<ErrorInfo, 'code' | 'message' | 'next' | 'advice'>;
  /** A backup is running, so none counts as missed yet. */
  running?: boolean;
  /** Backups that were made and then deleted. Their scheduled times were not missed. */
  deleted?: readonly PolicyBackup[];
  lastScheduled?: LastScheduled | undefined;
}

/**
 * Returns the status of backups under a policy.
 *
 * Without any backup, it is unknown how long one has been missing. That is a warning, and becomes bad once a run has
 * failed.
 *
 * @param key see `backupDueOf`
 */
export function policyStatusOf(
  policy: PolicyConfig | undefined,
  key: string,
  backups: readonly PolicyBackup[],
  now: Date,
  run: LastRun = {},
): PolicyStatus {
  if (policy === undefined) return { state: 'none', lines: [] };
  const past = backups.filter(({ created }) => created <= now.getTime()).sort(newerFirst);
  const due = pendingBackupOf(
    policy,
    key,
    [...past, ...(run.deleted ?? [])],
    now,
    run.lastScheduled,
  );
  const verified = lastSuccessOf(policy, past, now);
  const lines = [
    ...runLines(due, past, verified, run),
    ...fileLines(past, verified),
    ...incompleteLines(past),
    ...verificationLines(policy, past, now),
    ...copyLines(policy, past, now),
    ...rehearsalLines(policy, past, now),
    ...pruneLines(policy, backups, now),
  ].sort((a, b) => rank(a) - rank(b));
  const hasSchedule = due !== undefined || policy.verify !== undefined;
  return {
    state: lines[0]?.severity ?? (hasSchedule ? 'good' : 'none'),
    lines,
    ...defined({
      newest: verified?.undated ? undefined : verified?.created,
      next: (due?.due ? due.since : due?.next)?.getTime(),
    }),
  };
}

/** Returns the newest restorable backup, if it is complete. For a schedule of exports, an export is a success too. */
function lastSuccessOf(
  policy: PolicyConfig,
  past: readonly PolicyBackup[],
  now: Date,
): PolicyBackup | undefined {
  const results = past.map(({ isExport: _, ...backup }) => backup);
  const backup = newestRestorable(results, { policy }, now);
  return backup?.incomplete === undefined ? backup : undefined;
}

/** Only for the newest backup. Older ones were reported when they were made. */
function incompleteLines([newest]: readonly PolicyBackup[]): PolicyStatusLine[] {
  if (newest?.incomplete === undefined) return [];
  const { id, created } = newest;
  const text = `The newest backup, made ${utcTimeText(created)}, is incomplete. ${flawsText(newest)}`;
  const next = 'Find the reason in its notes, fix it, and back up again.';
  return [{ severity: 'warning', code: 'incomplete', text, next, id }];
}

const rank = ({ severity }: PolicyStatusLine) => (severity === 'bad' ? 0 : 1);

function runLines(
  due: BackupDue | undefined,
  past: readonly PolicyBackup[],
  verified: PolicyBackup | undefined,
  { failure, running = false }: LastRun,
): PolicyStatusLine[] {
  const lines: PolicyStatusLine[] = [];
  if (failure !== undefined) {
    const text = `The last run failed: ${failure.message}`;
    lines.push({ severity: 'bad', code: 'failed', text, ...pickNextStep(failure) });
  }
  if (due === undefined) return lines;
  if (due.missedSince !== undefined && !running) {
    lines.push({
      severity: 'bad',
      code: 'missed',
      text: `The backup scheduled for ${utcTimeText(due.missedSince)} was not made (${due.schedule}).`,
      next: `${CHECK_RUNNER} Or make a backup now.`,
    });
  }
  if (past.length === 0) {
    lines.push({
      severity: failure === undefined ? 'warning' : 'bad',
      code: 'noBackup',
      text: `There is no backup yet, but the policy requires one (${due.schedule}).`,
      next: 'Start the agent, which makes the first backup immediately, or make a backup now.',
    });
  } else if (verified === undefined) {
    lines.push({
      severity: 'bad',
      code: 'noBackup',
      text: 'There is no usable backup: all are unverified, damaged, missing, incomplete, or no backup of the whole cluster.',
      next: 'Verify the newest backup, or make a new one now.',
    });
  }
  return lines;
}

/**
 * One line for each damaged or missing backup. It is bad if that is the newest. A backup on a platform
 * can't be repaired, so a later good backup solves the problem.
 */
function fileLines(
  past: readonly PolicyBackup[],
  verified: PolicyBackup | undefined,
): PolicyStatusLine[] {
  const lastGood = verified?.created ?? -Infinity;
  return past.flatMap(
    ({ id, check, missing, created, failed, hosted, canReplace }, index): PolicyStatusLine[] => {
      if (check !== 'damaged' && !missing) return [];
      if ((failed ?? hosted) && created < lastGood) return [];
      const severity = index === 0 ? 'bad' : 'warning';
      const which = `The${index === 0 ? ' newest' : ''} backup made ${utcTimeText(created)}`;
      if (missing) {
        const text = `${which} is missing: its file is not in the backup folder.`;
        const next = 'Restore the file, or delete the backup from the list and make a new one.';
        return [{ severity, code: 'missing', text, next, id }];
      }
      const text = `${which} ${failed ? 'failed on the platform' : 'is damaged'}.`;
      const next = canReplace ? replaceAdvice() : 'Make a new backup now, then delete this one.';
      return [{ severity, code: 'damaged', text, ...nextStep(next), id }];
    },
  );
}

function verificationLines(
  { schedules, verify }: PolicyConfig,
  past: readonly PolicyBackup[],
  now: Date,
): PolicyStatusLine[] {
  const lines: PolicyStatusLine[] = [];
  const [newest] = past;
  const needsVerification = verify !== undefined || (schedules ?? []).length > 0;
  if (needsVerification && newest?.check === 'none' && !newest.missing) {
    lines.push({
      severity: 'warning',
      code: 'unverified',
      text: 'The newest backup was never verified. Pruning is stopped until it is verified.',
      next: 'Verify it now, or add "verify" to the policy, so that each backup is verified.',
      id: newest.id,
    });
  }
  const overdue =
    verify === undefined ? [] : past.filter((backup) => isVerificationOverdue(verify, backup, now));
  const [first] = overdue;
  if (verify !== undefined && first !== undefined) {
    lines.push({
      severity: 'warning',
      code: 'checkOverdue',
      text: `${overdue.length === 1 ? '1 backup was' : `${overdue.length} backups were`} not verified in time. The policy requires it ${formatIntervalText(verify.every)}.`,
      next: `${CHECK_RUNNER} Or verify the backups now.`,
      ...(overdue.length === 1 && { id: first.id }),
    });
  }
  return lines;
}

/** Reports an overdue copy like an overdue backup. */
function copyLines(
  { copies }: PolicyConfig,
  past: readonly PolicyBackup[],
  now: Date,
): PolicyStatusLine[] {
  const next = advise`Run ${commandPart('copy')}, and fix the problem it reports.`;
  return overdueCopies(copies, past, now).map((one) => ({
    severity: 'warning',
    code: 'notCopied',
    ...nextStep(next),
    ...one,
  }));
}

function rehearsalLines(
  policy: PolicyConfig,
  past: readonly PolicyBackup[],
  now: Date,
): PolicyStatusLine[] {
  const { rehearse } = policy;
  const state = rehearsalState(policy, past, now);
  if (state === undefined || rehearse === undefined) return [];
  const { last, isOverdue } = state;
  if (last?.rehearsed?.isGood === false) {
    const text = `The restore rehearsal of the backup made ${utcTimeText(last.created)} failed.`;
    const next = advise`To see the reason, run ${commandPart('open')}. Then make a new backup and rehearse again.`;
    return [{ severity: 'bad', code: 'rehearsalFailed', text, ...nextStep(next), id: last.id }];
  }
  if (!isOverdue) return [];
  const text = `A restore rehearsal is overdue. The configuration requires one ${formatIntervalText(rehearse.every)}.`;
  const next = advise`${CHECK_RUNNER} Or run ${commandPart('rehearse', 'CLUSTER')}.`;
  return [{ severity: 'warning', code: 'rehearsalOverdue', text, ...nextStep(next) }];
}

/** Reports only the stop that no other line about the newest backup covers. */
function pruneLines(
  policy: PolicyConfig,
  backups: readonly PolicyBackup[],
  now: Date,
): PolicyStatusLine[] {
  // Deciding on each backup takes much longer, and is seldom needed.
  if (possibleStop(policy, backups, now)?.code !== 'newestSmaller') return [];
  const { stopped } = decideRetention(policy, backups, now);
  if (stopped?.code !== 'newestSmaller') return [];
  return [{ severity: 'warning', code: 'pruneStopped', text: stopped.text, next: stopped.next }];
}
