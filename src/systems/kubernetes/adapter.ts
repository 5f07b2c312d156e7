import { throwIfCancelled } from '../../core/errors';
import type { AdapterFactory, ItemisedAdapter } from '../../core/ports';
import { startBackup } from './backup/backup';
import { kubernetesDatabaseQuestions } from './backup/surveyDatabases';
import { testAccess } from './backup/testAccess';
import { setupOptions } from './connection/setupOptions';
import { openConnections } from './openConnections';
import { interruptedWork, resumeWork } from './data/dataRun';
import { openRestore } from './restore/restore';
import { readStatus } from './status';
import { dataSite } from './data/site/site';

export const createKubernetesAdapter: AdapterFactory<ItemisedAdapter> = (cluster, env, folders) => {
  const connections = openConnections(cluster, env, folders);
  const { settings } = connections;
  return {
    connections,
    status: async ({ signal }) =>
      readStatus(await connections.client(), signal, settings, connections.name),
    setupOptions: (field) => setupOptions(cluster, env, field),
    testAccess: (_mode, { signal }) => testAccess(connections, signal),
    backup: (request, context) => startBackup(connections, request, context),
    site: dataSite(connections),
    interrupted: () => interruptedWork(connections),
    resume: (context) => resumeWork(connections, context),
    ...kubernetesDatabaseQuestions(connections),
    openRestore: (request) => openRestore(connections, folders.loadFormats, request),
    // Plans compare single objects, so they need no counts.
    inventory: ({ signal }) =>
      new Promise((resolve) => {
        throwIfCancelled(signal);
        resolve({ counts: {} });
      }),
    close: connections.close,
  };
};
