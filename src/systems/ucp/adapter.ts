import { hasCode, isCancellation } from '../../core/errors';
import { defined } from '../../core/util/defined';
import type { ClusterStatus, Inventory } from '../../core/model/model';
import type { AdapterFolders, ConnectedCluster, RunContext, WholeAdapter } from '../../core/ports';
import { capitalised } from '../../text/figures';
import { callEngine } from '../docker/engine/callEngine';
import { swarmHealth } from '../docker/cluster/nodes';
import { startUcpBackup } from './startBackup';
import { checkRestored } from './restore/checkRestored';
import { describeRestored } from './restore/describeRestored';
import { UcpConnections } from './api/connections';
import { ucp } from './definition';
import { withApi } from './api/ucpApi';
import { volumesSchema } from './installed';
import { describeInterruptedRuns, cleanUpInterruptedRuns } from './container/leftovers';
import { backupCandidates, findManagerProblem, readManagers, type UcpManagers } from './managers';
import { planUcpRestore, restoreUcp } from './restore/restore';
import { resolveUcpVersion } from './versions';
import type { Environment } from '../../core/util/environment';

/**
 * Creates the adapter for Docker UCP and Mirantis MKE. It runs UCP's container through the Engine API, and uses UCP's
 * HTTP API.
 */
export function createUcpAdapter(
  cluster: ConnectedCluster,
  env: Environment,
  folders: AdapterFolders,
): WholeAdapter {
  const ucp = new UcpConnections(cluster, env, folders.state);
  return {
    connections: ucp,
    status: (context) => readUcpStatus(ucp, context),
    testAccess: (mode, context) => testUcpAccess(ucp, mode, context),
    inventory: (context) => countInventory(ucp, context),
    backup: (request, context) => startUcpBackup(ucp, request, context),
    interrupted: () => describeInterruptedRuns(ucp),
    resume: (context) => cleanUpInterruptedRuns(ucp, context),
    planRestore: (request, context) => planUcpRestore(ucp, request, context),
    restore: (request, context) => restoreUcp(ucp, request, context),
    checkRestored: (request, _, context) => checkRestored(ucp, request, context),
    describeRestored: (context) => describeRestored(ucp, context),
    close: () => ucp.close(),
  };
}

/**
 * Reads the status of the managers.
 *
 * @throws `docker.*` when the main engine can't be reached
 */
async function readUcpStatus(
  connections: UcpConnections,
  context: RunContext,
): Promise<ClusterStatus> {
  const found = await readManagers(connections, context);
  const { reached, nodes, managers, version, instance } = found;
  const warnings = [...ucp.warnings(connections.connection), ...managerWarnings(found)];
  const swarm = swarmHealth(reached, nodes);
  const managerProblems = managers
    .filter(({ engine }) => engine !== undefined)
    .flatMap((one) => findManagerProblem(one) ?? []);
  const reasons = [
    ...(swarm.reason === undefined ? [] : [swarm.reason]),
    ...(version === undefined
      ? [`UCP is not installed on ${reached.main.node}.`]
      : managerProblems.map((reason) => `${capitalised(reason)}.`)),
  ];
  const isHealthy = swarm.health === 'healthy' && reasons.length === 0;
  const voters = new Set(nodes?.filter((n) => n.ManagerStatus !== undefined).map(({ ID }) => ID));
  const unhealthyNames = new Set(
    managers.filter((one) => hasUnhealthyController(one)).map(({ name }) => name),
  );
  return {
    ...defined({ version }),
    ...(instance !== undefined && { origin: { instance } }),
    ...swarm,
    ...(!isHealthy && {
      health: swarm.health === 'noLeader' ? 'noLeader' : 'degraded',
      reason: reasons.join(' '),
    }),
    servers:
      voters.size === 0
        ? []
        : swarm.servers
            .filter(({ voter }) => voter)
            .map((server) => ({
              ...server,
              healthy: server.healthy && !unhealthyNames.has(server.name),
            })),
    warnings,
  };
}

/** Tests the login for backups over the HTTP API, if that is configured. @throws `ucp.apiLogin`, `ucp.apiDenied` */
async function testUcpAccess(
  connections: UcpConnections,
  mode: string | undefined,
  context: RunContext,
): Promise<void> {
  if (mode === 'container' || connections.connection.apiFolder === undefined) return;
  await withApi(connections, (api) => api.list(context.signal)).catch((error: unknown) => {
    if (isCancellation(error) || hasCode(error, /^ucp\.api(Login|Denied)$/)) throw error;
  });
}

/** Counts the volumes that a backup would contain, under the same key as the archive's checker. */
async function countInventory(
  connections: UcpConnections,
  context: RunContext,
): Promise<Inventory> {
  const found = await readManagers(connections, context);
  // Later versions write dumps instead of whole volumes, so there is nothing to compare.
  if (!backsUpAllVolumes(found.version)) return { counts: {} };
  const { engine } = backupCandidates(found)[0] ?? { engine: found.reached.main };
  const filters = { name: ['ucp-'] };
  const request = { purpose: 'count the volumes of UCP', signal: context.signal };
  const { Volumes } = await callEngine(
    engine.engine,
    (docker) => docker.listVolumes({ filters }),
    request,
    volumesSchema,
  );
  const names = (Volumes ?? []).map(({ Name }) => Name);
  return {
    counts: {
      Volume: names.filter((name) => name.startsWith('ucp-')).length,
    },
  };
}

function backsUpAllVolumes(version: string | undefined): boolean {
  try {
    return version !== undefined && resolveUcpVersion(version).rule === 'older';
  } catch {
    return false;
  }
}

function hasUnhealthyController({ engine, controller }: UcpManagers['managers'][number]): boolean {
  return engine !== undefined && controller?.healthy !== true;
}

function managerWarnings({ reached, managers }: UcpManagers): string[] {
  const versions = new Set(managers.flatMap(({ controller }) => controller?.version ?? []));
  return [
    ...reached.unreached.map(
      ({ where, node, reason }) => `The engine of ${node ?? where} is not available: ${reason}`,
    ),
    ...(versions.size > 1
      ? [`The managers run different versions of UCP: ${[...versions].sort().join(', ')}.`]
      : []),
  ];
}
