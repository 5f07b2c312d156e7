import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { stopsOf } from '../../../../src/core/model/changeGuards';
import type { SourceRef } from '../../../../src/runtime/storage/sourceRef';
import type { RunningEngine } from '../../../programs/docker/engine';
import { waitFor } from '../../../programs/wait';
import { hasHelper } from '../../../support/swarm/engineApi';
import { changeOf, SwarmFixture, wipeEngine } from '../support/swarmFixture';
import {
  createService,
  inVolume,
  countRunningTasks,
  leftoverIds,
  untilRunning,
} from '../support/adapterFixture';
import { sharedSwarm } from '../support/sharedSwarm';

const QUICK = ['--stop-grace-period', '1s'];

/** Returns the content of a file in each task of a service, sorted. */
async function readInTasks(
  engine: RunningEngine,
  service: string,
  path: string,
): Promise<string[]> {
  const filter = `label=com.docker.swarm.service.name=${service}`;
  const ids = (await engine.docker('ps', '-q', '--filter', filter)).split('\n').filter(Boolean);
  const texts = await Promise.all(ids.map((id) => engine.docker('exec', id, 'cat', path)));
  return texts.map((text) => text.trim()).sort();
}

async function write(engine: RunningEngine, service: string, path: string): Promise<void> {
  const filter = `label=com.docker.swarm.service.name=${service}`;
  const ids = (await engine.docker('ps', '-q', '--filter', filter)).split('\n').filter(Boolean);
  for (const [index, id] of ids.entries()) {
    await engine.docker('exec', id, 'sh', '-c', `echo task ${index} > ${path}`);
  }
}

