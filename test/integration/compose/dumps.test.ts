import assert from 'node:assert/strict';
import { dashTar, INSTALL_DASH } from '../../support/dashAsShell';
import { actions } from '../swarm/support/swarmFixture';
import { ComposeMachine } from './support/composeMachine';

const PROJECT = `
x-idle: &idle { image: 'shell:1', command: [sleep, '1000'], network_mode: none }
services:
  plain:
    <<: *idle
    labels: { cluster-backup.dump: echo plain | cat }
  dash:
    <<: *idle
    labels: { cluster-backup.dump: false | echo half, cluster-backup.dump.or: false || echo all }
  db:
    <<: *idle
    environment: { TABLE: orders }
    deploy:
      replicas: 3
      labels:
        - cluster-backup.dump=echo $$TABLE=\${ROWS}
        - cluster-backup.load=cat > /tmp/loaded
  cache: *idle
`;

describe('Dumps of a Compose project', () => {
  let machine: ComposeMachine;

  before(async () => (machine = await ComposeMachine.make()));
  after(() => machine.remove());

  it('are made once for each service, and loaded into a container that runs', async () => {
    const { site, engine } = machine;
    await machine.write({ 'shop/.env': 'ROWS=12\n' });
    await machine.up('shop', PROJECT);
    await machine.compose('shop', ['run', '--detach', 'plain']);
    await engine.docker('stop', 'shop-db-1');
    await engine.docker('cp', await dashTar(machine.path()), 'shop-dash-1:/');
    await engine.docker('exec', 'shop-dash-1', 'sh', '-c', INSTALL_DASH);
    const cluster = machine.cluster({ fields: { dumps: [{ service: 'cache', command: 'id' }] } });
    const backup = await site.backUp(cluster);
    const { manifest } = (await site.open(backup)).backup ?? assert.fail();
    assert.deepEqual(
      manifest.gaps?.map(({ ids }) => ids),
      [['dump/shop-dash-1/dump']],
    );
    assert.equal(manifest.incomplete, undefined);

    const only = ['shop-cache-1', 'shop-db-2', 'shop-plain-1', 'shop-dash-1'].map((name) => ({
      kind: 'dump',
      name: `${name}/dump`,
    }));
    const choices = { only, answers: { dumpTo: machine.path('dumps') } };
    await site.restore(backup, cluster, { choices });
    assert.equal(
      await machine.sh('cat dumps/*'),
      'uid=0(root) gid=0(root) groups=0(root)\nhalf\norders=12\nplain\n',
    );

    await engine.docker('rm', '--force', 'shop-db-2');
    const given = { choices: { only: only.slice(1, 2) }, safetyBackup: true };
    const plan = await site.plan(backup, cluster, given);
    assert.deepEqual(actions(plan), ['dump/shop-db-2/dump update']);
    await site.runPlan(backup, cluster, plan);
    assert.equal(await engine.docker('exec', 'shop-db-3', 'cat', '/tmp/loaded'), 'orders=12\n');
  });
});
