import { throwIfCancelled } from '../../core/errors';
import type { AdapterFactory } from '../../core/ports';
import { journalFolder } from '../shared/journal';
import { tempFileOpener } from './archive/tempFileOpener';
import { startBackup } from './backup/backup';
import { testAccess } from './backup/testAccess';
import { openClient } from './connection/client';
import type { KubernetesClient } from './connection/client';
import { connectionDefinition } from './connection/fields';
import { setupOptions } from './connection/setupOptions';
import type { KubernetesConnections } from './connections';
import { interruptedWork, resumeWork } from './data/dataRun';
import { objectRestore } from './restore/restore';
import type { Settings } from './settings';
import { readStatus } from './status';
import { HelperPool } from './data/helper/helperPool';
import { NamespaceRecords } from './data/site/records';
import { dataSite } from './data/site/site';
import { SpareFiles } from './data/site/spareFiles';
import { SpareParts } from './data/site/spareParts';

export const createKubernetesAdapter: AdapterFactory = (cluster, env, folders) => {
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
  return {
    connections,
    status: async ({ signal }) => readStatus(await connections.client(), signal, settings),
    setupOptions: (field) => setupOptions(cluster, env, field),
    testAccess: (_mode, { signal }) => testAccess(connections, signal),
    backup: (request, context) => startBackup(connections, request, context),
    site: dataSite(connections),
    interrupted: () => interruptedWork(connections),
    resume: (context) => resumeWork(connections, context),
    ...objectRestore(connections),
    // Plans compare single objects, so they need no counts.
    inventory: ({ signal }) =>
      new Promise((resolve) => {
        throwIfCancelled(signal);
        resolve({ counts: {} });
      }),
    async close() {
      await connections.helpers.close();
      const opened = await client?.catch(() => undefined);
      client = undefined;
      await opened?.close();
    },
  };
};
