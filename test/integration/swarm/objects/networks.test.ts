import assert from 'node:assert/strict';
import { type RunningSwarm, startSwarm } from '../../../programs/docker/swarm';
import type { RunningEngine } from '../../../programs/docker/engine';
import { waitFor } from '../../../programs/wait';
import { engineRequest } from '../../../support/swarm/engineApi';
import { changeOf, type EngineHosts, SwarmFixture } from '../support/swarmFixture';
import { createService, untilRunning } from '../support/adapterFixture';

describe('Docker Swarm: networks that the swarm does not list @repeatable', function () {
  this.timeout(300_000);
  let swarm: RunningSwarm;
  let site: SwarmFixture;
  let place: EngineHosts;
  let first: RunningEngine;

  before(async () => {
    site = await SwarmFixture.make();
    swarm = await startSwarm(2, { workers: 1 });
    const [one, ...others] = swarm.engines;
    assert.ok(one);
    first = one;
    place = { host: first.host, engines: others.map(({ host }) => ({ host })) };
    for (const engine of swarm.engines) await engine.importBusybox('shell:1');
  });
  after(async () => {
    await swarm.stop();
    await site.remove();
  });

  const gone = (engine: RunningEngine, name: string) =>
    waitFor(
      `${name} to be gone`,
      async () => {
        // Uses the API, because Docker's own tool asks for confirmation before it removes an ingress network.
        await engineRequest(engine.socket, 'DELETE', `/networks/${name}`).catch(() => undefined);
        const names = await engine.docker('network', 'ls', '--format', '{{.Name}}');
        return !names.split('\n').includes(name) || undefined;
      },
      { timeoutMs: 60_000 },
    );
  const subnetOf = (engine: RunningEngine, name: string) =>
    engine.docker('network', 'inspect', '-f', '{{(index .IPAM.Config 0).Subnet}}', name);

  it('are restored on each node with that node’s settings, and the service starts', async () => {
    for (const [index, engine] of swarm.engines.entries()) {
      const subnet = ['--subnet', `172.29.${index}.0/24`];
      await engine.docker('network', 'create', '--config-only', ...subnet, 'lan-settings');
    }
    const from = ['--scope', 'swarm', '--config-from', 'lan-settings'];
    await first.docker('network', 'create', '-d', 'bridge', ...from, 'lan');
    await createService(first, 'app', ['--mode', 'global', '--network', 'lan']);
    const only = [{ kind: 'service', name: 'app' }];
    const backup = await site.backUp(place, { only });
    await first.docker('service', 'rm', 'app');
    for (const engine of swarm.engines) {
      const isBusy = async () =>
        (await engine.docker('ps', '-aq', '--filter', 'name=app')) === '' || undefined;
      await waitFor('the tasks to be gone', isBusy, { timeoutMs: 60_000 });
    }
    await gone(first, 'lan');
    for (const engine of swarm.engines) {
      await gone(engine, 'lan');
      await gone(engine, 'lan-settings');
    }

    const partly = await site.plan(backup, place, {
      choices: { only: [{ kind: 'network', name: 'lan' }] },
    });
    const { action, reason } = changeOf(partly, 'network/lan');
    assert.equal(action, 'cannot');
    assert.match(reason ?? '', /lan-settings/);

    const results = await site.restore(backup, place);
    assert.deepEqual(
      results.filter(({ result }) => result !== 'done' && result !== 'left'),
      [],
    );
    await untilRunning(first, 'app', 2);
    for (const [index, engine] of swarm.engines.entries()) {
      assert.equal((await subnetOf(engine, 'lan-settings')).trim(), `172.29.${index}.0/24`);
    }
    const again = await site.plan(backup, place);
    assert.equal(changeOf(again, 'network/lan-settings').action, 'leave');
    await first.docker('service', 'rm', 'app');
  });

  it('include a custom ingress network, which is restored if replacing is selected', async () => {
    const ingress = async (name: string, subnet: string) => {
      await gone(first, 'ingress');
      const create = ['network', 'create', '-d', 'overlay', '--ingress', '--subnet', subnet, name];
      await waitFor(`the ingress ${name}`, () => first.docker(...create), { timeoutMs: 60_000 });
    };
    const usual = await site.backUp(place, { parts: ['definitions'] });
    assert.ok(!(await site.plan(usual, place)).changes?.some(({ id }) => /ingress/.test(id)));
    await ingress('door', '10.77.0.0/16');
    const backup = await site.backUp(place, { parts: ['definitions'] });
    assert.equal(changeOf(await site.plan(backup, place), 'network/door').action, 'leave');
    await gone(first, 'door');
    await ingress('ingress', '10.0.0.0/24');

    const only = [{ kind: 'network', name: 'door' }];
    const kept = changeOf(await site.plan(backup, place, { choices: { only } }), 'network/door');
    assert.equal(kept.action, 'conflict');
    const choices = { only, conflict: 'replace' as const };
    const [result] = await site.restore(backup, place, { choices });
    assert.equal(result?.result, 'done', result?.message);
    assert.equal((await subnetOf(first, 'door')).trim(), '10.77.0.0/16');
  });
});
