import { EXPOSED_TEXT, NEW_REPOSITORY_TEXT } from '../../core/incremental/advice';
import type { ResolvedCluster } from '../../runtime/cluster/resolvedCluster';
import type { Connection } from '../../servers/workers/caller';
import type { Dialog } from '../dialog';

export interface RepositoryCaller {
  dialog: Dialog;
  machine: Connection;
  /** With --yes, a terminal is not asked, like a script. */
  takesDefaults?: boolean | undefined;
}

/**
 * Starts a new repository for later incremental backups if a previous passphrase opens the present one, unless the user
 * declines.
 */
export async function offerNewRepository(
  caller: RepositoryCaller,
  cluster: ResolvedCluster,
): Promise<void> {
  const { dialog, machine, takesDefaults } = caller;
  if (!(await machine.call('hasExposedRepository', { cluster }))) return;
  const { name } = cluster.connected;
  const isWanted =
    !dialog.canAsk ||
    takesDefaults === true ||
    (await dialog.confirm({
      id: 'newRepository',
      prompt: `Start a new repository for ${name}?`,
      inline: `${NEW_REPOSITORY_TEXT} Start a new repository now?`,
      mustRead: [EXPOSED_TEXT],
      more: [NEW_REPOSITORY_TEXT],
      accept: 'Start New',
      decline: 'Not Now',
      proposed: 'yes',
    }));
  if (isWanted) await startNewRepository(caller, { name, backupFolder: cluster.backupFolder });
}

export async function startNewRepository(
  { dialog, machine }: RepositoryCaller,
  { name, backupFolder }: { name: string; backupFolder: string },
): Promise<void> {
  await machine.call('retireRepositories', { backupFolder, cluster: name });
  dialog.note(`The next incremental backup of "${name}" starts a new repository.`);
}
