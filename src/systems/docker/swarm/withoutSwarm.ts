import type { RunContext, Recovery } from '../../../core/ports';
import { containersSchema } from '../engine/apiSchemas';
import { callEngine } from '../engine/callEngine';
import type { NodeEngine } from '../cluster/engines';
import { swarmErrors } from '../errors';
import { isHelperContainer } from '../helperContainers/helperContainers';
import { planRecovery } from './recovery/steps';
import { surveyEngines } from './recovery/survey';
import type { DockerConnections } from '../cluster/connections';
import { isStandaloneContainer } from '../inventory/readContainers';
import { DOCKER_TYPE } from '../typeNames';

export function isDockerType({ cluster }: DockerConnections): boolean {
  return cluster.system === DOCKER_TYPE;
}

/**
 * Whether the engine is in no swarm, and is meant to be. For a cluster of the type swarm, an engine that is empty, has
 * tasks or is one of several may have lost its swarm.
 */
export async function runsWithoutSwarm(
  connections: DockerConnections,
  { state, engine }: NodeEngine,
  signal: AbortSignal,
): Promise<boolean> {
  if (state !== 'inactive') return false;
  if (isDockerType(connections)) return true;
  const { engines = [], swarmFolder } = connections.connection;
  if (engines.length > 0 || swarmFolder !== undefined) return false;
  const request = { purpose: 'list its containers', signal };
  const listed = await callEngine(
    engine,
    (docker) => docker.listContainers({ all: true }),
    request,
    containersSchema,
  );
  const containers = listed.filter(({ Labels }) => !isHelperContainer(Labels));
  return containers.length > 0 && containers.every(({ Labels }) => isStandaloneContainer(Labels));
}

const CHANGE_TYPE = 'Change "system" to "swarm" in the configuration';

/** Warns if a cluster of the type Docker leads to an engine that is in a swarm. */
export function wrongTypeWarnings(connections: DockerConnections, main: NodeEngine): string[] {
  if (main.state === 'inactive' || !isDockerType(connections)) return [];
  return [
    `${main.node} is in a swarm, and the type Docker can't reach the swarm's other nodes. ${CHANGE_TYPE}.`,
  ];
}

/**
 * Returns the notes of a backup whose engine does not fit the cluster's type. A manager is backed up with its services
 * under either type, but no other node can list them.
 *
 * @throws `swarm.noManager`
 */
export async function checkClusterType(
  connections: DockerConnections,
  main: NodeEngine,
  signal: AbortSignal,
): Promise<string[]> {
  if (await runsWithoutSwarm(connections, main, signal)) return [];
  if (main.state === 'inactive') {
    return [
      `The engine on ${main.node} is in no swarm: this backup contains its containers, networks and volumes.`,
    ];
  }
  if (main.manager || !isDockerType(connections)) return wrongTypeWarnings(connections, main);
  throw swarmErrors.noManager({
    message: `${main.node} is in a swarm, and can't list the swarm's services.`,
    next: `${CHANGE_TYPE}, set "host" to a manager, and list this engine under "engines".`,
  });
}

/** As `readRecovery`, except for a machine that runs without a swarm. */
export async function readRecoveryIfSwarm(
  connections: DockerConnections,
  context: RunContext,
): Promise<Recovery> {
  const { signal } = context;
  const { survey } = await surveyEngines(connections, context);
  const isStandalone =
    survey.engines.every(({ state }) => state === 'inactive') &&
    (await runsWithoutSwarm(connections, await connections.main(signal), signal));
  if (!isStandalone) return planRecovery(survey);
  const summary =
    'There is nothing to recover: this is a single machine, and it responds. To get data back, restore a backup.';
  return { state: 'healthy', summary, steps: [] };
}
