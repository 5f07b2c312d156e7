import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { join } from 'node:path';
import { promisify } from 'node:util';
import {
  swarm as definition,
  swarm as swarmDefinition,
} from '../../../../src/systems/docker/swarmDefinition';
import type { ItemisedAdapter } from '../../../../src/core/ports';
import { type RunningEngine, startEngine } from '../../../programs/docker/engine';
import { type RunningSwarm, startSwarm } from '../../../programs/docker/swarm';
import { adapterContract } from '../../../contract/adapter';
import { formatById } from '../../../../src/systems/formats';
import { listPausedContainers, containerStartTimes } from '../../../support/swarm/containerState';
import {
  context,
  createService,
  inVolume,
  manifestOf,
  expectError,
  save,
  AdapterFixture,
  leftoverIds,
} from '../support/adapterFixture';
import { sharedSwarm } from '../support/sharedSwarm';
import { wipeEngine } from '../support/swarmFixture';
import { asVersion1 } from '../../../support/snapshots/swarmVersion1';
import { listContents } from '../../../support/capabilities';

const run = promisify(execFile);

describe('Docker Swarm: a single engine, first without and then with a swarm @repeatable', function () {
  this.timeout(300_000);
  let engine: RunningEngine;
  let station: AdapterFixture;
  before(async () => {
    station = await AdapterFixture.make();
    engine = await startEngine({ hostname: 'node1' });
    await engine.importBusybox('shell:1');
    await engine.docker('volume', 'create', 'data');
    await inVolume(engine, 'data', 'dd if=/dev/urandom of=file bs=1M count=16');
  });
  after(async () => {
    await station.remove();
    await engine.stop();
  });
  afterEach(() => station.close());
  const adapter = (): ItemisedAdapter => station.adapter({ host: engine.host });

  it('backs up its volumes, and reports that it is in no swarm', async () => {
    const status = await adapter().status(context());
    assert.equal(status.health, 'degraded');
    assert.match(status.reason ?? '', /in no swarm/);
    const manifest = manifestOf(await save(adapter()));
    assert.equal(manifest.swarm, undefined);
    assert.deepEqual(manifest.definitions, { volume: 1 });
    assert.match(manifest.notes.join(), /in no swarm/);
    await expectError(
      adapter().backup({ mode: 'live', scope: { parts: ['raft'] } }, context()),
      'swarm.noManager',
    );
    assert.deepEqual(await adapter().inventory(context()), { counts: { Volume: 1 } });
  });

  it('fails when the engine dies during a backup, and cleans up in the next run', async () => {
    const cut = adapter();
    const source = await cut.backup({ mode: 'live' }, context());
    let seen = 0;
    await assert.rejects(async () => {
      for await (const chunk of source.stream as AsyncIterable<Buffer>) {
        seen += chunk.length;
        if (seen > 3_000_000) await engine.kill();
      }
    }, /cut|engine/i);
    await cut.close();
    await engine.startDaemon();
    assert.notDeepEqual(await adapter().interrupted?.(), []);
    await adapter().resume?.(context());
    assert.deepEqual(await adapter().interrupted?.(), []);
    assert.equal(await leftoverIds(engine), '');
  });

  for (const autolock of [false, true]) {
    it(`backs up its Raft state, hot and cold, autolock ${autolock ? 'on' : 'off'}`, async () => {
      if (!autolock) await engine.docker('swarm', 'init', '--advertise-addr', engine.address);
      await engine.docker('swarm', 'update', `--autolock=${autolock}`);
      const swarmFolder = join(engine.dataRoot, 'swarm');
      const both = { host: engine.host, swarmFolder };
      const scope = { parts: ['raft'] };
      const hot = await save(station.adapter(both), { mode: 'live', scope });
      assert.equal(manifestOf(hot).raft?.taken, 'hot');
      assert.equal(manifestOf(hot).raft?.autolock, autolock);
      assert.equal(manifestOf(hot).raft?.address, engine.address);
      assert.match(hot.notes.join(), /running/);

      // The engine is running, but the configured host is wrong.
      const astray = { host: 'unix:///no/such.sock', swarmFolder };
      await expectError(
        station.adapter(astray).backup({ mode: 'live', scope }, context()),
        'swarm.engineRunning',
      );
      await engine.stopDaemon();
      const cold = await save(station.adapter(both), { mode: 'live', scope });
      const { raft, mode } = manifestOf(cold);
      assert.equal(mode, 'cold');
      assert.deepEqual(
        [raft?.taken, raft?.autolock, raft?.address],
        ['cold', autolock, engine.address],
      );
      const { stdout } = await run('sh', ['-c', `cd ${swarmFolder} && find . -type f | sort`]);
      const uncompressed = await asVersion1(cold.bytes);
      for (const name of stdout.trim().split('\n')) {
        assert.ok(uncompressed.includes(name.slice(0, 60)), name);
      }
      await engine.startDaemon();
      if (!autolock) return;
      const locked = await adapter().status(context());
      assert.match(locked.reason ?? '', /locked/);
      await expectError(adapter().backup({ mode: 'live' }, context()), 'swarm.locked');
    });
  }
});

