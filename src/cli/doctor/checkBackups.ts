import { isStored } from '../../core/backups/backup';
import { mayReplace } from '../../core/backups/policyBackup';
import { hasAllData } from '../../core/backups/restorable';
import { verdictReport } from '../../core/verdict/verdictReport';
import type { ClusterConfig } from '../../core/config/parse';
import { readLiveText } from '../../core/model/model';
import { verdictNotice } from '../../sheets/verdict';
import { ageText, counted, truncatedListText } from '../../text/figures';
import type { JudgedBackups } from '../lookup/clusterVerdict';
import type { CheckFinding } from './check';
import { LASTING } from '../../core/protection/reasons';
import { actionCommand } from '../terminal/programCall';

const STATES = {
  restorable: 'ok',
  atRisk: 'warning',
  notRestorable: 'bad',
  unknown: 'bad',
} as const;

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

/** Checks that the verdict's backup is complete, on schedule, and where backups are made. */
export function checkBackups(
  cluster: ClusterConfig,
  { list, verdict: { state, backup, reasons } }: JudgedBackups,
  now: Date,
): CheckFinding {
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
  const failing = [
    'unfinishedRestore',
    'stopped',
    'otherCluster',
    'onlyCopy',
    'overdue',
    'platformOverdue',
    'emptied',
    'unmounted',
    ...(hasAllData(backup, cluster) ? [] : ['incomplete', 'halfRestored', 'partial']),
  ];
  const problem = reasons.find(({ code }) => failing.includes(code));
  if (problem !== undefined) return finding('bad', `. ${problem.text}`, problem.next);
  const gaps = reasons.filter(({ code }) => LASTING.has(code));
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
