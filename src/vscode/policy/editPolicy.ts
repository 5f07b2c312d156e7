import { policyPanels } from './policyPanel';
import type { Services } from '../services';
import { chooseCluster } from '../commands/choose';
import type { ClusterArgument } from '../commands/choose';

/** *Edit Policy (Schedule, Retention)…*: opens the form for a cluster's schedules, retention and verification. */
export async function editPolicy(services: Services, argument?: ClusterArgument): Promise<void> {
  const entry = await chooseCluster(services, argument, 'Select a cluster to edit its policy');
  if (entry !== undefined) await policyPanels.show(services, entry);
}
