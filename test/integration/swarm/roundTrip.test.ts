import assert from 'node:assert/strict';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { RunningEngine } from '../../programs/docker/engine';
import { temporaryFolder } from '../../programs/folders';
import { waitFor } from '../../programs/wait';
import { outputSchemas } from '../cli/support/outputSchemas';
import { CliWorkspace } from '../cli/support/cliWorkspace';
import { createService, inVolume, specOf } from './support/adapterFixture';
import { sharedSwarm } from './support/sharedSwarm';
import { wipeEngine } from './support/swarmFixture';

const FILES = 'find . -exec stat -c "%n %F %a %u:%g %s %Y" {} + | sort; cat orders/first';

describe('Docker Swarm: a round trip @repeatable', function () {
  this.timeout(240_000);
  let engine: RunningEngine;
  let folder: Awaited<ReturnType<typeof temporaryFolder>>;
  let at: CliWorkspace;

  const jobStates = () => engine.docker('service', 'ps', '--format={{.CurrentState}}', 'migrate');

  before(async () => {
    folder = await temporaryFolder('swarm-round-trip');
    engine = await sharedSwarm('node1');
    const file = join(folder.path, 'site.conf');
    await writeFile(file, 'listen 80;\n');
    await engine.docker('config', 'create', 'site', file);
    await inVolume(engine, 'data', 'mkdir orders; echo one > orders/first; chmod 640 orders/*');
    const mount = '--mount=type=volume,source=data,target=/data';
    const policies = ['--update-order=start-first', '--update-failure-action=rollback'];
    const job = ['service', 'create', '--detach', '--name=migrate', '--mode=replicated-job', mount];
    await engine.docker(...job, 'shell:1', 'sh', '-c', 'echo migrated >> /data/migrations');
    await createService(engine, 'web', ['--config=site', '--env=A=b', mount, ...policies]);
    const hasFinished = async () => (await jobStates()).startsWith('Complete') || undefined;
    await waitFor('the job', hasFinished, { timeoutMs: 120_000, everyMs: 50 });
    at = new CliWorkspace(folder.path);
    await at.configure({ prod: { system: 'swarm', host: engine.host } });
  });
  after(async () => {
    await wipeEngine(engine);
    await folder.remove();
  });

  it('restores volumes, services and configs as they were, and does not run a finished job again', async () => {
    const files = await inVolume(engine, 'data', FILES);
    const spec = await specOf(engine, 'web');
    const configId = async () => (await engine.docker('config', 'ls', '--quiet')).trim();
    const oldConfigId = await configId();
    const made = await at.run(['backup', 'prod', '--json']);
    assert.equal(made.code, 0, made.err);
    const { id } = outputSchemas.create.parse(JSON.parse(made.out)).backup.manifest;

    await engine.docker('service', 'rm', 'web', 'migrate');
    await engine.docker('config', 'rm', 'site');
    const isFree = async () => (await engine.docker('ps', '-aq')) === '' || undefined;
    await waitFor('the task to be gone', isFree, { timeoutMs: 120_000, everyMs: 50 });
    await engine.docker('volume', 'rm', 'data');
    assert.equal(await engine.docker('volume', 'ls', '-q'), '');

    const restored = await at.run(['restore', id, '--to', 'prod', '--yes']);
    assert.equal(restored.code, 0, `${restored.out}${restored.err}`);
    assert.equal(await jobStates(), '');
    assert.equal(await inVolume(engine, 'data', FILES), files);
    assert.match(files, /orders\/first regular file 640 0:0 4 \d+[^]*one/);
    // The config was created again, so the service refers to it by a new ID.
    const expected = JSON.stringify(spec).replace(oldConfigId, await configId());
    assert.deepEqual(await specOf(engine, 'web'), JSON.parse(expected));
    assert.match(await engine.docker('config', 'inspect', '--pretty', 'site'), /listen 80;/);
  });
});
