import { type RunningEngine, startEngine } from '../../../programs/docker/engine';
import { afterLastFile } from '../../../programs/sharing';
import { wipeEngine } from './swarmFixture';

const engines = new Map<string, RunningEngine>();

afterLastFile(() => Promise.all([...engines.values()].map((engine) => engine.stop())));

/**
 * Returns an empty swarm of one node with the image `shell:1`. The test files of a process share it, and call
 * `wipeEngine` when they end. A file that stops the engine or changes the swarm's settings must start its own.
 */
export async function sharedSwarm(hostname: string): Promise<RunningEngine> {
  const running = engines.get(hostname);
  if (running !== undefined) {
    // The previous file may have failed before its cleanup.
    await wipeEngine(running);
    return running;
  }
  const engine = await startEngine({ hostname });
  engines.set(hostname, engine);
  await engine.importBusybox('shell:1');
  await engine.docker('swarm', 'init', '--advertise-addr', engine.address);
  return engine;
}
