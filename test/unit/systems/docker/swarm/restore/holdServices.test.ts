import assert from 'node:assert/strict';
import type { ReachedEngines } from '../../../../../../src/systems/docker/cluster/engines';
import { holdServices } from '../../../../../../src/systems/docker/swarm/restore/holdServices';
import { SILENT_RUN } from '../../../../../support/databases/serverBackup';

const context = {
  ...SILENT_RUN,
  log: { ...SILENT_RUN.log, info: () => undefined },
  clock: { now: () => new Date(0) },
};

const STOPPED = { Name: 'web', Mode: { Replicated: { Replicas: 0 } } };

/** Stops a service on a mock of an engine. Its only task stays in one state, until a stopped spec is written again. */
async function hold(taskState: string, { nodeState = 'ready', desired = 'remove' } = {}) {
  const service = { ID: 'web', Version: { Index: 1 }, Spec: { Name: 'web' } };
  const responses: Record<string, unknown> = {
    '/services/web': service,
    '/tasks': [{ NodeID: 'node1', DesiredState: desired, Status: { State: taskState } }],
    '/nodes': [{ ID: 'node1', Status: { State: nodeState } }],
    '/containers/json': [],
  };
  function json(path: string) {
    if (path === '/services/web/update') {
      if (service.Spec === STOPPED) responses['/tasks'] = [];
      service.Spec = STOPPED;
    }
    return Promise.resolve(responses[path]);
  }
  const manager = { engine: { json } };
  const reached = { all: [manager], manager } as unknown as ReachedEngines;
  await holdServices(reached, [{ service: 'web', name: 'web' }], 0, context);
}

describe('Stopping a service for a restore', () => {
  it('waits for a task that its node may still start', async () => {
    for (const state of ['assigned', 'accepted', 'preparing', 'ready', 'starting', 'running'])
      await assert.rejects(hold(state), { code: 'swarm.notDrained' }, state);
  });

  it('does not wait for a task that has ended, has no node, or whose node is down', async () => {
    await assert.doesNotReject(hold('shutdown'));
    await assert.doesNotReject(hold('pending'));
    await assert.doesNotReject(hold('preparing', { nodeState: 'down' }));
  });

  it('writes the spec again if Swarm still wants a task to run', async () => {
    for (const desired of ['ready', 'running'])
      await assert.doesNotReject(hold(desired, { desired }));
  });
});
