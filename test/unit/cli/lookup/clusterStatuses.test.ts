import assert from 'node:assert/strict';
import type { ClusterStatus } from '../../../../src/core/model/model';
import { cluster, run } from '../mocks';

const CLUSTERS = 500;
const status: ClusterStatus = { health: 'healthy', servers: [], warnings: [] };
const clusters = Array.from({ length: CLUSTERS }, (_, i) => cluster({ name: `c${i}` }));

describe('Querying many clusters', () => {
  it('does not wait for an unresponsive cluster before it queries the next', async () => {
    let asked = 0;
    let answer = (_: ClusterStatus): void => undefined;
    const answered = new Promise<ClusterStatus>((resolve) => (answer = resolve));
    const world = {
      config: { clusters },
      operations: {
        status: () => {
          asked += 1;
          // No cluster responds until the last one is asked.
          if (asked === CLUSTERS) answer(status);
          return answered;
        },
      },
      stderrIsTerminal: true,
    };
    const { code, out, err } = await run(['status', '--timeout', '10', '--json'], world);
    assert.equal(code, 4, err);
    assert.equal(out.match(/"health": "healthy"/g)?.length, CLUSTERS);
  }).timeout(60_000);

  it('queries a limited number at a time, and shows the progress', async () => {
    let open = 0;
    let most = 0;
    const world = {
      config: { clusters },
      operations: {
        status: async () => {
          most = Math.max(most, ++open);
          await new Promise((resolve) => setImmediate(resolve));
          open -= 1;
          return status;
        },
      },
      stderrIsTerminal: true,
    };
    const { err } = await run(['status'], world);
    assert.ok(most <= 32, `${most} at the same time`);
    assert.match(err, / of 500/);
  });
});
