import type { StoredBackup } from '../../core/backups/backup';
import type { Services } from '../services';
import type { ClusterEntry } from '../store/clusterStore';
import { hasFile } from '../tree/backupItem';
import { backupPicks, chooseBackup } from '../commands/choose';
import { type TimeItem, timeItems, typedZoneOf } from './timeItems';

/** Lets the user type a time, or pick one of a cluster's backups. Shows which backup a typed time selects. */
export async function chooseBackupByTime(
  services: Services,
  entry: ClusterEntry,
  title: string,
): Promise<StoredBackup> {
  const backups = backupPicks(entry, hasFile).map(({ backup, ...item }) => ({
    ...item,
    value: backup,
  }));
  // Says why there is nothing to pick.
  if (backups.length === 0) return (await chooseBackup(services, { entry }, title, hasFile)).backup;
  return services.ui.pickOrType({
    title,
    placeHolder: `Select a backup, or type a time in ${typedZoneOf(entry)}, like "yesterday 14:00"`,
    itemsFor: (text): TimeItem[] => {
      const typed = text.trim().toLowerCase();
      if (typed === '') return backups;
      const matches = backups.filter(({ label, description = '' }) =>
        `${label} ${description}`.toLowerCase().includes(typed),
      );
      const items = timeItems(entry, text, new Date());
      if (!('problem' in items)) return items;
      const { message, next } = items.problem;
      return matches.length > 0 ? matches : [{ icon: 'info', label: message, detail: next }];
    },
  });
}
