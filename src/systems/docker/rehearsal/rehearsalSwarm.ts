import { nodesSchema } from '../engine/apiSchemas';
import { callEngine } from '../engine/callEngine';
import type { DockerEngine } from '../engine/engine';
import { swarmErrors } from '../errors';

const HOST = '127.0.0.1';
const TIMEOUT_MS = 60_000;

/**
 * Creates a swarm that no node can join, and whose only node is drained. So it accepts services and jobs, but never
 * runs a task, mounts a folder or publishes a port.
 *
 * @throws `swarm.notForDrills`, leaving no swarm; `docker.*`
 */
export async function createRehearsalSwarm(
  engine: DockerEngine,
  Labels: Record<string, string> = {},
): Promise<void> {
  // Not cancellable, because it would then be unknown whether the swarm was created.
  const request = {
    purpose: 'make a swarm for a rehearsal',
    signal: AbortSignal.timeout(TIMEOUT_MS),
  };
  const settings = {
    ListenAddr: `${HOST}:2377`,
    AdvertiseAddr: HOST,
    Availability: 'drain',
    Spec: { Labels },
  };
  await callEngine(engine, (docker) => docker.swarmInit(settings), request);
  try {
    const nodes = await callEngine(engine, (docker) => docker.listNodes(), request, nodesSchema);
    if (nodes.every(({ Spec }) => Spec.Availability === 'drain')) return;
    throw swarmErrors.notForDrills({
      message: `No rehearsal was started on the Docker engine at ${engine.where}: it is too old to have a node without tasks.`,
    });
  } catch (error) {
    await callEngine(engine, (docker) => docker.swarmLeave({ force: true }), request);
    throw error;
  }
}
