import { isDeletedWithContainer } from '../../app/environment/container';
import type { ClusterConfig } from '../../core/config/parse';
import type { Terminal } from '../terminal/terminal';

/** Returns a warning if the cluster uses the default vault, and that vault will be deleted with its container. */
export async function containerVaultWarning(
  { env }: Pick<Terminal, 'env'>,
  { isDefaultVault, vault, file }: ClusterConfig,
): Promise<{ message: string; next: string } | undefined> {
  if (!isDefaultVault || env.CLUSTER_BACKUP_HOME) return undefined;
  if (!(await isDeletedWithContainer(vault, env))) return undefined;
  return {
    message: `The default vault ${vault} is in this container, and is deleted when the container is rebuilt.`,
    next: `Set "vault" in ${file} to a mounted folder, and move the backups there.`,
  };
}
