import type { ClusterConfig } from '../core/config/parse';
import { applicableEntries } from '../core/model/sheet';

/** Something that a cluster lacks. It may be intended, so it is no problem. */
export type SetupLack = 'schedule' | 'copy' | 'encryption';

export const SET_UP_SCHEDULES = 'Run Schedules in the Background…';

export const NEEDS_EDITOR = 'No scheduled backup is made while VS Code is closed.';

export const ONLY_ON_PLATFORM = 'If the platform loses the cluster, its backups are lost too.';

export const SETUP_REASONS: Readonly<Record<SetupLack, string>> = {
  schedule: 'New backups are only made by hand.',
  copy: 'If the backup folder is lost, so are the backups.',
  encryption: 'Anyone who gets a backup can read its contents.',
};

/**
 * Returns what is left to scheduled, encrypted backups with a copy, in the order in which to add it.
 *
 * @param isAutomated the platform makes backups by itself
 */
export function setupLacks(
  { policy, encryption }: Pick<ClusterConfig, 'policy' | 'encryption'>,
  { isInFolder, isAutomated = false }: { isInFolder: boolean; isAutomated?: boolean },
): SetupLack[] {
  return applicableEntries<SetupLack>([
    (policy?.schedules ?? []).length === 0 && !isAutomated && 'schedule',
    isInFolder && (policy?.copies ?? []).length === 0 && 'copy',
    isInFolder && encryption === 'none' && 'encryption',
  ]);
}
