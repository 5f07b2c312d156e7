import assert from 'node:assert/strict';
import type { ReachedEngines } from '../../../../../../src/systems/docker/cluster/engines';
import { holdServices } from '../../../../../../src/systems/docker/swarm/restore/holdServices';
import { SILENT_RUN } from '../../../../../support/databases/serverBackup';

const context = {
  ...SILENT_RUN,
  log: { ...SILENT_RUN.log, info: () => undefined },
  clock: { now: () => new Date(0) },
};

/** Stops a service on a mock of an engine, whose only task stays in one state. */
function hold(taskState: string, nodeState = 'ready'): Promise<void> {
  const responses: Record<string, unknown> = {
    '/services/web': { ID: 'web', Version: { Index: 1 }, Spec: { Name: 'web' } },
    '/tasks': [{ NodeID: 'node1', DesiredState: 'remove', Status: { State: taskState } }],
    '/nodes': [{ ID: 'node1', Status: { State: nodeState } }],
    '/containers/json': [],
  };
  const manager = { engine: { json: (path: string) => Promise.resolve(responses[path]) } };
  const reached = { all: [manager], manager } as unknown as ReachedEngines;
  return holdServices(reached, [{ service: 'web', name: 'web' }], 0, context);
}

describe('Stopping a service for a restore', () => {
  it('waits for a task that its node may still start', async () => {
    for (const state of ['assigned', 'accepted', 'preparing', 'ready', 'starting', 'running'])
      await assert.rejects(hold(state), { code: 'swarm.notDrained' }, state);
  });

  it('does not wait for a task that has ended, has no node, or whose node is down', async () => {
    await assert.doesNotReject(hold('shutdown'));
    await assert.doesNotReject(hold('pending'));
    await assert.doesNotReject(hold('preparing', 'down'));
  });
});
