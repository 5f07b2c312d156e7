import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { rm, symlink } from 'node:fs/promises';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import type { RunningEngine } from '../../programs/docker/engine';
import { waitFor } from '../../programs/wait';
import { crashPoints } from '../../support/crash/points';
import { listPausedContainers, containerStartTimes } from '../../support/swarm/containerState';
import {
  context,
  createService,
  inVolume,
  AdapterFixture,
  leftoverIds,
} from './support/adapterFixture';
import { sharedSwarm } from './support/sharedSwarm';
import { wipeEngine } from './support/swarmFixture';

const CHILD = join(__dirname, '../../support/crash/swarmChild.js');

describe('Docker Swarm: a consistent backup killed at any change it makes', function () {
  this.timeout(600_000);
  let engine: RunningEngine;
  let station: AdapterFixture;

  before(async () => {
    station = await AdapterFixture.make();
    engine = await sharedSwarm('node1');
    await inVolume(engine, 'data', 'echo x > file');
    const mount = ['--network', 'host', '--mount', 'type=volume,source=data,target=/data'];
    await createService(engine, 'web', ['--replicas', '2', ...mount]);
  });
  after(async () => {
    await station.remove();
    await wipeEngine(engine);
  });

  /** Backs up in a process that may be killed at a step. Returns the changes that it made or was about to make. */
  async function runUntil(step: number, moment = 'before'): Promise<string[]> {
    const args = [CHILD, engine.socket, station.state, 'data', String(step), moment];
    const child = spawn(process.execPath, args, { stdio: ['ignore', 'pipe', 'inherit'] });
    const [said, [code, signal]] = await Promise.all([
      text(child.stdout),
      once(child, 'close') as Promise<[number | null, string | null]>,
    ]);
    assert.deepEqual([code, signal], step === 0 ? [0, null] : [null, 'SIGKILL']);
    return said.trim().split('\n');
  }

  it('leaves every container running, and the next start cleans up', async () => {
    const socket = join(station.state, 'engine.sock');
    const before = await containerStartTimes(engine.socket);
    const changes = await runUntil(0);
    const pause = 'POST /containers/*/pause';
    assert.equal(changes.filter((change) => change === pause).length, 2);
    // Always tested, as the points that are drawn may all be before or after the pause.
    const whilePaused = {
      step: changes.lastIndexOf(pause) + 1,
      moment: 'after' as const,
      change: pause,
    };

    const seen = { paused: 0, traces: 0 };
    for (const { step, moment, change } of [whilePaused, ...crashPoints(changes)]) {
      const where = `${moment} step ${step}, ${change}`;
      await rm(socket, { force: true });
      await runUntil(step, moment);
      if ((await listPausedContainers(engine.socket)).length > 0) seen.paused++;
      // The child was a proxy between the guard and the engine.
      await rm(socket, { force: true });
      await symlink(engine.socket, socket);
      await waitFor(
        `all containers to run, ${where}`,
        async () => (await listPausedContainers(engine.socket)).length === 0 || undefined,
        { timeoutMs: 60_000, everyMs: 20 },
      );
      if ((await leftoverIds(engine)) !== '') seen.traces++;

      const adapter = station.adapter({ host: `unix://${socket}` });
      // A record counts as abandoned once its pause should have ended.
      const resumed = async () => {
        if (((await adapter.interrupted?.()) ?? []).length > 0) await adapter.resume?.(context());
        return (await leftoverIds(engine)) === '' || undefined;
      };
      await waitFor(`nothing to be left, ${where}`, resumed, { timeoutMs: 60_000 });
      assert.deepEqual(await adapter.interrupted?.(), [], where);
      await station.close();
    }
    assert.deepEqual(await containerStartTimes(engine.socket), before);
    assert.ok(seen.paused >= 1 && seen.traces >= 2, JSON.stringify(seen));
  });
});
