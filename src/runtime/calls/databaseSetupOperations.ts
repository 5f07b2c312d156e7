import { listDatabases } from '../../core/operations/backup/listDatabases';
import type { RunContext } from '../../core/ports';
import { objectAt } from '../../systems/shared/jsonValues';
import type { ResolvedCluster } from '../cluster/resolvedCluster';
import type { Runtime } from './runtime';

export function createDatabaseSetupOperations({ onCluster }: Runtime) {
  return {
    /** The user has asked, so it also looks into the containers while dumps are off. */
    listDatabases({ cluster }: { cluster: ResolvedCluster }, context: RunContext) {
      const fields = objectAt(cluster.connected.connection);
      const areDumpsOn = Boolean(fields['databases']);
      const connection = areDumpsOn ? fields : { ...fields, databases: true };
      const looking = { ...cluster, connected: { ...cluster.connected, connection } };
      const list = onCluster((deps, _, own) => listDatabases(deps, areDumpsOn, own));
      return list({ cluster: looking }, context);
    },
  };
}
