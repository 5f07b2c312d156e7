import type { ConnectedCluster, AdapterPlaces, HostedAdapter } from '../../core/ports';
import { DcosConnections } from './connections';
import { exportGroups, liveText } from './export';
import { readContents } from './export';
import { hostedBackups } from './hosted';
import { planDcosBackup } from './plans';
import { readStatus, countInventory } from './status';

/** Creates the adapter for DC/OS Enterprise: its backup service and Marathon. */
export function createDcosAdapter(
  cluster: ConnectedCluster,
  _env: unknown,
  { state }: AdapterPlaces,
): HostedAdapter {
  const dcos = new DcosConnections(cluster, state);
  return {
    status: (context) => readStatus(dcos, context),
    inventory: (context) => countInventory(dcos, context),
    planBackup: (request, context) => planDcosBackup(dcos, request, context),
    backup: (_request, context) => exportGroups(dcos, context),
    contents: (context) => readContents(dcos, context),
    liveText: (id, context) => liveText(dcos, id, context),
    hosted: () => hostedBackups(dcos),
    close: () => dcos.close(),
  };
}
