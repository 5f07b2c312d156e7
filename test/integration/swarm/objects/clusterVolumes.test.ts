import assert from 'node:assert/strict';
import { type RunningSwarm, startSwarm } from '../../../programs/docker/swarm';
import { engineRequest } from '../../../support/swarm/engineApi';
import { changeOf, type EngineHosts, SwarmFixture } from '../support/swarmFixture';

// Engines support both since 23.0. Swarm plugins are experimental.
describe('Docker Swarm: cluster volumes and plugin services @repeatable', function () {
  this.timeout(300_000);
  let swarm: RunningSwarm;
  let site: SwarmFixture;
  let place: EngineHosts;

  before(async () => {
    site = await SwarmFixture.make();
    swarm = await startSwarm(2, { engine: { release: 'newest', args: ['--experimental'] } });
    const [first, ...others] = swarm.engines;
    assert.ok(first);
    place = { host: first.host, engines: others.map(({ host }) => ({ host })) };
  });
  after(async () => {
    await swarm.stop();
    await site.remove();
  });

  it('are backed up once, and are restored', async () => {
    const socket = swarm.engines[0]?.socket ?? '';
    await engineRequest(socket, 'POST', '/volumes/create', {
      Name: 'disk',
      Driver: 'csi',
      ClusterVolumeSpec: {
        Group: 'disks',
        AccessMode: { Scope: 'single', Sharing: 'none', MountVolume: {} },
        CapacityRange: { RequiredBytes: 1e9 },
      },
    });
    await engineRequest(socket, 'POST', '/services/create', {
      Name: 'plugin',
      TaskTemplate: {
        Runtime: 'plugin',
        PluginSpec: { Name: 'test/plugin:1', Remote: 'test/plugin:1', Disabled: true },
        Placement: { Constraints: ['node.labels.nowhere==1'] },
      },
      Mode: { Global: {} },
    });
    const backup = await site.backUp(place);
    const plan = await site.plan(backup, place);
    const ids = (plan.changes ?? []).map(({ id }) => id);
    const disks = ids.filter((id) => id.endsWith('/disk'));
    assert.equal(disks.length, 1, ids.join());
    assert.ok(ids.includes('service/plugin'), ids.join());
    assert.ok(plan.changes?.every(({ action }) => action === 'leave'));

    await engineRequest(socket, 'DELETE', '/volumes/disk?force=1');
    await engineRequest(socket, 'DELETE', '/services/plugin');
    const choices = { accept: ['nodeLabelGone'] };
    const results = await site.restore(backup, place, { choices });
    assert.deepEqual(
      results.filter(({ result }) => result === 'done').map(({ id }) => id),
      [...disks, 'service/plugin'],
    );
    const again = await site.plan(backup, place);
    assert.equal(changeOf(again, 'service/plugin').action, 'leave');
  });
});
