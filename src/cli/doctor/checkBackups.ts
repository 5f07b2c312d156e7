import { isStored } from '../../core/backups/backup';
import { mayReplace } from '../../core/backups/policyBackup';
import { backupFaults } from '../../core/verdict/backupFaults';
import { verdictReport } from '../../core/verdict/verdictReport';
import type { ClusterConfig } from '../../core/config/parse';
import { readLiveText } from '../../core/model/model';
import { verdictNotice } from '../../sheets/verdict';
import { ageText, counted, truncatedListText } from '../../text/figures';
import type { JudgedBackups } from '../lookup/clusterVerdict';
import type { Check, CheckFinding } from './check';
import { actionCommand } from '../terminal/programCall';

const STATES = {
  restorable: 'ok',
  atRisk: 'warning',
  notRestorable: 'bad',
  unknown: 'bad',
} as const;

/** Has every reason of the verdict. The other checks add details, and what only a live probe can find. */
export function checkVerdict({ verdict }: JudgedBackups, now: Date): CheckFinding {
  const { title, text, next } = verdictNotice(verdict, now);
  return {
    state: STATES[verdict.state],
    message: [title, text].filter(Boolean).join(' '),
    next,
    backup: verdict.backup?.id,
    verdict: verdictReport(verdict, now),
  };
}

/**
 * A verdict ignores a passphrase that is not set, because another machine may have it. The check `restore` then fails,
 * so the verdict's line must not read as if this machine could restore. Its `verdict` stays that of `status`.
 */
export function withFailedRestore(finding: CheckFinding, checks: readonly Check[]): CheckFinding {
  const failed = checks.find(({ what, state }) => what === 'restore' && state === 'bad');
  if (failed === undefined || finding.state === 'bad') return finding;
  const isExplained = finding.verdict?.reasons.some(({ code }) => code === 'notOpened');
  if (isExplained) return finding;
  return {
    ...finding,
    state: 'warning',
    message: `${finding.message} This machine can't restore that backup now, because it does not open here.`,
    next: failed.next ?? finding.next,
  };
}

/** Checks that the verdict's backup is complete, on schedule, and where backups are made. */
export function checkBackups(
  cluster: ClusterConfig,
  { list, verdict }: JudgedBackups,
  now: Date,
): CheckFinding {
  const { state, backup, reasons } = verdict;
  if (backup === undefined) {
    const { length } = list.backups;
    const none =
      length === 0
        ? 'There are no backups.'
        : `None of the ${counted(length, 'backup')} is complete and intact.`;
    const message = state === 'unknown' ? `Not known: ${reasons[0]?.text ?? ''}` : none;
    return { state: 'bad', message, next: reasons[0]?.next };
  }
  const readLive = isStored(backup) ? backup.files[0].manifest.readLive : undefined;
  const made = backup.undated ? '' : ` was made ${ageText(backup.created, now)}`;
  const finding = (result: CheckFinding['state'], text: string, next?: string): CheckFinding => ({
    state: result,
    message: [
      `The newest restorable backup${made || ' has no known age'}${text}`,
      readLive && readLiveText(readLive),
    ]
      .filter(Boolean)
      .join(' '),
    next,
    // For the other backups, the check `restore` has these facts.
    ...(backup.hosted && { backup: backup.id, at: new Date(backup.created).toISOString() }),
  });
  const { failures, gaps } = backupFaults(verdict, cluster);
  const [failure] = failures;
  if (failure !== undefined) return finding('bad', `. ${failure.text}`, failure.next);
  if (gaps.length > 0)
    return finding('warning', `. ${gaps.map(({ text }) => text).join(' ')}`, gaps[0]?.next);
  if (cluster.policy?.schedules !== undefined) return finding('ok', ', on schedule.');
  if (backup.hosted) return finding('ok', '.');
  const next = 'Add "policy" to the configuration, and run the agent.';
  return finding('warning', '. There is no schedule for further backups.', next);
}

/** Names the damaged backups in the backup folder. */
export function checkDamagedBackups({ list }: JudgedBackups): CheckFinding[] {
  const damaged = list.backups.filter(
    ({ check, hosted, copyOnly }) => check === 'damaged' && !hosted && copyOnly === undefined,
  );
  if (damaged.length === 0) return [];
  const ids = truncatedListText(damaged.map(({ id }) => id));
  const step = damaged.some(mayReplace)
    ? `To replace a damaged backup from its copy, run "${actionCommand('refill')}".`
    : `To delete a damaged backup, run "${actionCommand({ type: 'delete', id: 'ID' })}".`;
  return [
    {
      state: 'warning',
      message: `${counted(damaged.length, 'backup is', 'backups are')} damaged: ${ids}.`,
      next: `Check the disk of the backup folder. ${step}`,
    },
  ];
}
