import assert from 'node:assert/strict';
import { swarm as definition } from '../../../../src/systems/docker/swarmDefinition';
import { NAMES, type TrialSubject } from '../../../support/results/trialSite';
import { openEngine } from '../../../../src/systems/docker/engine/client';
import type { DockerEngine } from '../../../../src/systems/docker/engine/engine';
import { parseDockerConnection } from '../../../../src/systems/docker/engine/connectionFields';
import { resolveEngineTarget } from '../../../../src/systems/docker/engine/target';
import { HelperContainers } from '../../../../src/systems/docker/helperContainers/helperContainers';
import type { RunningEngine } from '../../../programs/docker/engine';
import { waitFor } from '../../../programs/wait';
import { changeAfterPlanTrial, lostResponseTrial } from '../../../support/results/trials';
import { wipeEngine, changeOf, SwarmFixture } from '../support/swarmFixture';
import { inVolume, expectError } from '../support/adapterFixture';
import { sharedSwarm } from '../support/sharedSwarm';

// Engine 20.10 reports the change time of a volume's folder as its creation time. Newer engines do not.
describe('Docker Swarm: a volume that changes during an operation', function () {
  this.timeout(300_000);
  let engine: RunningEngine;
  let site: SwarmFixture;

  before(async () => {
    site = await SwarmFixture.make();
    engine = await sharedSwarm('alpha');
    await engine.docker('volume', 'create', 'data');
    await inVolume(engine, 'data', 'echo x > first');
  });
  after(async () => {
    await wipeEngine(engine);
    await site.remove();
  });

  const created = () => engine.docker('volume', 'inspect', '-f', '{{.CreatedAt}}', 'data');
  /** Writes into the volume's folder at least a second after the reported creation time. */
  const write = async (): Promise<void> => {
    const before = Date.parse((await created()).trim());
    const isLater = () => Date.now() > before + 1000 || undefined;
    await waitFor('the next second', isLater, { timeoutMs: 60_000 });
    await inVolume(engine, 'data', 'echo x > more; rm more');
  };
  const ofEngine = async (): Promise<DockerEngine> =>
    openEngine(await resolveEngineTarget(parseDockerConnection({ host: engine.host }), {}), {});

  it('is not mistaken for another volume or removed if it is written to while it is read', async () => {
    const real = await ofEngine();
    let written = 0;
    const busy: DockerEngine = {
      ...real,
      where: real.where,
      stream: (...args) => real.stream(...args),
      send: (...args) => real.send(...args),
      json: async (path, request, schema) => {
        if (path === '/containers/create') {
          await write();
          written++;
        }
        return real.json(path, request, schema);
      },
    };
    const helpers = new HelperContainers(busy, 'run1');
    const signal = AbortSignal.timeout(60_000);
    try {
      const container = await helpers.create({ volume: 'data' }, signal);
      await helpers.remove(container);
      assert.equal(written, 1);
      assert.equal(await inVolume(engine, 'data', 'cat first'), 'x\n');
    } finally {
      await helpers.close(site.log);
      await real.close();
    }
  });

  it('is distinguished from an empty volume that the engine created instead, which is removed', async () => {
    await engine.docker('volume', 'create', 'gone');
    const real = await ofEngine();
    const losing: DockerEngine = {
      ...real,
      where: real.where,
      stream: (...args) => real.stream(...args),
      send: (...args) => real.send(...args),
      json: async (path, request, schema) => {
        if (path === '/containers/create') await engine.docker('volume', 'rm', 'gone');
        return real.json(path, request, schema);
      },
    };
    const helpers = new HelperContainers(losing, 'run2');
    try {
      const signal = AbortSignal.timeout(60_000);
      await expectError(helpers.create({ volume: 'gone' }, signal), 'swarm.volumeLost');
      assert.ok(!(await engine.docker('volume', 'ls', '-q')).includes('gone'));
    } finally {
      await helpers.close(site.log);
      await real.close();
    }
  });

  it('is compared before it counts as restored, whatever an earlier run did', async () => {
    const backup = await site.backUp(engine);
    await engine.docker('volume', 'rm', 'data');
    await site.restore(backup, engine);
    const planned = async () => changeOf(await site.plan(backup, engine), 'volume/alpha/data');
    assert.equal((await planned()).action, 'leave');
    await inVolume(engine, 'data', 'echo y > since');
    const changed = await planned();
    assert.equal(changed.action, 'conflict', JSON.stringify(changed));
    assert.match(changed.reason ?? '', /restored from this backup before/);
    // The mark of a restore is no part of the volume's definition.
    const again = await site.backUp(engine);
    const same = changeOf(await site.plan(again, engine), 'volume/alpha/data');
    assert.equal(same.action, 'leave', JSON.stringify(same));
    await inVolume(engine, 'data', 'rm -r *');
    assert.equal((await planned()).action, 'update');
    await site.restore(backup, engine);
    assert.equal(await inVolume(engine, 'data', 'cat first'), 'x\n');
  });

  describe('and services that change', () => {
    before(async () => {
      for (const name of NAMES)
        await engine.docker(
          'service',
          'create',
          '-d',
          '--no-resolve-image',
          '--replicas=0',
          `--name=${name}`,
          'shell:1',
        );
    });

    const services: TrialSubject = {
      definition,
      address: () => engine.host,
      fields: (host) => ({ host }),
      pathOf: (name) => `service/${name}`,
      write: (name, value) =>
        engine.docker('service', 'update', '-d', `--label-add=word=${value}`, name),
      read: async (name) =>
        (await engine.docker('service', 'inspect', '-f', '{{.Spec.Labels.word}}', name)).trim(),
    };
    changeAfterPlanTrial(services);
    lostResponseTrial(services);
  });
});
