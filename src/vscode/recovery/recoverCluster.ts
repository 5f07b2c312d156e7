import { coreErrors } from '../../core/errors';
import { showRecovery } from './recoveryPanel';
import type { Services } from '../services';
import { chooseCluster, type ClusterArgument } from '../commands/choose';
import { PALETTE_CAPABILITIES } from '../commands/paletteCapabilities';

/** *Recover Quorum or Unseal…*: opens the guided recovery from a lost quorum, if the system has one. */
export async function recoverCluster(
  services: Services,
  argument?: ClusterArgument,
): Promise<void> {
  const entry = await chooseCluster(
    services,
    argument,
    'Select a cluster to recover',
    PALETTE_CAPABILITIES.recover,
  );
  if (entry.definition.capabilities.recovery === undefined) {
    throw coreErrors.unsupported({
      message: `${entry.definition.title} has no guided recovery.`,
      next: 'Restore a backup into the cluster instead.',
    });
  }
  await showRecovery(services, entry);
}
