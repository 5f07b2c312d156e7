import assert from 'node:assert/strict';
import { tmpdir } from 'node:os';
import { planBackup } from '../../../../../src/systems/docker/backup/backupPlan';
import { waitFor } from '../../../../programs/wait';
import { startMockEngine } from '../../../../mocks/dockerEngine';
import { DockerConnections } from '../../../../../src/systems/docker/cluster/connections';

describe('Docker Swarm: the plan of a consistent backup', () => {
  /** Returns the requests that an engine gets for a swarm with that many services, in any order. */
  async function requestsFor(services: number): Promise<string[]> {
    const engine = await startMockEngine(services);
    const cluster = {
      name: 'prod',
      system: 'swarm',
      connection: { host: engine.host },
      secrets: {},
    };
    const connections = new DockerConnections(cluster, {}, tmpdir());
    const nothing = () => undefined;
    try {
      const plan = await planBackup(
        connections,
        { mode: 'consistent' },
        {
          signal: new AbortController().signal,
          progress: nothing,
          log: { debug: nothing, info: nothing, warn: nothing, error: nothing },
          clock: { now: () => new Date() },
        },
      );
      assert.equal(plan.groups.length, services);
      assert.deepEqual(plan.incomplete, []);
      assert.equal(plan.size(), undefined, 'nothing waits for the sizes');
      engine.releaseSizes();
      const size = await waitFor('the sizes', () => plan.size(), { timeoutMs: 30_000 });
      assert.equal(size, 10 * services);
      return engine.requestedPaths.sort();
    } finally {
      await connections.close();
      await engine.close();
    }
  }

  it('sends as many requests for 300 services as for three', async () => {
    assert.deepEqual(await requestsFor(300), await requestsFor(3));
  });
});
