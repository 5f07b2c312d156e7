import { openBackupFolder } from '../../backupFolder/backupFolder';
import type { ClusterConfig } from '../../core/config/parse';
import { policyKey } from '../../core/policy/effectivePolicy';
import type { RunContext } from '../../core/ports';
import { scheduledTimesFor } from '../../core/schedule/scheduledTimes';
import { backupFolderOptions } from '../storage/backupFolderOptions';

/**
 * Lets the first backup of a set-up stand for the one that its schedule would make at once. It stays a manual backup,
 * because a scheduled one would be taken as proof that the schedule runs.
 */
export async function countAsScheduled(
  { config, created }: { config: ClusterConfig; created: number },
  { log }: RunContext,
): Promise<void> {
  const { name, backupFolder, policy = {} } = config;
  const times = scheduledTimesFor(policy, policyKey(config));
  // With these, a scheduled backup has other contents.
  if (times === undefined || (policy.parts ?? policy.mode ?? policy.before) !== undefined) return;
  const folder = openBackupFolder(backupFolderOptions(backupFolder, log));
  // A cluster that is added again may be overdue, which only a scheduled backup ends.
  if ((await folder.list(name)).some(({ manifest }) => manifest.origin.kind === 'schedule')) return;
  await folder.records.lastScheduled.write(name, { moment: times.upTo(created), at: created });
}
