import * as z from 'zod';
import type { ClusterStatus, Inventory } from '../../core/model';
import type { RunContext } from '../../core/ports';
import type { ReachedEngines } from '../shared/docker/cluster/engines';
import { nodesSchema, serviceSchema, swarmSchema } from '../shared/docker/cluster/wire';
import { swarm as definition } from './definition';
import { readDefinitions } from './definitions';
import { heldServices } from '../shared/docker/cluster/heldServices';
import type { SwarmConnections } from './connections';
import { leftPauses, leftText } from './pause/records';
import { saysLeaderless, sharedHostNames, swarmHealth } from '../shared/docker/cluster/nodes';

/** Seconds that a manager without a leader may take to say so. */
const LEADERLESS = 15;

/**
 * Asks a cluster how it is.
 *
 * @throws `docker.*` when the main engine can't be reached
 */
export async function readStatus(
  connections: SwarmConnections,
  { signal, log }: RunContext,
): Promise<ClusterStatus> {
  const reached = await connections.reach(signal, log);
  const left = await leftPauses(reached, signal).catch((error: unknown) => {
    log.warn(`It is not known whether a backup left containers paused: ${String(error)}`);
    return [];
  });
  const warnings = [
    ...left.map(leftText),
    ...definition.warnings(connections.connection),
    ...reachWarnings(reached),
  ];
  const { main, manager } = reached;
  const version = main.info.ServerVersion;
  const common = { ...(version && { version }), warnings };
  if (manager === undefined) return { ...common, ...swarmHealth(reached, undefined) };
  try {
    const request = { purpose: 'say how its swarm is', signal, timeout: LEADERLESS };
    const [nodeList, swarm, services] = await Promise.all([
      manager.engine.json('/nodes', request, nodesSchema),
      manager.engine.json('/swarm', request, swarmSchema),
      manager.engine.json('/services', request, z.array(serviceSchema).nullable()),
    ]);
    if (swarm.Spec.EncryptionConfig?.AutoLockManagers === true) {
      warnings.push(
        'Autolock is on: without the unlock key, nobody can start a manager again or read a copy of its Raft state.',
      );
    }
    warnings.push(...heldServices(services ?? []), ...sharedHostNames(nodeList));
    return { ...common, ...swarmHealth(reached, nodeList) };
  } catch (error) {
    if (!saysLeaderless(error)) throw error;
    return { ...common, ...swarmHealth(reached, undefined) };
  }
}

/** Counts by the kinds of definitions; what no engine can tell is left out. */
export async function countDefinitions(
  connections: SwarmConnections,
  { signal, log }: RunContext,
): Promise<Inventory> {
  const reached = await connections.reach(signal, log);
  const { definitions, swarm } = await readDefinitions(reached, signal);
  const kinds = {
    Service: 'service',
    Network: 'network',
    Config: 'config',
    Secret: 'secret',
    Node: 'node',
  };
  const counts: Record<string, number> = {};
  const own = { Container: 'container', Network: 'network', Volume: 'volume' };
  const hasOwn = definitions.some(({ kind }) => kind === 'container');
  const always = hasOwn ? own : { Volume: 'volume' };
  for (const [name, kind] of Object.entries({ ...(swarm && kinds), ...always })) {
    counts[name] = definitions.filter((one) => one.kind === kind).length;
  }
  return { counts };
}

function reachWarnings({ unreached }: ReachedEngines): string[] {
  return unreached.map(
    ({ where, node, reason }) =>
      `The engine of ${node ?? where} was not reached, so its volumes are not seen: ${reason}`,
  );
}
