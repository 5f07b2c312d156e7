import type { AdapterFolders, ConnectedCluster } from '../../core/ports';
import type { Environment } from '../shared/http/settings';
import { journalFolder } from '../shared/journal';
import { tempFileOpener } from './archive/tempFileOpener';
import { type KubernetesClient, openClient } from './connection/client';
import { connectionDefinition } from './connection/fields';
import { HelperPool } from './data/helper/helperPool';
import { NamespaceRecords } from './data/site/records';
import { SpareFiles } from './data/site/spareFiles';
import { SpareParts } from './data/site/spareParts';
import type { KubernetesConnections } from './connections';
import type { Settings } from './settings';

/** Contacts nothing yet. */
export function openConnections(
  cluster: ConnectedCluster,
  env: Environment,
  folders: AdapterFolders,
): KubernetesConnections {
  let client: Promise<KubernetesClient> | undefined;
  const settings = cluster.connection as Settings;
  const journals = journalFolder(
    folders.state,
    cluster.name,
    connectionDefinition.secretBinding(cluster.connection),
    'kubernetes',
  );
  const spares = new SpareParts(new SpareFiles(cluster.name, folders));
  const connections: KubernetesConnections = {
    name: cluster.name,
    settings,
    client: () =>
      (client ??= openClient(cluster, env).catch((error: unknown) => {
        // An unreadable file may be readable next time.
        client = undefined;
        throw error;
      })),
    async close() {
      await connections.helpers.close();
      const opened = await client?.catch(() => undefined);
      client = undefined;
      await opened?.close();
    },
    env,
    journals,
    records: new NamespaceRecords(
      () => connections.client(),
      settings,
      `${journals}-namespaces`,
      spares,
    ),
    helpers: new HelperPool(),
    openTempFile: tempFileOpener(folders),
  };
  return connections;
}
