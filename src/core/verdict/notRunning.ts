import type { BackupList } from '../backups/backupList';
import type { PolicyBackup } from '../backups/policyBackup';
import { START_AGENT, notRunningText, scheduleRunnerOf } from '../schedule/scheduleRunner';
import { fixedBy } from '../advice';

/** The time after a cluster's first backup in which its agent is set up. */
const SETUP_MS = 15 * 60_000;

const START_IN_EDITOR = 'Run them in the background.';

/** The verdict's reason if the policy has schedules, and nothing runs them. */
export function notRunningReason(
  { backups, observed }: BackupList<PolicyBackup>,
  cluster: Parameters<typeof scheduleRunnerOf>[0],
  now: Date,
) {
  const found = scheduleRunnerOf(cluster, observed?.runners, backups, now);
  if (found?.state !== 'none') return undefined;
  const isNew = backups.every(({ created }) => now.getTime() - created < SETUP_MS);
  if (isNew && found.runner === undefined) return undefined;
  return {
    code: 'notRunning',
    label: 'schedules off',
    text: notRunningText(found.runner),
    ...fixedBy([{ text: START_AGENT, editorText: START_IN_EDITOR }], 'startSchedules'),
  } as const;
}
