import assert from 'node:assert/strict';
import { docker as definition } from '../../../src/systems/docker/definition';
import { NAMES } from '../../support/results/trialSite';
import { changeAfterPlanTrial } from '../../support/results/trials';
import { actions } from '../swarm/support/swarmFixture';
import { ComposeMachine } from './support/composeMachine';

describe('Containers in any spelling that Docker accepts', () => {
  let machine: ComposeMachine;
  const docker = async (line: string) => (await machine.engine.docker(...line.split(' '))).trim();
  const start = (name: string, options: string, image = 'shell:1') =>
    docker(`run -d --name ${name} ${options} ${image} sleep 100000`);
  const inspect = (name: string, field: string) => docker(`inspect -f {{${field}}} ${name}`);

  before(async () => {
    machine = await ComposeMachine.make();
  });
  after(() => machine.remove());

  it('come back on an empty engine, and are then equal to the backup', async () => {
    await docker('create --name base shell:1');
    await machine.engine.docker('commit', '--change', 'EXPOSE 80', 'base', 'exposing:1');
    await docker('rm base');
    const back = await docker('network create back');
    await docker('network create gone');
    const store = await start('store', `--network ${back.slice(0, 12)} -v data:/data/ -v /tmp//x/`);
    const short = store.slice(0, 8);
    await Promise.all([
      start('sidecar', `--network container:${short} --pid container:store`, 'exposing:1'),
      start('reader', `--network none --volumes-from ${short}:ro --mount target=/cache/`),
      start('named', '--network host --hostname dns'),
      start('plain', '--network host'),
      start('moved', '--network gone'),
    ]);
    await docker('network connect back moved');
    await docker('network disconnect gone moved');
    await docker('network rm gone');
    await machine.engine.docker('exec', 'store', 'sh', '-c', 'echo a > /data/f; echo b > /tmp/x/f');
    const cluster = machine.cluster();
    const backup = await machine.site.backUp(cluster);

    await machine.lose();
    const results = await machine.site.restore(backup, cluster);

    assert.deepEqual(
      results.filter(({ result }) => result !== 'done'),
      [],
    );
    assert.equal((await machine.containers()).filter((one) => one.endsWith('running')).length, 6);
    assert.equal(await docker('exec reader cat /data/f /tmp/x/f'), 'a\nb');
    assert.equal(await inspect('named', '.Config.Hostname'), 'dns');
    assert.equal(await inspect('moved', '.HostConfig.NetworkMode'), 'back');
    const again = actions(await machine.site.plan(backup, cluster));
    assert.deepEqual(
      again.filter((line) => !line.endsWith(' leave')),
      [],
    );
  });

  describe('with files that are written into their volumes', () => {
    before(async () => {
      await machine.lose();
      // The volumes of one running project would be replaced together, so the plan would show them all.
      for (const name of NAMES) {
        const app = {
          image: 'shell:1',
          container_name: name,
          command: 'sleep 100000',
          stop_signal: 'SIGKILL',
          network_mode: 'none',
          volumes: ['data:/data'],
        };
        await machine.up(name, JSON.stringify({ services: { app }, volumes: { data: { name } } }));
      }
    });

    changeAfterPlanTrial({
      definition,
      address: () => machine.engine.host,
      fields: (host) => ({ host }),
      pathOf: (name) => `volume/node1/${name}`,
      write: (name, value) => docker(`exec ${name} touch /data/${value}`),
      read: (name) => docker(`exec ${name} ls /data`),
    });
  });
});
