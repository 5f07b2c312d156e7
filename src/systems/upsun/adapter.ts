import { defined } from '../../core/util/defined';
import type { ClusterStatus, Inventory } from '../../core/model';
import type { AdapterFolders, ConnectedCluster, Adapter, RunContext } from '../../core/ports';
import { UpsunConnections } from './api/connections';
import {
  isActive,
  lacksBackupLink,
  readEnvironmentWithLinks,
  resolveEnvironment,
  selectEnvironments,
} from './environments/environments';
import { upsunErrors } from './errors';
import { listSetupOptions } from './setupOptions';
import { readEnvironmentBackups } from './hosted/listBackups';
import type { Project } from './api/apiSchemas';

/** Creates the adapter for Upsun and Platform.sh: backups of a project's environments, over the REST API. */
export const createUpsunAdapter = (
  cluster: ConnectedCluster,
  env: Readonly<Record<string, string | undefined>>,
  _folders: AdapterFolders,
): Adapter => {
  const upsun = new UpsunConnections(cluster, env);
  return {
    connections: upsun,
    status: (context) => readUpsunStatus(upsun, context),
    testAccess: (_mode, context) => testUpsunAccess(upsun, context),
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
    // `clusters --json` was released with the region as `datacenter`.
    ...(region !== undefined && { site: { kind: 'region', name: region }, datacenter: region }),
    health: reason === undefined ? 'healthy' : 'degraded',
    ...defined({ reason }),
    servers: [],
    warnings: [
      ...missing,
      ...(shown.some(isActive) ? [] : ['No environment is active, so none can be backed up.']),
    ],
  };
}

/** Tests the role for the environment that is backed up by default. @throws `upsun.notOffered` */
async function testUpsunAccess(upsun: UpsunConnections, { signal }: RunContext): Promise<void> {
  const api = await upsun.api();
  const { shown } = selectEnvironments(
    await api.environments(signal),
    upsun.connection.environments,
  );
  if (shown.length === 0) return;
  const listed = resolveEnvironment(shown, undefined);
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
