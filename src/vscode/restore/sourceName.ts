import { basename } from 'node:path';
import type { Backup } from '../../core/backups/backup';
import { originOf } from '../../core/backups/hostedPolicy';
import type { HostedBackup } from '../../core/model/model';
import { type AnyRestorePlan, isHostedPlan } from '../../core/model/plan';
import { hostedLabel } from '../../sheets/hosted';
import { timeText } from '../../text/localTime';
import type { Services } from '../services';
import type { ClusterEntry } from '../store/clusterStore';
import { backupName } from '../tree/backupItem';

/**
 * Returns the short name under which a plan's page and its dialogs show the backup.
 *
 * @param id undefined for a file
 */
export function sourceName(
  { store }: Services,
  entry: ClusterEntry,
  plan: AnyRestorePlan,
  id: string | undefined,
  file: string,
): string {
  if (isHostedPlan(plan)) return hostedName(plan.backup);
  const listed = id === undefined ? undefined : store.findBackup(entry, id);
  if (listed === undefined) return basename(file);
  return listedSourceName(listed.backup);
}

export function listedSourceName(backup: Backup): string {
  return backup.safety ? safetyBackupName(backup.created) : backupName(backup);
}

function hostedName(backup: HostedBackup): string {
  const { created } = backup;
  const isSafetyBackup = originOf(backup) === 'safety';
  return created && isSafetyBackup ? safetyBackupName(created) : hostedLabel(backup);
}

/** All safety backups have the same label, so only their time tells them apart. */
function safetyBackupName(created: string | number): string {
  return `the safety backup of ${timeText(created)}`;
}
