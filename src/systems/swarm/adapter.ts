import * as z from 'zod';
import { isCancellation, messageOf } from '../../core/errors';
import type { ClusterStatus, Inventory } from '../../core/model';
import type {
  AdapterPlaces,
  ConnectedCluster,
  ItemisedAdapter,
  RunContext,
} from '../../core/ports';
import type { Environment, ReachedEngines } from '../shared/docker/cluster/engines';
import { heldServices } from '../shared/docker/cluster/heldServices';
import { readJournals } from '../shared/docker/cluster/journal';
import { saysLeaderless, sharedHostNames, swarmHealth } from '../shared/docker/cluster/nodes';
import {
  interruptedRuns as interruptedHere,
  resumeRuns as resumeHere,
} from '../shared/docker/cluster/resume';
import { nodesSchema, serviceSchema, swarmSchema } from '../shared/docker/cluster/wire';
import { readRecovery, takeRecoveryStep } from '../shared/docker/recovery/recovery';
import { startBackup } from './backup';
import { SwarmConnections } from './connections';
import { interruptedReplacements, resumeReplacements } from './containers/replace';
import { readContents } from './contents';
import { swarm as definition } from './definition';
import { liveText, readDefinitions } from './definitions';
import { leftPauses, leftText, resumeLeft } from './pause/records';
import { planLines } from './planLines';
import { applyChanges } from './restore/application';
import { planChanges } from './restore/plan';

/** Docker Swarm through the Engine API. The environment is the one of Docker's own tool. */
export function createSwarmAdapter(
  cluster: ConnectedCluster,
  env: Environment,
  places: AdapterPlaces,
  pauses?: readonly number[],
): ItemisedAdapter {
  const { state, vault, scratch } = places;
  const swarm = new SwarmConnections(cluster, env, state, pauses, vault, scratch);
  return {
    status: (context) => readStatus(swarm, context),
    inventory: (context) => countDefinitions(swarm, context),
    contents: (context) => readContents(swarm, context),
    liveText: (id, context) => liveText(swarm, id, context),
    planBackup: (request, context) => planLines(swarm, request, context),
    backup: (request, context) => startBackup(swarm, request, context),
    interrupted: async () => [
      ...(await interruptedRuns(swarm)),
      ...(await interruptedReplacements(swarm)),
    ],
    resume: async (context) => [
      ...(await resumeRuns(swarm, context)),
      ...(await resumeReplacements(swarm, context)),
    ],
    planChanges: (request, context) => planChanges(swarm, request, context),
    comparesContent: true,
    applyChanges: (request, context) => applyChanges(swarm, request, context),
    recovery: (context) => readRecovery(swarm, context),
    recover: (step, answers, context) => takeRecoveryStep(swarm, step, answers, context),
    close: () => swarm.close(),
  };
}

/** Milliseconds that the engines may take to say what is paused: all else works without. */
const PATIENCE = 10_000;

/**
 * What runs that were cut off have left: by the journals of this machine, and by the records that backups of any machine
 * write on the engines. An engine that does not answer is passed over.
 */
async function interruptedRuns(connections: SwarmConnections): Promise<string[]> {
  const signal = AbortSignal.timeout(PATIENCE);
  const dead = await deadRuns(connections);
  const [here, left] = await Promise.all([
    interruptedHere(connections),
    connections
      .reach(signal)
      .then((reached) => leftPauses(reached, signal, dead))
      .catch(() => []),
  ]);
  return [...here, ...left.map(leftText)];
}

/** Runs of this machine that were cut off. */
async function deadRuns({ journals }: SwarmConnections): Promise<Set<string>> {
  const left = await readJournals(journals);
  return new Set(left.filter(({ alive }) => !alive).map(({ run }) => run));
}

/** Resumes what they had paused, scales back up what earlier releases had stopped, and removes what they had made. */
async function resumeRuns(connections: SwarmConnections, context: RunContext): Promise<string[]> {
  const { signal, log } = context;
  const said: string[] = [];
  try {
    const reached = await connections.reach(signal, log);
    const left = await leftPauses(reached, signal, await deadRuns(connections));
    said.push(...(await resumeLeft(left, context)));
  } catch (error) {
    if (signal.aborted || isCancellation(error)) throw error;
    log.warn(`It is not known whether a backup left containers paused: ${messageOf(error)}`);
  }
  return [...said, ...(await resumeHere(connections, context))];
}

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
async function countDefinitions(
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
