import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { importRelayImage } from '../../../programs/docker/nodeImage';
import { startSwarm, type RunningSwarm } from '../../../programs/docker/swarm';
import { waitFor } from '../../../programs/wait';
import { CliWorkspace } from '../../cli/support/cliWorkspace';
import { inVolume } from '../support/adapterFixture';

describe('A relayed node that falls silent during a backup @repeatable', function () {
  this.timeout(480_000);
  let swarm: RunningSwarm;
  after(() => swarm.stop());

  it('is named, and the other nodes are saved', async () => {
    swarm = await startSwarm(2, { workers: 1 });
    const [manager, worker] = swarm.engines;
    assert.ok(manager && worker);
    await importRelayImage(swarm.engines);
    for (const engine of swarm.engines) await engine.importBusybox('shell:1');
    await inVolume(manager, 'kept', 'echo precious >file');
    await inVolume(worker, 'large', 'truncate -s 4G file');
    const cli = new CliWorkspace(join(manager.folder, 'operator'));
    await cli.configure({ prod: { system: 'swarm', host: manager.host, relay: true } });

    const { result } = cli.start(['backup', 'prod']);
    const findReader = async () =>
      (await worker.docker('ps', '-aq', '-f', 'volume=large')) || undefined;
    await waitFor('the volume to be read', findReader, { timeoutMs: 120_000 });
    await worker.setCable(false);
    const { code, out, err } = await result;
    assert.equal(code, 4, err + out);
    assert.match(err + out, new RegExp(`volume/${worker.hostname}/large`));
    const id = (await cli.run(['list', 'prod', '--quiet'])).out.trim();
    const saved = await cli.run(['cat', id, `volume/${manager.hostname}/kept/file`]);
    assert.equal(saved.out, 'precious\n');
  });
});

describe('A relayed node that is lost during a restore @repeatable', function () {
  this.timeout(480_000);
  let swarm: RunningSwarm;
  after(() => swarm.stop());

  it('is replaced by the printed steps, and its service follows the data', async () => {
    swarm = await startSwarm(2, { workers: 1 });
    const [manager, worker] = swarm.engines;
    assert.ok(manager && worker);
    await importRelayImage(swarm.engines);
    for (const engine of swarm.engines) await engine.importBusybox('shell:1');
    await inVolume(worker, 'data', 'echo saved >file; head -c 150M /dev/urandom >large');
    const create = `service create -d --name app --no-resolve-image --stop-grace-period 1s --constraint node.hostname==${worker.hostname} --mount src=data,dst=/data shell:1 sleep 9999`;
    await manager.docker(...create.split(' '));
    const cli = new CliWorkspace(join(manager.folder, 'operator'));
    await cli.configure({ prod: { system: 'swarm', host: manager.host, relay: true } });
    await cli.run(['backup', 'prod']);
    const id = (await cli.run(['list', 'prod', '--quiet'])).out.trim();
    await inVolume(worker, 'data', 'echo changed >file; rm large');

    const only = ['--only', `volume/${worker.hostname}/data`];
    const { result } = cli.start(['restore', id, ...only, '--conflict', 'replace', '--yes']);
    const large = join(worker.dataRoot, 'volumes/data/_data/large');
    const isWriting = () => Promise.resolve(existsSync(large) || undefined);
    await waitFor('the volume to be written', isWriting, { timeoutMs: 120_000 });
    await worker.setCable(false);
    const failed = await result;
    const finish = /To finish the restore, run "cluster-backup (.+?)"/.exec(failed.err)?.[1];
    assert.ok(finish, failed.err);
    const asked = await cli.run([...finish.split(' '), '--yes']);
    const next = /To continue, run:\s+cluster-backup (.+)/.exec(asked.err + asked.out)?.[1];
    assert.ok(next, asked.err + asked.out);
    const finished = await cli.run(next.split(' '));
    assert.equal(finished.code, 0, finished.err + finished.out);

    const findTask = async () =>
      (await manager.docker('ps', '-q', '-f', 'name=app.1')).trim() || undefined;
    const task = await waitFor('the service to run', findTask, { timeoutMs: 30_000 });
    assert.match(await manager.docker('exec', task, 'cat', '/data/file'), /^saved/);
    const format = '{{.Spec.TaskTemplate.Placement.Constraints}}';
    const constraints = await manager.docker('service', 'inspect', '-f', format, 'app');
    assert.equal(constraints.trim(), `[node.hostname == ${manager.hostname}]`);
  });
});
