import assert from 'node:assert/strict';
import { join } from 'node:path';
import type { RunningEngine } from '../../../programs/docker/engine';
import { type RunningSwarm, startSwarm } from '../../../programs/docker/swarm';
import { temporaryFolder } from '../../../programs/folders';
import { waitFor } from '../../../programs/wait';
import { CliWorkspace } from '../../cli/support/cliWorkspace';
import { outputSchemas } from '../../cli/support/outputSchemas';
import { countRunningTasks, createService } from '../support/adapterFixture';

const IMAGE = 'shell:1';

describe('Docker Swarm: a restore of an image that only some nodes lack @repeatable', function () {
  this.timeout(240_000);
  let swarm: RunningSwarm;
  let manager: RunningEngine;
  let worker: RunningEngine;
  let folder: Awaited<ReturnType<typeof temporaryFolder>>;
  let at: CliWorkspace;

  const restore = (...args: string[]) => at.run(['restore', 'prod', '--yes', ...args]);
  const runningOnWorker = async () => (await worker.docker('ps', '-q')).trim();

  async function removeImageFromWorker(): Promise<void> {
    await waitFor(
      'the image to be gone',
      async () => {
        const containers = (await worker.docker('ps', '-aq')).split('\n').filter((id) => id !== '');
        if (containers.length > 0)
          await worker.docker('rm', '-f', ...containers).catch(() => undefined);
        await worker.docker('rmi', IMAGE).catch(() => undefined);
        return (await worker.docker('images', '-q', IMAGE)) === '' || undefined;
      },
      { timeoutMs: 60_000 },
    );
  }

  async function rejectTasksOnWorker(): Promise<void> {
    await removeImageFromWorker();
    await waitFor(
      'a rejected task',
      async () => {
        const states = await manager.docker(
          'service',
          'ps',
          '--format',
          '{{.CurrentState}}',
          'web',
        );
        return (states.includes('Rejected') && !states.includes('Running')) || undefined;
      },
      { timeoutMs: 60_000 },
    );
  }

  before(async () => {
    folder = await temporaryFolder('images');
    swarm = await startSwarm(2, { workers: 1 });
    const [first, second] = swarm.engines;
    assert.ok(first && second);
    [manager, worker] = [first, second];
    for (const engine of swarm.engines) await engine.importBusybox(IMAGE);
    await createService(manager, 'web', ['--constraint', 'node.role==worker']);
    at = new CliWorkspace(join(folder.path, 'work'));
    const engines = [{ host: worker.host, node: worker.hostname }];
    await at.configure({
      prod: { system: 'swarm', host: manager.host, engines, encryption: 'none' },
    });
    const made = await at.run(['backup', 'prod']);
    assert.equal(made.code, 0, made.err);
  });
  after(async () => {
    await swarm.stop();
    await folder.remove();
  });

  it('loads it on the worker for a service that is created, and leaves the manager alone', async () => {
    await manager.docker('service', 'rm', 'web');
    await removeImageFromWorker();
    const onManager = await manager.docker('images', '-aq');
    const { code, out, err } = await restore('--verbose');
    assert.equal(code, 0, out + err);
    assert.match(out, new RegExp(`${IMAGE}[^.]*\\s${worker.hostname}\\.`));
    assert.notEqual(await runningOnWorker(), '');
    assert.equal(await manager.docker('images', '-aq'), onManager);
  });

  it('loads it for a service that matches the backup, but whose tasks are rejected', async () => {
    await rejectTasksOnWorker();
    const { code, out, err } = await restore();
    assert.equal(code, 0, out + err);
    assert.notEqual(await worker.docker('images', '-q', IMAGE), '');
    assert.notEqual(await runningOnWorker(), '');
  });

  it('changes nothing for a service that runs', async () => {
    await manager.docker('rmi', IMAGE);
    const { code, out, err } = await restore();
    assert.equal(code, 0, out + err);
    assert.equal(await manager.docker('images', '-q', IMAGE), '');
  });

  it('names the next step if only the image is selected', async () => {
    const selected = await restore('--only', `image/${IMAGE}`);
    assert.match(selected.err, /cli\.unknownItem/);
    assert.match(selected.err, /Next: Select the service/);
  });

  it('exits with 4 if the tasks are rejected, and the backup lacks the image', async () => {
    const made = await at.run(['backup', 'prod', '--no-part', 'images', '--json']);
    const { id } = outputSchemas.create.parse(JSON.parse(made.out)).backup.manifest;
    await rejectTasksOnWorker();
    const { code, out, err } = await at.run(['restore', id, '--yes', '--json']);
    assert.equal(code, 4, out + err);
    assert.match(out, /"core\.notWorking"/);
  });

  it('names the answer that loads the image of a service with a digest', async () => {
    await manager.importBusybox('pinned:1');
    const options = ['--detach', '--no-resolve-image', '--name=pinned', '--stop-grace-period=1s'];
    const image = `pinned:1@sha256:${'a'.repeat(64)}`;
    await manager.docker('service', 'create', ...options, image, 'sleep', '100000');
    const made = await at.run(['backup', 'prod', '--json']);
    const { id } = outputSchemas.create.parse(JSON.parse(made.out)).backup.manifest;
    await manager.docker('service', 'rm', 'pinned');
    await manager.docker('rmi', 'pinned:1');
    const args = ['restore', id, '--only', 'service/pinned', '--yes', '--json'];
    const blocked = await at.run(args);
    assert.match(blocked.out, /"imageMissing"/);
    assert.match(blocked.out, /--answer stripDigest=yes/);
    const { code, out, err } = await at.run([...args, '--answer', 'stripDigest=yes']);
    assert.equal(code, 0, out + err);
    assert.equal(await countRunningTasks(manager, 'pinned'), 1);
  });
});
