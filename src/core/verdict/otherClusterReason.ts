import { advise, commandPart, fixedBy } from '../advice';
import type { BackupList } from '../backups/backupList';
import { confirmCommand, otherClusterAdvice, otherClusterText } from '../backups/otherCluster';

/** The verdict's reason if a location has the copies of another cluster, and the new one is not confirmed. */
export function otherClusterReason({ observed }: Pick<BackupList, 'observed'>, cluster: string) {
  const copy = observed?.otherCluster;
  if (copy === undefined) return undefined;
  return {
    code: 'otherCluster',
    label: 'new cluster',
    text: otherClusterText(cluster, copy),
    // The backup asks whether this cluster replaces the other.
    ...fixedBy(otherClusterAdvice(cluster, copy), { type: 'restore', id: copy.id }, 'backUp'),
  } as const;
}

/** The verdict's reason if the backups are not of the cluster that responds now. Only the user knows whether it replaces theirs. */
export function replacedReason(id: string, cluster: string) {
  const restore = { type: 'restore', id } as const;
  const next = advise`If it replaces a lost cluster, run ${commandPart(restore)}. To keep it as it is, run ${confirmCommand(cluster)}. If the address is wrong, correct it.`;
  return {
    code: 'clusterReplaced',
    label: 'backups are of another cluster',
    text: 'The cluster at this address is a different one, or was set up again. The newest backup is of the earlier cluster.',
    ...fixedBy(next, restore, 'backUp', 'openConfiguration'),
  } as const;
}
