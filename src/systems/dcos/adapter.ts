import type { ConnectedCluster, AdapterFolders, Adapter } from '../../core/ports';
import type { Environment } from '../shared/http/settings';
import { DcosConnections } from './api/connections';
import { exportGroups } from './marathon/exportGroups';
import { readDcosStatus, countInventory, testDcosAccess } from './status';

/** Creates the adapter for DC/OS Enterprise: its backup service and Marathon. */
export function createDcosAdapter(
  cluster: ConnectedCluster,
  env: Environment,
  { state }: AdapterFolders,
): Adapter {
  const dcos = new DcosConnections(cluster, env, state);
  return {
    connections: dcos,
    status: (context) => readDcosStatus(dcos, context),
    testAccess: (mode, context) => testDcosAccess(dcos, mode, context),
    inventory: (context) => countInventory(dcos, context),
    backup: (_request, context) => exportGroups(dcos, context),
    close: () => dcos.close(),
  };
}