describe('Docker Swarm: volumes on several nodes @repeatable', function () {
  this.timeout(300_000);
  let swarm: RunningSwarm;
  let station: AdapterFixture;
  before(async () => {
    station = await AdapterFixture.make();
    swarm = await startSwarm(3, { workers: 2 });
    const [manager] = swarm.engines;
    for (const engine of swarm.engines) await engine.importBusybox('shell:1');
    assert.ok(manager);
    const mount = ['--mount', 'type=volume,source=cache,target=/data'];
    await createService(manager, 'cache', ['--mode', 'global', ...mount]);
  });
  after(async () => {
    await station.remove();
    await swarm.stop();
  });

  it('are backed up from each configured engine, and those on other nodes are named', async () => {
    const [manager, second, third] = swarm.engines;
    assert.ok(manager && second && third);
    const engines = [{ host: second.host, node: second.hostname }];
    const adapter = station.adapter({ host: manager.host, engines });
    const manifest = manifestOf(await save(adapter));
    assert.deepEqual(
      manifest.volumes.map(({ node, name }) => [node, name]).sort(),
      [manager, second].map(({ hostname }) => [hostname, 'cache']).sort(),
    );
    assert.deepEqual(
      manifest.left.map(({ kind, name, node, reason }) => [kind, name, node, reason]),
      [
        ['volume', 'cache', third.hostname, 'notReached'],
        ['node', third.hostname, undefined, 'notReached'],
      ],
    );
    const groups = await listContents(swarmDefinition, adapter, context());
    const volumes = groups.find(({ id }) => id === 'volumes');
    assert.match(volumes?.warning ?? '', new RegExp(third.hostname));
    assert.equal(volumes?.items.length, 3);
    const nodes = groups.find(({ id }) => id === 'nodes');
    assert.deepEqual(
      nodes?.items.map(({ state }) => state),
      ['good', 'good', 'good'],
    );

    const wrong = [{ host: second.host, node: third.hostname }];
    await expectError(
      station.adapter({ host: manager.host, engines: wrong }).status(context()),
      'swarm.wrongNode',
    );
    const lost = [{ host: 'unix:///no/such.sock', node: third.hostname }];
    const status = await station.adapter({ host: manager.host, engines: lost }).status(context());
    assert.match(status.warnings.join(), new RegExp(third.hostname));
    await expectError(
      station.adapter({ host: second.host }).backup({ mode: 'live' }, context()),
      'swarm.noManager',
    );
  });

  it('are not taken for deleted if a comparison of the definitions does not reach their node', async () => {
    const [manager, ...workers] = swarm.engines;
    assert.ok(manager);
    const scope = { parts: ['definitions'] };
    const request = { mode: 'live', scope, purpose: 'comparison' } as const;
    const { left } = manifestOf(await save(station.adapter({ host: manager.host }), request));
    assert.deepEqual(
      left.flatMap(({ kind, name }) => (kind === 'node' ? name : [])).sort(),
      workers.map(({ hostname }) => hostname).sort(),
    );
  });

  it('have their containers paused on every node, and no container restarts', async () => {
    const [manager, second, third] = swarm.engines;
    assert.ok(manager && second && third);
    const engines = [{ host: second.host }, { host: third.host }];
    const adapter = station.adapter({ host: manager.host, engines });
    const started = () =>
      Promise.all(swarm.engines.map(({ socket }) => containerStartTimes(socket)));
    const before = await started();
    const saved = await save(adapter, { mode: 'consistent' });
    assert.equal(manifestOf(saved).volumes.length, 3);
    assert.deepEqual(saved.readLive, [], saved.notes.join('\n'));
    assert.deepEqual(await started(), before);
    for (const engine of swarm.engines) {
      assert.deepEqual(await listPausedContainers(engine.socket), []);
      assert.equal(await leftoverIds(engine), '');
    }
  });
});

describe('Docker Swarm: the adapter contract @repeatable', function () {
  this.timeout(300_000);
  let engine: RunningEngine;
  let station: AdapterFixture;
  before(async () => {
    station = await AdapterFixture.make();
    engine = await sharedSwarm('node1');
    await engine.docker('volume', 'create', 'data');
    const large = randomBytes(6).toString('hex');
    await inVolume(engine, 'data', `dd if=/dev/urandom of=${large} bs=1M count=24`);
  });
  after(async () => {
    await station.remove();
    await wipeEngine(engine);
  });

  adapterContract(definition, () => ({
    adapter: () => station.adapter({ host: engine.host }),
    unreachable: () => station.adapter({ host: `unix://${station.state}/nobody.sock` }),
    secrets: ['SWMTKN-1-'],
    check: async (bytes) => {
      const checker = (await formatById('swarm')).checker();
      await checker.push(bytes);
      return checker.finish();
    },
  }));
});
