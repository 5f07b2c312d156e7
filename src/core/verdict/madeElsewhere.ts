import { advise, fixedBy, commandPart } from '../advice';
import { type PolicyBackup, backupName } from '../backups/policyBackup';

export const ADD_SERVER = advise`add it as a server with ${commandPart('addServer')}`;

/**
 * The next step for a cluster that was added from a location. Its machine may be lost, or a colleague may only have
 * added it, so the step that replaces data comes last.
 *
 * @param id the backup to restore
 */
export function awaitedRestoreAdvice(cluster: string, id?: string) {
  const restore =
    id === undefined ? 'restore it' : advise`run ${commandPart({ type: 'restore', id })}`;
  return advise`If the cluster has its data, do not restore it: run ${commandPart('backUp', cluster)} once, or if another machine makes its backups, ${ADD_SERVER}. If it has lost its data, ${restore}.`;
}

/** The verdict's reason if a cluster was added from a location, but its machine is not lost. */
export function madeElsewhereReason(backup: PolicyBackup) {
  return {
    code: 'onlyCopy',
    madeElsewhere: true,
    label: 'backed up by another machine',
    text: `Another machine still makes the backups, most recently ${backupName(backup)}. This one sees only their copies.`,
    ...fixedBy(
      advise`To see the verdict of that machine, ${ADD_SERVER}. Then remove this cluster here.`,
      'addServer',
    ),
  } as const;
}
