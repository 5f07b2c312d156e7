import { coreErrors } from '../../core/errors';
import { policyPanels } from '../panels/policyPanel';
import { showRecovery } from '../panels/recoveryPanel';
import { retentionPanels } from '../panels/retentionPanel';
import type { Services } from '../services';
import type { ClusterEntry } from '../store/clusterStore';
import { chooseCluster } from './choose';
import type { ClusterArgument } from './choose';
import { PALETTE_CAPABILITIES } from './paletteCapabilities';

/** *Edit Policy (Schedule, Retention)…*: opens the form for a cluster's schedules, retention and verification. */
export async function editPolicy(services: Services, argument?: ClusterArgument): Promise<void> {
  const entry = await chooseCluster(services, argument, 'Select a cluster to edit its policy');
  if (entry !== undefined) await policyPanels.show(services, entry);
}

/** *Edit Retention on the Platform…*: opens the form for how long a platform keeps its backups. */
export async function editRetention(services: Services, argument?: ClusterArgument): Promise<void> {
  const question = 'Select a cluster to edit its retention on the platform';
  const entry = await chooseCluster(services, argument, question, hasRetention);
  if (entry === undefined) return;
  if (!hasRetention(entry)) {
    throw coreErrors.unsupported({
      message: `${entry.definition.title} has no retention settings of its own.`,
    });
  }
  await retentionPanels.show(services, entry);
}

function hasRetention({ definition }: ClusterEntry): boolean {
  return definition.capabilities.retention !== undefined;
}

/** *Recover Cluster…*: opens the guided recovery from a lost quorum, if the system has one. */
export async function recoverCluster(
  services: Services,
  argument?: ClusterArgument,
): Promise<void> {
  const recoverable = services.store.entries.filter(PALETTE_CAPABILITIES.recover);
  const [only] = recoverable;
  const entry =
    argument?.entry === undefined && recoverable.length === 1 && only !== undefined
      ? only
      : await chooseCluster(
          services,
          argument,
          'Select a cluster to recover',
          PALETTE_CAPABILITIES.recover,
        );
  if (entry === undefined) return;
  if (entry.definition.capabilities.recovery === undefined) {
    throw coreErrors.unsupported({
      message: `${entry.definition.title} has no guided recovery.`,
      next: 'Restore a backup into the cluster instead.',
    });
  }
  await showRecovery(services, entry);
}
