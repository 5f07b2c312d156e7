import type { PolicyBackup } from '../policy/policyBackup';

/** Backups compete only with those of the same scope (whole or partial) and the same origin. */
export interface BackupKind {
  scheduled: boolean;
  /** Describes the origin. */
  text: string;
}

export const BACKUP_KINDS: readonly BackupKind[] = [
  { scheduled: true, text: 'made by a schedule' },
  { scheduled: true, text: 'made by a schedule, of a part' },
  { scheduled: false, text: 'made by hand' },
  { scheduled: false, text: 'made by hand, of a part' },
  { scheduled: false, text: 'made before a restore' },
  { scheduled: false, text: 'made before a restore, of a part' },
];

/** Returns a backup's index in `BACKUP_KINDS`. */
export function backupKindIndex(
  backup: Pick<PolicyBackup, 'scheduled' | 'safety' | 'part'>,
): number {
  const origin = backup.scheduled ? 0 : backup.safety === true ? 4 : 2;
  return backup.part === true ? origin + 1 : origin;
}
