import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { mkdir } from 'node:fs/promises';
import { join } from 'node:path';
import { promisify } from 'node:util';
import type { RunningEngine } from '../../../programs/docker/engine';
import { runInNode } from '../../../programs/docker/labNode';
import { importRelayImage } from '../../../programs/docker/nodeImage';
import { startSwarm, type RunningSwarm } from '../../../programs/docker/swarm';
import { waitFor } from '../../../programs/wait';
import { CliWorkspace } from '../../cli/support/cliWorkspace';
import { outputSchemas } from '../../cli/support/outputSchemas';
import { createService, inVolume, untilRunning } from '../support/adapterFixture';

describe('Docker Swarm: replicas and folders on two nodes @repeatable', function () {
  this.timeout(300_000);
  let swarm: RunningSwarm;
  let manager: RunningEngine;
  let worker: RunningEngine;
  let direct: CliWorkspace;
  let backupId: string;

  async function workspace(name: string, fields: object = { engines: [{ host: worker.host }] }) {
    const cli = new CliWorkspace(join(manager.folder, name));
    await cli.configure({ prod: { system: 'swarm', host: manager.host, ...fields } });
    return cli;
  }

  async function run(cli: CliWorkspace, command: string, exitCode?: number): Promise<string> {
    const { code, out, err } = await cli.run(command.split(' '));
    if (exitCode !== undefined) assert.equal(code, exitCode, out + err);
    return (out + err).replace(/\s+/g, ' ');
  }

  function shell({ cli, host }: RunningEngine, command = 'false') {
    const docker = `docker() { "${cli}" --host "${host}" "$@"; }`;
    return promisify(execFile)('sh', ['-ec', `${docker}; ${command}`]);
  }

  async function replicasOn(engine: RunningEngine): Promise<string[]> {
    const names = await engine.docker('ps', '--filter', 'name=^web', '--format', '{{.Names}}');
    return names.split('\n').filter(Boolean);
  }

  const untilReplicas = (engine: RunningEngine, count: number) =>
    waitFor(
      `${count} replicas`,
      async () => (await replicasOn(engine)).length === count || undefined,
      { timeoutMs: 60_000 },
    );

  async function assertOwnData(): Promise<void> {
    await untilRunning(manager, 'web', 2);
    for (const engine of swarm.engines)
      for (const name of await replicasOn(engine))
        assert.equal(
          await engine.docker('exec', name, 'cat', '/v/slot'),
          `${name.split('.')[1]}\n`,
        );
  }

  before(async () => {
    swarm = await startSwarm(2, { workers: 1 });
    [manager = assert.fail(), worker = assert.fail()] = swarm.engines;
    for (const engine of swarm.engines) await engine.importBusybox('shell:1');
    await importRelayImage(swarm.engines);
    await createService(manager, 'web', [
      ...['--replicas', '2', '--mount', 'source=data-{{.Task.Slot}},target=/v'],
      ...['--stop-grace-period', '1s', '--restart-delay', '1s', '--no-resolve-image'],
    ]);
    for (const engine of swarm.engines) {
      const [name = assert.fail()] = await replicasOn(engine);
      const [, slot] = name.split('.');
      await inVolume(engine, `data-${slot}`, `echo ${slot} > slot`);
      await inVolume(engine, 'other', 'echo other > file');
    }
    direct = await workspace('direct');
    backupId = outputSchemas.create.parse(await direct.json(['backup', 'prod'])).backup.manifest.id;
  });
  after(() => swarm.stop());

  it('says where the data is after a drain, with steps that move the replica back', async () => {
    const relayed = await workspace('relayed', { relay: true });
    await run(relayed, 'backup prod', 0);
    await manager.docker('node', 'update', '--availability', 'drain', worker.hostname);
    await untilReplicas(manager, 2);
    const first = await workspace('first');
    let status = '';
    for (const cli of [first, relayed]) {
      await run(cli, 'backup prod', 4);
      status = await run(cli, 'status prod', 4);
      assert.ok(status.includes(`its data is still on ${worker.hostname}`), status);
    }
    const steps = status.slice(status.indexOf('To move web'));
    const [pause, stop, resume] = steps.match(/(?<=")docker [^"]+/g) ?? [];
    await shell(manager, `${pause}; ${stop}`);
    await untilReplicas(worker, 1);
    await shell(manager, resume);
    await assertOwnData();
    for (const cli of [first, relayed]) {
      await run(cli, 'backup prod', 0);
      await run(cli, 'status prod', 0);
    }
  });

  it('runs each replica on its data after the step that the plan prints', async () => {
    await manager.docker('service', 'rm', 'web');
    for (const engine of swarm.engines) {
      const removed = () =>
        engine.docker('volume', 'rm', '-f', 'data-1', 'data-2').catch(() => undefined);
      await waitFor('the volumes to be deleted', removed, { timeoutMs: 60_000 });
    }
    const restore = `restore ${backupId} --to prod`;
    const plan = await run(direct, `${restore} --dry-run --verbose`);
    const [, options = assert.fail(plan)] = /with "(--only [^"]+)"/.exec(plan) ?? [];
    await run(direct, `${restore} ${options} --yes`, 0);
    await assertOwnData();
  });

  it('reports the volume that a gap in the slots leaves unused', async () => {
    // Scaling down removes a task that does not run first.
    await inVolume(worker, 'gap-1', 'echo old > broken');
    await inVolume(worker, 'gap-2', 'echo new > file');
    await manager.docker(
      ...[
        'service',
        'create',
        '--detach',
        '--name',
        'gap',
        '--replicas',
        '2',
        '--no-resolve-image',
      ],
      ...['--mount', 'source=gap-{{.Task.Slot}},target=/v', '--constraint', 'node.role==worker'],
      ...['--restart-delay', '1h', '--stop-grace-period', '1s'],
      ...['shell:1', 'sh', '-c', 'test ! -e /v/broken && sleep 100000'],
    );
    await waitFor(
      'a task to fail',
      async () => /Failed/.test(await manager.docker('service', 'ps', 'gap')) || undefined,
      { timeoutMs: 60_000 },
    );
    await untilRunning(manager, 'gap', 1);
    await manager.docker('service', 'scale', '--detach', 'gap=1');
    await inVolume(worker, 'gap-1', 'mv broken file');
    const cli = await workspace('gap');
    const { id } = outputSchemas.create.parse(await cli.json(['backup', 'prod'])).backup.manifest;
    await manager.docker('service', 'rm', 'gap');
    const restored = await run(cli, `restore ${id} --to prod --only service/gap --yes`, 4);
    assert.match(restored, /A task mounts gap-1 .* no task mounts the restored gap-2/);
  });

  it('reports a service that has left its folder, and restores it on that node', async () => {
    const path = join(manager.folder, 'photos');
    await mkdir(path);
    for (const { node, folder } of swarm.engines) {
      await mkdir(join(folder, 'disk'));
      await runInNode(node, 'mount', '--bind', join(folder, 'disk'), path);
    }
    await runInNode(worker.node, 'sh', '-c', 'seq 1000 > "$0/photo"', path);
    const setAvailability = ({ hostname }: RunningEngine, availability: string) =>
      manager.docker('node', 'update', '--availability', availability, hostname);
    await setAvailability(manager, 'pause');
    await createService(manager, 'album', [
      ...['--mount', `type=bind,source=${path},target=/v`, '--no-resolve-image'],
      ...['--stop-grace-period', '1s', '--update-monitor', '1s'],
    ]);
    await setAvailability(manager, 'active');
    const cli = await workspace('folder', {
      engines: [{ host: worker.host }],
      folders: { include: [path] },
    });
    const { id } = outputSchemas.create.parse(await cli.json(['backup', 'prod'])).backup.manifest;
    await manager.docker(
      'service',
      'update',
      '--constraint-add',
      `node.hostname==${manager.hostname}`,
      'album',
    );
    await run(cli, 'backup prod', 4);
    assert.match(
      await run(cli, 'status prod', 4),
      /album has moved to \S+ but its data is still on \S+ in folder/,
    );
    await run(cli, `restore ${id} --to prod --only service/album --conflict replace --yes`, 0);
    assert.notEqual(await worker.docker('ps', '-q', '--filter', 'name=album'), '');
    await run(cli, 'backup prod', 0);
  });
});
