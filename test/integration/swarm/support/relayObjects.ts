import type { RunningSwarm } from '../../../programs/docker/swarm';

/** Lists the services, secrets, networks and containers of relays, on all nodes that run. */
export async function relayObjects({ engines, managers }: RunningSwarm): Promise<string[]> {
  const lists = await Promise.all([
    ...managers.flatMap((manager) =>
      ['service', 'secret', 'network'].map((kind) =>
        manager.docker(kind, 'ls', '--format', `${kind} {{.Name}}`),
      ),
    ),
    ...engines
      .filter((engine) => engine.pid() !== undefined)
      .map((engine) => engine.docker('ps', '--format', 'container {{.Names}}')),
  ]);
  return lists.flatMap((list) => list.split('\n')).filter((line) => line.includes('-relay-'));
}
