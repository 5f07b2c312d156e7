import type { Services } from '../../services';
import type { ClusterArgument } from '../choose';
import { openConfig } from '../manageCluster';

/** *Add Location for Copies…* */
export async function addLocation(services: Services, argument?: ClusterArgument): Promise<void> {
  await openConfig(services, argument);
}