describe('Docker Swarm: a restore and the services that use its volumes', function () {
  this.timeout(300_000);
  let engine: RunningEngine;
  let site: SwarmFixture;

  before(async () => {
    site = await SwarmFixture.make();
    engine = await sharedSwarm('alpha');
  });
  after(async () => {
    await wipeEngine(engine);
    await site.remove();
  });
  beforeEach(() => wipeEngine(engine));

  const backup = async (): Promise<SourceRef & { kind: 'backup' }> =>
    (await site.backUp(engine)) as SourceRef & { kind: 'backup' };
  const untilAll = (service: string, replicas: number) =>
    waitFor(
      `all tasks of ${service}`,
      async () =>
        (await readInTasks(engine, service, '/etc/hostname').catch(() => [])).length === replicas ||
        undefined,
      { timeoutMs: 60_000 },
    );
  /** The swarm replaces the tasks one by one after the service was updated. */
  const untilHeld = (service: string, path: string, texts: string[]) =>
    waitFor(
      `the tasks of ${service} to have ${texts.join(', ')} at ${path}`,
      async () => {
        const found = await readInTasks(engine, service, path).catch(() => []);
        return isDeepStrictEqual(found, texts) || undefined;
      },
      { timeoutMs: 60_000 },
    );

  it('gives unnamed volumes back to the tasks that had them', async () => {
    const mount = ['--mount', 'type=volume,target=/data/db', '--replicas', '2', ...QUICK];
    await createService(engine, 'store', mount);
    await untilAll('store', 2);
    await write(engine, 'store', '/data/db/id');
    const ref = await backup();
    const same = await site.plan(ref, engine);
    assert.deepEqual(new Set(same.changes?.map(({ action }) => action)), new Set(['leave']));
    await wipeEngine(engine);

    const results = await site.restore(ref, engine);
    const volumes = results.filter(({ id }) => id.startsWith('volume/'));
    assert.equal(volumes.length, 2);
    for (const { message = '' } of volumes) {
      assert.match(message, /The service store mounts it at \/data\/db/);
    }
    await untilHeld('store', '/data/db/id', ['task 0', 'task 1']);
    const again = await site.plan(ref, engine);
    assert.equal(changeOf(again, 'service/store').action, 'leave');

    // Repeats the restore over a service that now has other data.
    await engine.docker('service', 'rm', 'store');
    await wipeEngine(engine);
    await createService(engine, 'store', mount);
    await untilAll('store', 2);
    const choices = { conflict: 'replace' as const };
    const plan = await site.plan(ref, engine, { choices });
    assert.match(
      plan.items.find(({ code }) => code === 'swarm.unnamedDeleted')?.detail ?? '',
      /store at \/data\/db on alpha/,
    );
    await site.runPlan(ref, engine, plan, { choices });
    await untilHeld('store', '/data/db/id', ['task 0', 'task 1']);
  });

  it('stops a service whose volume it replaces, and starts it again', async () => {
    await inVolume(engine, 'data', 'echo before > file');
    const mount = ['--mount', 'type=volume,source=data,target=/v', ...QUICK];
    await createService(engine, 'db', mount);
    await untilRunning(engine, 'db', 1);
    const ref = await backup();
    await inVolume(engine, 'data', 'echo after > file; echo new > other');
    const choices = { conflict: 'replace' as const };
    const plan = await site.plan(ref, engine, { choices });
    const change = changeOf(plan, 'volume/alpha/data');
    assert.deepEqual([change.action, stopsOf(change).stops], ['update', ['db']]);
    assert.equal(plan.possible, true);
    const { changes = [] } = await site.runPlan(ref, engine, plan, { choices });
    const result = changes.find(({ id }) => id === change.id);
    assert.equal(result?.result, 'done');
    assert.match(result.message ?? '', /The service db was started again/);
    await untilRunning(engine, 'db', 1);
    await untilAll('db', 1);
    assert.deepEqual(await readInTasks(engine, 'db', '/v/file'), ['before']);
    assert.equal(await inVolume(engine, 'data', 'ls'), 'file\n');
    const labels = await engine.docker('service', 'inspect', '-f', '{{json .Spec.Labels}}', 'db');
    assert.equal(labels.trim(), '{}');
    assert.equal(await leftoverIds(engine), '');
  });

  it('writes only what differs in the large volumes of a service, and goes back', async () => {
    await inVolume(engine, 'data', 'yes | head -c 33M > large; echo saved > file');
    await inVolume(engine, 'uploads', 'echo saved | tee kept gone');
    const mounts = ['data', 'uploads'].map((name) => `--mount=source=${name},target=/${name}`);
    await createService(engine, 'web', [...mounts, ...QUICK]);
    await untilRunning(engine, 'web', 1);
    const ref = await backup();
    await inVolume(engine, 'data', 'echo newer > file');
    await inVolume(engine, 'uploads', 'rm gone');
    const state = async () =>
      (await inVolume(engine, 'data', 'cat file')) + (await inVolume(engine, 'uploads', 'ls'));
    const given = { choices: { conflict: 'replace' as const }, safetyBackup: true };
    const plan = await site.plan(ref, engine, given);
    const { safetyBackup: id = '', changes = [] } = await site.runPlan(ref, engine, plan, given);
    assert.equal(changes.filter(({ message }) => message?.includes('they differed')).length, 2);
    assert.equal(await state(), 'saved\ngone\nkept\n');
    await site.restore({ ...ref, id }, engine, given);
    assert.equal(await state(), 'newer\nkept\n');
    await untilRunning(engine, 'web', 1);
  });

  it('keeps a service stopped after a kill, until a restore has completed its volume', async () => {
    await inVolume(engine, 'data', 'head -c 40M /dev/urandom > file');
    const mount = ['--mount', 'type=volume,source=data,target=/v', ...QUICK];
    await createService(engine, 'db', mount);
    await untilRunning(engine, 'db', 1);
    const ref = await backup();
    await inVolume(engine, 'data', 'echo after > file');
    const child = spawn(process.execPath, [
      join(__dirname, 'restoreChild.js'),
      site.folder,
      engine.host,
      ref.backupFolder,
      ref.id,
      JSON.stringify({ conflict: 'replace' }),
    ]);
    child.stdout.resume();
    const ended = once(child, 'exit');
    await waitFor(
      'the service to be stopped and the volume to be filled',
      async () =>
        ((await countRunningTasks(engine, 'db')) === 0 &&
          (await hasHelper(engine.socket, 'data'))) ||
        undefined,
      { timeoutMs: 60_000, everyMs: 1 },
    );
    child.kill('SIGKILL');
    await ended;
    await waitFor(
      'the lock of the killed one to be free',
      () => site.resume(engine).catch(() => undefined),
      { timeoutMs: 60_000 },
    );
    const format = '{{.Spec.Mode.Replicated.Replicas}}';
    assert.equal(await engine.docker('service', 'inspect', '-f', format, 'db'), '0\n');
    const choices = { conflict: 'replace' as const };
    await site.restore(ref, engine, { choices });
    assert.equal(await inVolume(engine, 'data', 'wc -c < file'), `${40 << 20}\n`);
    await untilRunning(engine, 'db', 1);
  });
});
