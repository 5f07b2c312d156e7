import { coreErrors } from '../../core/errors';
import type { Ui } from '../ui';
import type { ClusterEntry } from '../../app/clusterEntry';

/**
 * Asks before a backup goes where a vault is known to have been and is not: its share may not be mounted.
 *
 * @returns true where a vault is to begin there; undefined where nothing had to be asked
 * @throws `core.cancelled` where the person does not want that
 */
export async function newVaultFor(
  { ui }: { ui: Pick<Ui, 'confirm'> },
  { vaultError }: ClusterEntry,
): Promise<true | undefined> {
  if (vaultError?.code !== 'vault.notMounted') return undefined;
  const begin = await ui.confirm({
    message: vaultError.message,
    detail:
      'Cancel, mount the disk or share, and back up again. If you create a new vault here now, it will be hidden as soon as the disk or share is mounted.',
    accept: 'Create New Vault',
  });
  if (begin) return true;
  throw coreErrors.cancelled({ message: 'No vault was created.' });
}
