import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { promisify } from 'node:util';
import type { RunningEngine } from '../../../programs/docker/engine';
import { importRelayImage } from '../../../programs/docker/nodeImage';
import { startSwarm, type RunningSwarm } from '../../../programs/docker/swarm';
import { temporaryFolder } from '../../../programs/folders';
import { waitFor } from '../../../programs/wait';
import { printedBlock } from '../../../support/printedCommands';
import { CliWorkspace } from '../../cli/support/cliWorkspace';
import { onTerminal } from '../../cli/support/onTerminal';
import { ONLY_ADD } from '../../cli/support/setupAnswers';
import { startAgent } from '../../agent/support/runningAgent';
import { runPrinted } from '../../cli/support/docsCommands';
import { createService, inVolume } from '../support/adapterFixture';

const encryption = { passphrase: { env: 'PASSPHRASE' } };

describe('The verdict of a swarm whose stack has its data on a worker @repeatable', function () {
  this.timeout(240_000);
  let swarm: RunningSwarm;
  let manager: RunningEngine;
  let worker: RunningEngine;
  let folder: Awaited<ReturnType<typeof temporaryFolder>>;
  let at: CliWorkspace;

  before(async () => {
    folder = await temporaryFolder('verdict-nodes');
    swarm = await startSwarm(2, { workers: 1 });
    [manager = assert.fail(), worker = assert.fail()] = swarm.engines;
    for (const engine of swarm.engines) await engine.importBusybox('shell:1');
    const key = join(folder.path, 'key');
    await writeFile(key, 'hush');
    await manager.docker('secret', 'create', 'key', key);
    await inVolume(worker, 'files', 'seq 1000 > orders');
    await createService(manager, 'web', [
      ...['--label', 'com.docker.stack.namespace=shop', '--secret', 'key'],
      ...['--mount', 'source=files,target=/files', '--stop-grace-period', '0s'],
      ...['--constraint', 'node.role==worker', '--no-resolve-image', '--update-monitor', '1s'],
    ]);
  });
  after(() => Promise.all([swarm.stop(), folder.remove()]));

  function configure(name: string, fields: object = {}): Promise<void> {
    at = new CliWorkspace(join(folder.path, name), { PASSPHRASE: 'a passphrase for tests' });
    const engines = [{ host: worker.host }];
    return at.configure({ prod: { system: 'swarm', host: manager.host, engines, ...fields } });
  }

  /** Checks the exit code, and returns the output as one line. */
  async function run(command: string, exitCode = 0): Promise<string> {
    const { code, out, err } = await at.run(command.split(' '));
    assert.equal(code, exitCode, out + err);
    return (out + err).replace(/\s+/g, ' ');
  }

  it('says what is not known without the worker’s engine', async () => {
    await configure('manager', { engines: [] });
    await run('backup prod', 4);
    const status = await run('status prod', 4);
    assert.match(status, /some nodes are not in backup/);
    assert.match(status, /backed up: node\/\S+ \(with volume\/\S+\/files\)\./);
    assert.match(status, /stack\/shop not protected node not reached/);
    assert.match(await run('verify prod --restore'), /not rehearsed: volume\/\S+\/files/);
    for (const subject of ['databases', 'folders']) {
      const listed = await run(`manage ${subject} prod`);
      assert.match(listed, new RegExp(`${subject} on ${worker.hostname} are not known`));
      assert.doesNotMatch(listed, /No database was found|mounts no folders/);
    }
  });

  it('reports a secret without its value until that is acknowledged', async () => {
    await configure('plain');
    await run('backup prod');
    const status = await run('status prod', 4);
    assert.match(status, /manage passphrase prod --turn-on", and back up/);
    assert.match(status, /secret\/key not protected.*stack\/shop not protected/);
    await run('repair prod --acknowledge secret/key --yes');
    await run('backup prod');
    assert.match(await run('status prod'), /stack\/shop protected/);
  });

  it('says on the backup’s page whether the swarm’s own state is covered', async () => {
    await configure('page');
    await run('backup prod');
    await run('export prod ./exported.swarm.tar');
    assert.match(
      await run('show ./exported.swarm.tar'),
      /Swarm state:? Its objects are created again/,
    );
  });

  it('reads no secret while the configuration declines that', async () => {
    await configure('earlier', { encryption, secretValues: false });
    await run('backup prod');
    assert.match(await run('status prod', 4), /manage allow prod secretValues/);
    await runPrinted(at, [printedBlock('docs/swarm.md', 'Back up the values of secrets')]);
    assert.match(await run('backup prod --no-part secrets'), /value of 1 secret is not in/);
    assert.match(await run('status prod', 4), /includes them, so back up again/);
    await run('backup prod');
    await run('status prod');
  });

  it('offers the relay with one command after it was declined, and names the gap once', async () => {
    await configure('declined');
    await run(`init own --no-encrypt --system swarm --set host=${manager.host} --set relay=false`);
    const made = await run('backup own', 4);
    assert.match(made, /manage allow own relay.*Or list the nodes under "engines"/);
    assert.doesNotMatch(made, /Left out/);
    assert.match(await run('status own', 4), /manage allow own relay/);
    await run('manage allow own everything', 2);
    await runPrinted(at, [printedBlock('docs/swarm.md', 'Reach all nodes', { prod: 'own' })]);
    assert.match(await run('status own', 4), /includes them, so back up again/);
  });

  it('proposes the relay in a terminal, and stores a refusal', async () => {
    await configure('asked');
    const init = `cluster-backup init own --no-encrypt --system swarm --set host=${manager.host}`;
    await onTerminal(at, init, [
      [/Other nodes +the volumes[^]*root\s+access[^]*change it \[1\]: /, 'other nodes'],
      [/through a relay\? \[1\]: /, 'no'],
      ...ONLY_ADD,
    ]);
    assert.match(await run('backup own', 4), /manage allow own relay/);
  });

  it('is green after init with its defaults, which says that it uses the relay', async () => {
    await importRelayImage(swarm.engines);
    await configure('default');
    const added = await run(`init own --no-encrypt --system swarm --set host=${manager.host}`);
    assert.match(added, new RegExp(`Other nodes: ${worker.hostname}. .*through a relay`));
    await run('backup own');
    await run('repair own --acknowledge secret/key --yes');
    assert.match(await run('status own'), /volume\/\S+\/files protected/);
  });

  it('is green after a scheduled backup with the values of secrets', async () => {
    const policy = { schedules: [{ interval: '1d', count: 2 }] };
    await configure('scheduled', { encryption, policy });
    const agent = startAgent(at);
    try {
      await agent.waitForOutput(/prod: made /);
      assert.match(await run('status prod'), /stack\/shop protected/);
    } finally {
      await agent.end('SIGTERM');
    }
  });

  it('says where the data of a moved service is, with a command that moves it back', async () => {
    await configure('moved', { encryption });
    await run('backup prod');
    await manager.docker('node', 'update', '--availability', 'drain', worker.hostname);
    await manager.docker(
      ...['service', 'update', '--constraint-rm', 'node.role==worker'],
      ...['--constraint-add', `node.hostname != ${worker.hostname}`, 'web'],
    );
    await run('backup prod', 4);
    const status = await run('status prod', 4);
    assert.ok(status.includes(`its data is still on ${worker.hostname}`), status);
    const [, command = assert.fail(status)] = /run "(docker [^"]+)"/.exec(status) ?? [];
    const inManual = printedBlock('docs/swarm.md', 'Bring a service back to its data', {
      w1: worker.hostname,
      shop_db: 'web',
    });
    // Here, the command also activates the node, and removes a constraint against it.
    assert.ok(command.replace(/ --constraint-rm '.*?'/, '').endsWith(inManual.trim()), command);
    const docker = `docker() { "${manager.cli}" --host "${manager.host}" "$@"; }`;
    await promisify(execFile)('sh', ['-ec', `${docker}; ${command}`]);
    await waitFor('the task', async () => (await worker.docker('ps', '-q')).trim() || undefined, {
      timeoutMs: 60_000,
    });
    await run('backup prod');
    await run('status prod');
  });
});
