import { hash } from 'node:crypto';
import { join } from 'node:path';
import { defined } from '../../core/util/defined';
import type { ClusterStatus, Inventory } from '../../core/model/model';
import type {
  AdapterFolders,
  ConnectedCluster,
  ItemisedAdapter,
  RunContext,
} from '../../core/ports';
import { localRuns } from '../shared/localRuns';
import { UpsunConnections } from './api/connections';
import {
  isActive,
  lacksBackupLink,
  readEnvironmentWithLinks,
  resolveEnvironment,
  selectEnvironments,
} from './environments/environments';
import { EXPORT_MODE } from './archive/formatInfo';
import { upsunErrors } from './errors';
import { upsunSite } from './site';
import { listSetupOptions } from './setupOptions';
import { readEnvironmentBackups } from './hosted/listBackups';
import type { Project } from './api/apiSchemas';

/** Creates the adapter for Upsun and Platform.sh: backups of a project's environments, over the REST API. */
export const createUpsunAdapter = (
  cluster: ConnectedCluster,
  env: Readonly<Record<string, string | undefined>>,
  { state, readPlatformRecord }: AdapterFolders,
): ItemisedAdapter => {
  const upsun = new UpsunConnections(cluster, env, readPlatformRecord);
  const { apiAddress, project = '' } = upsun.connection;
  const journals = join(state, 'upsun', hash('sha256', `${apiAddress} ${project}`).slice(0, 16));
  return {
    connections: upsun,
    site: upsunSite(upsun, localRuns(journals)),
    backup: async (request, context) =>
      (await import('./export/exportEnvironment')).exportEnvironment(upsun, request, context),
    currentTables: async (saved, _folders, context, choices) =>
      (await import('./export/currentTables')).readEnvironmentTables(
        upsun,
        saved,
        choices?.answers?.['target'],
        context,
      ),
    listFiles: async (stream, choices) =>
      (await import('./load/chosenPaths')).listChosenPaths(stream, choices),
    openRestore: (request) => ({
      plan: async (context) =>
        (await import('./load/planChanges')).planExportRestore(upsun, request, context),
    }),
    status: (context) => readUpsunStatus(upsun, context),
    testAccess: (mode, context) => testUpsunAccess(upsun, mode, context),
    inventory: (context) => readUpsunInventory(upsun, context),
    setupOptions: (field, context) => listSetupOptions(upsun, field, context),
    close: () => upsun.close(),
  };
};

/**
 * Status codes of an unusable project (`Project.status.code`). The API specification lists codes only for
 * `OrganizationProject`.
 */
const UNUSABLE_STATUS = /suspend|fail|delet/i;

async function readUpsunStatus(
  upsun: UpsunConnections,
  { signal }: RunContext,
): Promise<ClusterStatus> {
  const api = await upsun.api();
  const [project, all] = await Promise.all([api.readProject(signal), api.environments(signal)]);
  const { shown, warnings: missing } = selectEnvironments(all, upsun.connection.environments);
  const reason = findProjectProblem(project);
  const { title, region } = project;
  return {
    ...defined({ title }),
    ...(region !== undefined && { site: { kind: 'region', name: region } }),
    health: reason === undefined ? 'healthy' : 'degraded',
    ...defined({ reason }),
    servers: [],
    origin: { project: api.projectId },
    warnings: [
      ...missing,
      ...(shown.some(isActive) ? [] : ['No environment is active, so none can be backed up.']),
    ],
  };
}

/** Tests the role for the environment that is backed up by default. @throws `upsun.notOffered` */
async function testUpsunAccess(
  upsun: UpsunConnections,
  mode: string | undefined,
  context: RunContext,
): Promise<void> {
  const { signal } = context;
  const api = await upsun.api();
  const { shown } = selectEnvironments(
    await api.environments(signal),
    upsun.connection.environments,
  );
  if (shown.length === 0) return;
  const listed = resolveEnvironment(shown, undefined);
  if (mode === EXPORT_MODE && isActive(listed)) {
    const { surveyEnvironment } = await import('./export/survey');
    await surveyEnvironment(upsun, await api.readEnvironment(listed.id, signal), context);
    return;
  }
  if (!lacksBackupLink(listed)) return;
  if (!lacksBackupLink(await readEnvironmentWithLinks(api, listed.id, signal))) return;
  throw upsunErrors.notOffered({
    message: `${api.where} would refuse a backup of ${listed.id}: the user of the API token lacks the role.`,
  });
}

function findProjectProblem({ status, subscription }: Project): string | undefined {
  if (status?.code !== undefined && UNUSABLE_STATUS.test(status.code)) {
    const detail = status.message === undefined ? '' : `: ${status.message.replace(/\.$/, '')}`;
    return `The project is "${status.code}"${detail}.`;
  }
  return subscription?.suspended === true ? "The project's subscription is suspended." : undefined;
}

/** Counts environments and backups. Backups are counted only if every environment could be queried. */
async function readUpsunInventory(
  upsun: UpsunConnections,
  context: RunContext,
): Promise<Inventory> {
  const { environments, backups, failures } = await readEnvironmentBackups(upsun, context);
  let count = 0;
  for (const list of backups.values()) count += list.length;
  return {
    counts: { Environment: environments.length, ...(failures.size === 0 && { Backup: count }) },
  };
}
