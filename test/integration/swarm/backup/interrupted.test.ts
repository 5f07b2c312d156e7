import assert from 'node:assert/strict';
import type { ItemisedAdapter } from '../../../../src/core/ports';
import type { RunningEngine } from '../../../programs/docker/engine';
import { type RunningSwarm, startSwarm } from '../../../programs/docker/swarm';
import { waitFor } from '../../../programs/wait';
import { swarmConnectionSchema } from '../../../../src/systems/docker/config/schema';
import { DockerConnections } from '../../../../src/systems/docker/cluster/connections';
import { leaveScaledToZero } from '../../../support/swarm/heldService';
import {
  context,
  createService,
  expectError,
  specOf,
  AdapterFixture,
  leftoverIds,
  untilRunning,
} from '../support/adapterFixture';

describe('Docker Swarm: services that an earlier release left scaled to zero', function () {
  this.timeout(300_000);
  let swarm: RunningSwarm;
  let main: RunningEngine;
  let station: AdapterFixture;
  const names = ['web', 'everywhere'];
  let original: Record<string, unknown>[];

  before(async () => {
    station = await AdapterFixture.make();
    swarm = await startSwarm(1);
    const [first] = swarm.engines;
    assert.ok(first);
    main = first;
    await main.importBusybox('shell:1');
    await createService(main, 'web', ['--replicas', '2']);
    await createService(main, 'everywhere', ['--mode', 'global']);
    original = await specs();
    const connection = swarmConnectionSchema.parse({ host: main.host });
    const cluster = { name: 'prod', system: 'swarm', connection, secrets: {} };
    await leaveScaledToZero(new DockerConnections(cluster, {}, station.state), names);
    assert.notDeepEqual(await specs(), original);
  });
  after(async () => {
    await station.remove();
    await swarm.stop();
  });
  afterEach(() => station.close());

  const specs = () => Promise.all(names.map((name) => specOf(main, name)));
  const adapter = (): ItemisedAdapter => station.adapter({ host: main.host });
  const stillHeld = async (): Promise<void> => {
    const left = (await adapter().interrupted?.())?.join() ?? '';
    assert.match(left, /left web and everywhere scaled to zero/);
  };

  it('are remembered while the engine is down, and named by any machine', async () => {
    await stillHeld();
    const { warnings } = await adapter().status(context());
    assert.match(warnings.join(), /web has been scaled to zero/);
    await main.stopDaemon();
    const resumed = adapter().resume?.(context()) ?? Promise.resolve();
    await expectError(resumed, 'docker.unreachable');
    await expectError(adapter().backup({ mode: 'live' }, context()), 'docker.unreachable');
    await stillHeld();
    await main.startDaemon();
  });

  it('are scaled back up once the engine is back, and a rollback changes nothing', async () => {
    await waitFor('a leader', async () => (await adapter().status(context())).leader, {
      timeoutMs: 180_000,
      everyMs: 100,
    });
    assert.match(
      (await adapter().resume?.(context()))?.join() ?? '',
      /web was started again with 2/,
    );
    assert.deepEqual(await specs(), original);
    assert.deepEqual(await adapter().interrupted?.(), []);
    assert.equal(await leftoverIds(main), '');
    await main.docker('service', 'rollback', '--detach', 'web');
    assert.deepEqual(await specs(), original);
    await untilRunning(main, 'web', 2);
  });
});
