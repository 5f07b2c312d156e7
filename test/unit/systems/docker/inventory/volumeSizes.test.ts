import assert from 'node:assert/strict';
import type { ReachedEngines } from '../../../../../src/systems/docker/cluster/engines';
import { readVolumeSizes } from '../../../../../src/systems/docker/inventory/volumes';
import type { DockerEngine, EngineRequest } from '../../../../../src/systems/docker/engine/engine';

const VOLUMES = [
  { Name: 'data', Driver: 'local', UsageData: { Size: 42, RefCount: 2 } },
  { Name: 'remote', Driver: 'local', UsageData: { Size: -1, RefCount: 0 } },
];

describe('Docker Swarm: the sizes of volumes', () => {
  // Up to API 1.51, from 1.53 on, and in between, where an engine gives both.
  for (const [api, answer] of Object.entries({
    '1.41': { Volumes: VOLUMES },
    '1.52': { Volumes: null, VolumeUsage: { TotalSize: 42, Items: VOLUMES } },
    '1.53': { VolumeUsage: { TotalSize: 42, Items: VOLUMES } },
  })) {
    it(`are read as API ${api} gives them`, async () => {
      const asked: EngineRequest[] = [];
      const engine = {
        json: (_: string, request: EngineRequest, schema: { parse(value: unknown): unknown }) => {
          asked.push(request);
          return Promise.resolve(schema.parse(answer));
        },
      } as unknown as DockerEngine;
      const reached = { all: [{ engine, node: 'node1' }] } as unknown as ReachedEngines;
      const sizes = await readVolumeSizes(reached, new Map(), 1, new AbortController().signal);
      assert.deepEqual([...sizes], [['volume/node1/data', { bytes: 42, users: 2 }]]);
      assert.deepEqual(asked[0]?.query, { type: 'volume', verbose: true });
    });
  }
});
