import assert from 'node:assert/strict';
import type { SourceRef } from '../../../../src/runtime/storage/sourceRef';
import { type RunningEngine, startEngine } from '../../../programs/docker/engine';
import { type RunningSwarm, startSwarm } from '../../../programs/docker/swarm';
import { waitFor } from '../../../programs/wait';
import { engineRequest } from '../../../support/swarm/engineApi';
import { changeOf, type EngineHosts, SwarmFixture } from '../support/swarmFixture';
import { createService, inVolume, expectError, leftoverIds } from '../support/adapterFixture';

describe('Docker Swarm: a restore of several nodes @repeatable', function () {
  this.timeout(300_000);
  let swarm: RunningSwarm;
  let site: SwarmFixture;
  let backup: SourceRef;
  let manager: RunningEngine;
  let worker: RunningEngine;
  let both: EngineHosts;
  const only = [{ kind: 'volume', name: 'cache' }];
  const idOn = ({ hostname }: RunningEngine) => `volume/${hostname}/cache`;
  const told = (engine: RunningEngine, volume = 'cache') => inVolume(engine, volume, 'cat who');

  before(async () => {
    site = await SwarmFixture.make();
    swarm = await startSwarm(2, { workers: 1 });
    const [first, second] = swarm.engines;
    assert.ok(first && second);
    [manager, worker] = [first, second];
    both = { host: manager.host, engines: [{ host: worker.host, node: worker.hostname }] };
    for (const engine of swarm.engines) {
      await engine.importBusybox('shell:1');
      await inVolume(engine, 'cache', `echo ${engine.hostname} > who`);
    }
    const mount = ['--mount', 'type=volume,source=cache,target=/v'];
    await createService(manager, 'cache', ['--mode', 'global', ...mount]);
    backup = await site.backUp(both);
    await manager.docker('service', 'rm', 'cache');
  });
  after(async () => {
    await swarm.stop();
    await site.remove();
  });

  /** A volume can be removed only after the removed service's containers, and one of them may start late. */
  const remove = async (volume = 'cache') => {
    const list = async (engine: RunningEngine, ...args: string[]) =>
      (await engine.docker(...args)).split('\n').filter((line) => line !== '');
    await waitFor(
      'the volume and all that uses it to be gone',
      async () => {
        const tasks = (await engineRequest(manager.socket, 'GET', '/tasks')) as unknown[] | null;
        let isGone = tasks === null || tasks.length === 0;
        for (const engine of swarm.engines) {
          const users = await list(engine, 'ps', '-aq', '--filter', `volume=${volume}`);
          const there = await list(engine, 'volume', 'ls', '-q', '--filter', `name=^${volume}$`);
          if (users.length > 0) await engine.docker('rm', '-f', ...users).catch(() => undefined);
          if (there.length > 0) await engine.docker('volume', 'rm', volume).catch(() => undefined);
          isGone &&= users.length === 0 && there.length === 0;
        }
        return isGone || undefined;
      },
      { timeoutMs: 120_000 },
    );
  };

  it('puts each volume back on its own node, where the service finds it', async () => {
    await remove();
    const results = await site.restore(backup, both);
    assert.deepEqual(
      results.filter(({ result }) => result === 'failed' || result === 'notReached'),
      [],
    );
    for (const engine of swarm.engines) {
      assert.equal(await told(engine), `${engine.hostname}\n`);
      const task = (await engine.docker('ps', '-q', '--filter', 'volume=cache')).trim();
      assert.equal(await engine.docker('exec', task, 'cat', '/v/who'), `${engine.hostname}\n`);
      assert.equal(await leftoverIds(engine), '');
    }
    await manager.docker('service', 'rm', 'cache');
  });

  it('skips a node whose engine is not configured, and names it', async () => {
    await remove();
    const plan = await site.plan(backup, { host: manager.host }, { choices: { only } });
    assert.equal(changeOf(plan, idOn(manager)).action, 'create');
    assert.equal(changeOf(plan, idOn(worker)).code, 'nodeMissing');
    const item = plan.items.find(({ code }) => code === 'swarm.nodeMissing');
    assert.deepEqual(
      item?.questions?.map(({ answer }) => answer),
      [`node:${worker.hostname}`],
    );
    await expectError(site.runPlan(backup, { host: manager.host }, plan), 'core.restoreIncomplete');
    assert.equal(await told(manager), `${manager.hostname}\n`);
    assert.equal(await worker.docker('volume', 'ls', '-q'), '');
  });

  it('restores the volume of one node to another node, under another name', async () => {
    const other = await startEngine();
    try {
      await other.importBusybox('shell:1');
      const answers = {
        [`node:${manager.hostname}`]: other.hostname,
        [`node:${worker.hostname}`]: other.hostname,
      };
      const rename = { [idOn(worker)]: 'cache-of-worker' };
      const results = await site.restore(backup, other, { choices: { only, answers, rename } });
      assert.deepEqual(
        results.map(({ result }) => result),
        ['done', 'done'],
      );
      assert.equal(await told(other), `${manager.hostname}\n`);
      assert.equal(await told(other, 'cache-of-worker'), `${worker.hostname}\n`);
    } finally {
      await other.stop();
    }
  });

  it('reports a service whose volume would get different names on different nodes', async () => {
    const choices = { rename: { [idOn(worker)]: 'beside' } };
    const plan = await site.plan(backup, both, { choices });
    assert.equal(changeOf(plan, 'service/cache').code, 'volumeSplit');
    const together = { rename: { [idOn(worker)]: 'beside', [idOn(manager)]: 'beside' } };
    await site.restore(backup, both, { choices: together });
    for (const engine of swarm.engines) {
      const task = (await engine.docker('ps', '-q', '--filter', 'volume=beside')).trim();
      assert.equal(await engine.docker('exec', task, 'cat', '/v/who'), `${engine.hostname}\n`);
    }
  });
});
