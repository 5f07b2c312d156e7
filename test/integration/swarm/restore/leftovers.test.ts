import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import type { SourceRef } from '../../../../src/runtime/storage/sourceRef';
import type { RestoreChoices } from '../../../../src/core/model/model';
import { type RunningEngine, startEngine } from '../../../programs/docker/engine';
import { waitFor } from '../../../programs/wait';
import { hasHelper } from '../../../support/swarm/engineApi';
import { changeOf, SwarmFixture } from '../support/swarmFixture';
import { inVolume, leftoverIds } from '../support/adapterFixture';

describe('Docker Swarm: what a killed restore leaves on an engine', function () {
  this.timeout(300_000);
  let engine: RunningEngine;
  let site: SwarmFixture;
  let backup: SourceRef & { kind: 'backup' };
  const only = [{ kind: 'volume', name: 'data' }];

  before(async () => {
    site = await SwarmFixture.make();
    engine = await startEngine({ hostname: 'alpha' });
    await engine.importBusybox('shell:1');
    await engine.docker('volume', 'create', 'data');
    await inVolume(engine, 'data', 'dd if=/dev/urandom of=big bs=1M count=48 2>/dev/null');
    backup = (await site.backUp(engine, { only })) as typeof backup;
    await inVolume(engine, 'data', 'echo mine > mine');
  });
  after(async () => {
    await engine.stop();
    await site.remove();
  });

  /** Restores in a process that is killed once a helper container uses the volume. */
  async function killedAtHelper(choices: RestoreChoices, phase: RegExp): Promise<void> {
    const child = spawn(process.execPath, [
      join(__dirname, 'restoreChild.js'),
      site.folder,
      engine.host,
      backup.backupFolder,
      backup.id,
      JSON.stringify(choices),
    ]);
    let said = '';
    child.stdout.on('data', (chunk: Buffer) => (said += chunk.toString()));
    const ended = once(child, 'exit');
    await waitFor(
      'a container at the volume',
      async () => (phase.test(said) && (await hasHelper(engine.socket, 'data'))) || undefined,
      { timeoutMs: 60_000, everyMs: 1 },
    );
    child.kill('SIGKILL');
    await ended;
    assert.notEqual(await leftoverIds(engine), '');
  }

  /** Retries, because the killed process's lock is released a moment later. */
  const resumed = () =>
    waitFor(
      'the lock of the killed one to be free',
      () => site.resume(engine).catch(() => undefined),
      {
        timeoutMs: 60_000,
      },
    );

  it('is removed at the next start, after a merge into a volume in use', async () => {
    const holder = (
      await engine.docker('run', '-d', '-v', 'data:/v', 'shell:1', 'sleep', '100000')
    ).trim();
    try {
      const choices = { only, conflict: 'replace' as const, accept: ['volumeInUse'] };
      await killedAtHelper(choices, /Restoring/);
      assert.match((await resumed()).join(), /Removed temporary .*restore on alpha/);
      assert.equal(await leftoverIds(engine), '');
      assert.deepEqual(await site.resume(engine), []);
      // The volume's user keeps running, and a second run restores the content.
      assert.equal(await engine.docker('exec', holder, 'cat', '/v/mine'), 'mine\n');
      await site.restore(backup, engine, { choices });
      assert.equal(await leftoverIds(engine), '');
    } finally {
      await engine.docker('rm', '-f', holder);
    }
  });

  it('is removed at the next start, after a comparison of a volume', async () => {
    await killedAtHelper({ only, conflict: 'replace' }, /Comparing/);
    assert.match((await resumed()).join(), /Removed temporary .*volumes on alpha/);
    assert.equal(await leftoverIds(engine), '');
  });

  it('is removed by the next restore, and does not keep a volume from being replaced', async () => {
    await killedAtHelper({ only, conflict: 'replace' }, /Comparing/);
    const given = { choices: { only, conflict: 'replace' as const } };
    const plan = await site.plan(backup, engine, given);
    assert.equal(changeOf(plan, 'volume/alpha/data').code, undefined);
    await waitFor(
      'the lock of the killed one to be free',
      () => site.runPlan(backup, engine, plan, given).catch(() => undefined),
      { timeoutMs: 60_000 },
    );
    assert.equal(await leftoverIds(engine), '');
    assert.match(await inVolume(engine, 'data', 'ls'), /^big\n$/);
  });
});
