import { coreErrors } from '../../core/errors';
import { policyPanels } from './policyPanel';
import { retentionPanels } from './retentionPanel';
import type { Services } from '../services';
import type { ClusterEntry } from '../store/clusterStore';
import { chooseCluster } from '../commands/choose';
import type { ClusterArgument } from '../commands/choose';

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
