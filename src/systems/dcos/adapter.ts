import type { ConnectedCluster, AdapterFolders, HostedAdapter } from '../../core/ports';
import type { Environment } from '../shared/http/settings';
import { DcosConnections } from './api/connections';
import { exportGroups, readLiveObjectText } from './marathon/exportGroups';
import { readMarathonContents } from './marathon/exportGroups';
import { dcosHostedBackups } from './hosted/hostedBackups';
import { planDcosBackup } from './hosted/plans';
import { readDcosStatus, countInventory, testDcosAccess } from './status';

/** Creates the adapter for DC/OS Enterprise: its backup service and Marathon. */
export function createDcosAdapter(
  cluster: ConnectedCluster,
  env: Environment,
  { state }: AdapterFolders,
): HostedAdapter {
  const dcos = new DcosConnections(cluster, env, state);
  return {
    status: (context) => readDcosStatus(dcos, context),
    testAccess: (mode, context) => testDcosAccess(dcos, mode, context),
    inventory: (context) => countInventory(dcos, context),
    planBackup: (request, context) => planDcosBackup(dcos, request, context),
    backup: (_request, context) => exportGroups(dcos, context),
    contents: (context) => readMarathonContents(dcos, context),
    liveText: (id, context) => readLiveObjectText(dcos, id, context),
    hosted: () => dcosHostedBackups(dcos),
    close: () => dcos.close(),
  };
}
