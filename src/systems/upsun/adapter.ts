import { defined } from '../../core/defined';
import type { ClusterStatus, Inventory } from '../../core/model';
import type {
  AdapterPlaces,
  ConnectedCluster,
  HostedAdapter,
  HostedBackups,
  RunContext,
} from '../../core/ports';
import { planUpsunBackup } from './create';
import { UpsunConnections } from './connection';
import { upsunContents } from './contents';
import { createUpsunBackup } from './create';
import { isActive, shownOf } from './environments';
import { upsunOptions } from './finding';
import { listBackups, readHoldings } from './listing';
import { planUpsunRemove, removeUpsunBackup } from './remove';
import { restoreUpsunBackup } from './restore';
import { planUpsunRestore } from './restore';
import { UpsunRetention } from './retention';
import { removeUpsunRehearsal, upsunRehearsal } from './scratch';
import type { Project } from './wire';

/** Creates the adapter for Upsun and Platform.sh: backups of a project's environments, over the REST API. */
export const createUpsunAdapter = (
  cluster: ConnectedCluster,
  _env: Readonly<Record<string, string | undefined>>,
  _places: AdapterPlaces,
): HostedAdapter => {
  const upsun = new UpsunConnections(cluster);
  return {
    status: (context) => upsunStatus(upsun, context),
    inventory: (context) => upsunInventory(upsun, context),
    contents: (context) => upsunContents(upsun, context),
    planBackup: (request, context) => planUpsunBackup(upsun, request, context),
    hosted: () => hostedBackups(upsun),
    retention: () => new UpsunRetention(upsun),
    setupOptions: (field, context) => upsunOptions(upsun, field, context),
    close: () => upsun.close(),
  };
};

/** The backups of a project's environments, which are stored on the platform. */
function hostedBackups(upsun: UpsunConnections): HostedBackups {
  return {
    list: (context) => listBackups(upsun, context),
    create: (request, context) => createUpsunBackup(upsun, request, context),
    planRestore: (request, context) => planUpsunRestore(upsun, request, context),
    restore: (request, context) => restoreUpsunBackup(upsun, request, context),
    rehearsal: (ref, context) => upsunRehearsal(upsun, ref, context),
    removeRehearsal: (place, context) => removeUpsunRehearsal(upsun, place, context),
    planRemove: (ref, context) => planUpsunRemove(upsun, ref, context),
    remove: (ref, context) => removeUpsunBackup(upsun, ref, context),
  };
}

/**
 * Status codes of an unusable project (`Project.status.code`). The API specification lists codes only for
 * `OrganizationProject`.
 */
const UNWELL = /suspend|fail|delet/i;

async function upsunStatus(
  upsun: UpsunConnections,
  { signal }: RunContext,
): Promise<ClusterStatus> {
  const api = await upsun.api();
  const [project, all] = await Promise.all([api.readProject(signal), api.environments(signal)]);
  const { shown, warnings: missing } = shownOf(all, upsun.connection.environments);
  const reason = unwell(project);
  return {
    ...defined({ title: project.title, datacenter: project.region }),
    health: reason === undefined ? 'healthy' : 'degraded',
    ...defined({ reason }),
    servers: [],
    warnings: [
      ...missing,
      ...(shown.some(isActive) ? [] : ['No environment is active, so none can be backed up.']),
    ],
  };
}

function unwell({ status, subscription }: Project): string | undefined {
  if (status?.code !== undefined && UNWELL.test(status.code)) {
    const said = status.message === undefined ? '' : `: ${status.message.replace(/\.$/, '')}`;
    return `The project is "${status.code}"${said}.`;
  }
  return subscription?.suspended === true ? "The project's subscription is suspended." : undefined;
}

/** Counts environments and backups. Backups are counted only if every environment could be queried. */
async function upsunInventory(upsun: UpsunConnections, context: RunContext): Promise<Inventory> {
  const { environments, backups, failures } = await readHoldings(upsun, context);
  let count = 0;
  for (const list of backups.values()) count += list.length;
  return {
    counts: { Environment: environments.length, ...(failures.size === 0 && { Backup: count }) },
  };
}
