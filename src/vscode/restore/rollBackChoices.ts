import type { StoredBackup } from '../../core/backups/backup';
import { covers } from '../../core/backups/covers';
import type { ItemSelector, RestoreChoices } from '../../core/model/model';
import { backupActions } from '../commands/backupActions';
import type { ClusterEntry } from '../store/clusterStore';

export function rollBackChoices(selector: ItemSelector): RestoreChoices {
  return { only: [selector], conflict: 'replace' };
}

/** Whether a backup has the stack with this ID. If its manifest lists no objects, its scope decides, and the plan tells. */
export function canRollBackTo(entry: ClusterEntry, backup: StoredBackup, id: string): boolean {
  // A safety backup has the state that the user chose to leave, and often only a part of it.
  if (backup.safety || !backupActions(entry, backup).restorable) return false;
  const [{ manifest }] = backup.files;
  const { inventory } = manifest;
  return inventory ? id in inventory.stored : covers(manifest, entry.definition, id);
}
