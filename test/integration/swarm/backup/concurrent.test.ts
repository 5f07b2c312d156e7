import assert from 'node:assert/strict';
import type { RunningEngine } from '../../../programs/docker/engine';
import { listPausedContainers, containerStartTimes } from '../../../support/swarm/containerState';
import {
  createService,
  inVolume,
  save,
  AdapterFixture,
  leftoverIds,
} from '../support/adapterFixture';
import { sharedSwarm } from '../support/sharedSwarm';
import { wipeEngine } from '../support/swarmFixture';

const scope = { only: [{ kind: 'volume', name: 'data' }] };

describe('Docker Swarm: several backups of one cluster at once', function () {
  this.timeout(300_000);
  let engine: RunningEngine;
  /** Two users or machines with separate state folders. */
  let one: AdapterFixture;
  let other: AdapterFixture;

  before(async () => {
    [one, other] = await Promise.all([AdapterFixture.make(), AdapterFixture.make()]);
    engine = await sharedSwarm('node1');
    await inVolume(engine, 'data', 'dd if=/dev/urandom of=file bs=1M count=24');
    const mount = ['--network', 'host', '--mount', 'type=volume,source=data,target=/data'];
    await createService(engine, 'web', ['--replicas', '2', ...mount]);
  });
  after(async () => {
    await Promise.all([one.remove(), other.remove()]);
    await wipeEngine(engine);
  });
  afterEach(async () => {
    await Promise.all([one.close(), other.close()]);
    assert.equal(await leftoverIds(engine), '');
  });

  it('leave nothing paused, and each reads its volume in a pause of its own', async () => {
    const started = await containerStartTimes(engine.socket);
    const request = { mode: 'consistent', scope };
    // A busy machine may need longer than the default limit.
    const fields = { host: engine.host, timeouts: { pause: 120 } };
    const results = await Promise.all(
      [one, other, one].map((station) => save(station.adapter(fields), request)),
    );
    for (const { bytes, readLive, notes } of results) {
      assert.ok(bytes.length > 24 << 20);
      assert.equal(/Read live: volume data/.test(notes.join()), readLive.length > 0);
    }
    const reasons = results.flatMap(({ notes }) => notes).join('\n');
    assert.ok(
      results.every(({ readLive }) => readLive.length === 0),
      reasons,
    );
    assert.deepEqual(await listPausedContainers(engine.socket), []);
    assert.deepEqual(await containerStartTimes(engine.socket), started);
  });

  it('do not wait for each other when they are live', async () => {
    const adapter = () => one.adapter({ host: engine.host });
    const live = { mode: 'live', scope };
    const results = await Promise.all([save(adapter(), live), save(adapter(), live)]);
    assert.ok(results.every(({ bytes }) => bytes.length > 24 << 20));
  });
});
