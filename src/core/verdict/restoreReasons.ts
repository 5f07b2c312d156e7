import { capitalised } from '../../text/figures';
import { advise, fixedBy } from '../advice';
import { backupName, type PolicyBackup } from '../backups/policyBackup';
import { halfRestoredText, resumeAdvice } from '../backups/halfRestored';
import { backUpAgain } from '../protection/reasons';

/** The verdict's reason if a restore into the cluster still needs one of its backups. */
export function unfinishedRestoreReason(backups: readonly PolicyBackup[], cluster: string) {
  if (!backups.some(({ neededBy }) => neededBy?.includes(cluster))) return undefined;
  return {
    code: 'unfinishedRestore',
    label: 'restore not finished',
    text: 'A restore is running, or did not finish. Data may be half restored, and programs stopped.',
    ...fixedBy(resumeAdvice(cluster), 'cleanUp'),
  } as const;
}

export function halfRestoredReason(
  backup: PolicyBackup,
  cluster: string,
  mode: string | undefined,
  isUnfinished: boolean,
) {
  const { halfRestored } = backup;
  if (halfRestored === undefined) return undefined;
  const first = isUnfinished ? advise`${resumeAdvice(cluster)} Then` : 'To save the current state,';
  return {
    code: 'halfRestored',
    label: 'half-restored backup',
    text: `${backup.hosted ? capitalised(backupName(backup)) : `Backup ${backup.id}`} was made during an unfinished restore. ${halfRestoredText(halfRestored)}`,
    ...fixedBy(advise`${first} ${backUpAgain(cluster, mode)}.`, 'backUp'),
  } as const;
}
