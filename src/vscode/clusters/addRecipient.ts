import { offerAlerts } from '../../flows/setup/askAlerts';
import { editorCaller } from './editorCaller';
import { chooseCluster, type ClusterArgument } from '../commands/choose';
import type { Services } from '../services';

/** *Add Recipient…*: the cluster's machine sends the test, and stores the secrets. */
export async function addRecipient(services: Services, argument?: ClusterArgument): Promise<void> {
  const entry = await chooseCluster(services, argument, 'Select a cluster to add a recipient to');
  const caller = await editorCaller(services, services.machines.of(entry), 'Add Recipient');
  await offerAlerts(caller, entry.config);
}
