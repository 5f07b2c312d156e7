import assert from 'node:assert/strict';
import type { DockerEngine } from '../../../../../src/systems/docker/engine/engine';
import type { ReachedEngines } from '../../../../../src/systems/docker/cluster/engines';
import type { ClusterDefinitions } from '../../../../../src/systems/docker/inventory/readDefinitions';
import { leftOutUnreachable } from '../../../../../src/systems/docker/backup/leftOut';
import type { BackupSelection } from '../../../../../src/systems/docker/inventory/scope';

const Mounts = [{ Type: 'volume', Source: 'data-{{.Task.Slot}}', Target: '/data' }];
const service = {
  id: 'service/web',
  kind: 'service',
  name: 'web',
  value: {
    ID: 's1',
    Version: { Index: 1 },
    Spec: { Name: 'web', TaskTemplate: { ContainerSpec: { Mounts } } },
  },
};

describe('Docker Swarm: a node whose engine was not reached', () => {
  it('makes the backup incomplete if the engine is configured, and adds a note if it is not', async () => {
    const tasks = ['n2', 'n3'].map((NodeID) => ({ ID: NodeID, ServiceID: 's1', Slot: 1, NodeID }));
    const engine = {
      json: (_: string, __: unknown, schema: { parse(value: unknown): unknown }) =>
        Promise.resolve(schema.parse(tasks)),
    } as unknown as DockerEngine;
    const manager = { engine, nodeId: 'n1' };
    const reached = {
      manager,
      all: [manager],
      unreached: [
        { where: 'tcp://node2:2376', node: 'node2', reason: 'It was refused.' },
        { where: 'node4', node: 'node4', reason: 'It is drained.', runsNoTasks: true },
      ],
    } as unknown as ReachedEngines;
    const nodes = new Map([1, 2, 3, 4].map((at) => [`n${at}`, `node${at}`]));
    const definitions = [service];
    const { left, incomplete } = await leftOutUnreachable(
      reached,
      { definitions, nodes } as unknown as ClusterDefinitions,
      { definitions } as unknown as BackupSelection,
      {},
      new AbortController().signal,
    );
    assert.deepEqual(
      left.map(({ kind, name, node, reason }) => [kind, name, node, reason]),
      [
        ['volume', 'data-1', 'node2', 'notKept'],
        ['volume', 'data-1', 'node3', 'notReached'],
        ['node', 'node2', undefined, 'notKept'],
        ['node', 'node3', undefined, 'notReached'],
        ['node', 'node4', undefined, 'notReached'],
      ],
    );
    assert.deepEqual(incomplete, ['volume/node2/data-1', 'node/node2']);
    assert.match(left[0]?.message ?? '', /It was refused\./);
  });
});
