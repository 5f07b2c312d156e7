import assert from 'node:assert/strict';
import type { ReachedEngines } from '../../../../../src/systems/docker/cluster/engines';
import type { DockerEngine } from '../../../../../src/systems/docker/engine/engine';
import { listRunningTasks } from '../../../../../src/systems/docker/inventory/runningTasks';

const task = (node: string, state = 'running') => ({
  ServiceID: 'db',
  NodeID: node,
  Status: { State: state, ContainerStatus: { ContainerID: `on-${node}` } },
  Spec: { ContainerSpec: { Secrets: [{ SecretID: 's1', File: { Name: 'db.txt' } }] } },
});

function reachedWith(version: string): Pick<ReachedEngines, 'manager' | 'all'> {
  const engine = {
    where: 'mock',
    json: () => Promise.resolve([task('one'), task('two'), task('one', 'starting')]),
  } as unknown as DockerEngine;
  const info = { Name: 'one', ServerVersion: version } as ReachedEngines['main']['info'];
  const manager = {
    engine,
    info,
    node: 'one',
    nodeId: 'one',
    state: 'active' as const,
    manager: true,
    clusterId: 'c',
  };
  return { manager, all: [manager] };
}

describe('The running tasks of a swarm', () => {
  const { signal } = new AbortController();

  it('are reached through the engine of their node, and have their secrets as files', async () => {
    const tasks = await listRunningTasks(reachedWith('28.5.2'), signal);
    assert.deepEqual(
      tasks.map(({ container, engine }) => [container, engine !== undefined]),
      [
        ['on-one', true],
        ['on-two', false],
      ],
    );
    assert.deepEqual(tasks[0]?.secrets, [{ id: 's1', path: '/run/secrets/db.txt' }]);
  });

  it('are all reached through a controller of UCP or MKE', async () => {
    const tasks = await listRunningTasks(reachedWith('ucp/3.2.5'), signal);
    assert.ok(tasks.every(({ engine }) => engine !== undefined));
  });
});
