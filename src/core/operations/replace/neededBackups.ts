import { messageOf } from '../../errors';
import type { RunContext, ClusterDependencies } from '../../ports';
import { writeIfPossible } from '../optionalWrite';

/**
 * Records in their manifests which backups the unfinished restores of a cluster need, because pruning does not contact
 * the cluster. A backup folder that can't be written does not stop a restore.
 */
export async function keepNeededBackups(
  { backupFolder, name }: Pick<ClusterDependencies, 'backupFolder' | 'name'>,
  ids: readonly string[],
  { log }: Pick<RunContext, 'log'>,
): Promise<void> {
  const update = async () => {
    for (const { manifest } of await backupFolder.list()) {
      const isNeeded = [manifest.id, ...(manifest.previousIds ?? [])].some((id) =>
        ids.includes(id),
      );
      if (isNeeded === (manifest.neededBy?.includes(name) ?? false)) continue;
      await backupFolder.update(manifest.id, ({ neededBy = [], ...rest }) => {
        const clusters = [...neededBy.filter((one) => one !== name), ...(isNeeded ? [name] : [])];
        return clusters.length > 0 ? { ...rest, neededBy: clusters } : rest;
      });
    }
  };
  const consequence = 'If the restore does not finish, pin its backup and its safety backup.';
  await writeIfPossible(update(), consequence, log).catch((error: unknown) =>
    log.warn(`${messageOf(error)} ${consequence}`),
  );
}
