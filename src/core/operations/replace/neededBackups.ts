import type { Manifest } from '../../model/model';
import { backupsNeededBy, isUnfinished } from '../../model/recordedRestore';
import type { RunContext, ClusterDependencies } from '../../ports';
import { warnIfUnsaved } from '../optionalWrite';

/**
 * Records in their manifests which backups the unfinished restores of a cluster need, because pruning does not contact
 * the cluster. A backup folder that can't be written does not stop a restore.
 *
 * @param ids those that the marks in the cluster need. The backup folder's own records add theirs
 * @param scope `among` limits the change to these backups
 */
export async function keepNeededBackups(
  { backupFolder, name }: Pick<ClusterDependencies, 'backupFolder' | 'name'>,
  ids: readonly string[],
  { log }: Pick<RunContext, 'log'>,
  { among, onlyAdds = false }: { among?: readonly string[]; onlyAdds?: boolean } = {},
): Promise<void> {
  const update = async () => {
    const records = await backupFolder.records.restores.read(name).catch(() => []);
    const needed = [...ids, ...backupsNeededBy(records.filter(isUnfinished))];
    for (const { manifest } of await backupFolder.list()) {
      const isNeeded = isAmong(manifest, needed);
      if ((among && !isAmong(manifest, among)) || (onlyAdds && !isNeeded)) continue;
      if (isNeeded === (manifest.neededBy?.includes(name) ?? false)) continue;
      await backupFolder.update(manifest.id, ({ neededBy = [], ...rest }) => {
        const clusters = [...neededBy.filter((one) => one !== name), ...(isNeeded ? [name] : [])];
        return clusters.length > 0 ? { ...rest, neededBy: clusters } : rest;
      });
    }
  };
  const consequence = 'If the restore does not finish, pin its backup and its safety backup.';
  await warnIfUnsaved(update(), consequence, log);
}

/**
 * Pins the backups of a restore that the user gives up. Later backups contain the mix that it has left, and a database
 * that lacks only some rows does not count as a loss.
 *
 * @returns messages about what was done
 */
export async function pinNeededBackups(
  { backupFolder }: Pick<ClusterDependencies, 'backupFolder'>,
  ids: readonly string[],
  { log }: Pick<RunContext, 'log'>,
): Promise<string[]> {
  const messages: string[] = [];
  const update = async () => {
    for (const { manifest } of await backupFolder.list()) {
      if (manifest.pin || manifest.halfRestored || !isAmong(manifest, ids)) continue;
      await backupFolder.update(manifest.id, (stored) => ({ ...stored, pin: true }));
      messages.push(`Backup ${manifest.id} was pinned. Unpin it when you have checked the data.`);
    }
  };
  await warnIfUnsaved(update(), 'Pin the backup of the restore, and its safety backup.', log);
  return messages;
}

function isAmong({ id, previousIds = [] }: Manifest, ids: readonly string[]): boolean {
  return [id, ...previousIds].some((known) => ids.includes(known));
}
