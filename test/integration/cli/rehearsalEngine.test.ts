import assert from 'node:assert/strict';
import { createServer, request as onward, type Server } from 'node:http';
import { join } from 'node:path';
import { type RunningEngine, startEngine } from '../../programs/docker/engine';
import { type RunningSwarm, startSwarm } from '../../programs/docker/swarm';
import { temporaryFolder } from '../../programs/folders';
import { engineRequest } from '../../support/swarm/engineApi';
import { CliWorkspace } from './support/cliWorkspace';

/** Starts a proxy for an engine that records requests and blocks all changes. */
async function startReadOnlyProxy({ socket, folder }: RunningEngine) {
  const asked: string[] = [];
  const path = join(folder, 'witness.sock');
  const server: Server = createServer((request, response) => {
    const { method = '', url = '', headers } = request;
    asked.push(`${method} ${url}`);
    if (method !== 'GET' && method !== 'HEAD') {
      response.writeHead(500).end('{"message":"A rehearsal must not do this."}');
      return;
    }
    onward({ socketPath: socket, method, path: url, headers }, (answer) => {
      response.writeHead(answer.statusCode ?? 500, answer.headers);
      answer.pipe(response);
    }).end();
  });
  await new Promise<void>((resolve) => server.listen(path, resolve));
  return { asked, host: `unix://${path}`, stop: () => server.close() };
}

describe('A rehearsal on a configured engine @repeatable', function () {
  this.timeout(300_000);
  let swarm: RunningSwarm;
  let manager: RunningEngine;
  let worker: RunningEngine;
  let box: RunningEngine;
  let at: CliWorkspace;
  let folder: Awaited<ReturnType<typeof temporaryFolder>>;

  const rehearseOn = async (host: string) => {
    const drill = { every: '1M', host };
    await at.configure({ prod: { system: 'swarm', host: manager.host, drill } });
    return at.run(['verify', 'prod', '--restore']);
  };
  /** Lists everything on the rehearsal engine except its images. */
  const engineState = async () => [
    await box.docker('info', '--format', '{{.Swarm.LocalNodeState}}'),
    await box.docker('volume', 'ls', '--quiet'),
    await box.docker('ps', '--all', '--quiet'),
    await box.docker('images', '--quiet'),
    (await box.docker('network', 'ls', '--format', '{{.Name}}')).split('\n').sort(),
  ];

  before(async () => {
    folder = await temporaryFolder('cli-rehearse-on');
    [swarm, box] = await Promise.all([startSwarm(2, { workers: 1 }), startEngine()]);
    const [first, second] = swarm.engines;
    assert.ok(first && second);
    [manager, worker] = [first, second];
    await Promise.all([manager.importBusybox('shell:1'), box.importBusybox('shell:1')]);
    const fill = ['sh', '-c', 'echo kept > /v/file'];
    await manager.docker('run', '--rm', '-v', 'data:/v', 'shell:1', ...fill);
    await manager.docker('network', 'create', '--driver', 'overlay', 'inner');
    const mount = ['--mount', 'source=data,target=/v', '--network', 'inner'];
    const forever = ['sh', '-c', 'echo ran >> /v/file; sleep 1000000'];
    const service = ['service', 'create', '--detach', '--name', 'web', ...mount];
    await manager.docker(...service, 'shell:1', ...forever);
    at = new CliWorkspace(join(folder.path, 'one'));
    await at.configure({ prod: { system: 'swarm', host: manager.host } });
    // The worker's engine is not configured.
    const made = await at.run(['backup', 'prod']);
    assert.match(made.err, /nodes that were not reached/);
  });
  after(async () => {
    await Promise.all([swarm.stop(), box.stop()]);
    await folder.remove();
  });

  it('restores to that engine, starts no container, and leaves the engine as it was', async () => {
    const before = await engineState();
    const { code, out, err } = await rehearseOn(box.host);
    assert.equal(code, 0, err);
    assert.match(out, /^OK /);
    assert.deepEqual(await engineState(), before);
    const events = ['events', '--since', '10m', '--until', '0s', '--filter', 'event=start'];
    assert.equal(await box.docker(...events, '--filter', 'type=container'), '');
  });

  it('refuses every node of the cluster itself, and sends it only read requests', async () => {
    for (const engine of [manager, worker]) {
      const witness = await startReadOnlyProxy(engine);
      try {
        const { code, err } = await rehearseOn(witness.host);
        assert.equal(code, 3, err);
        assert.match(err, /\[swarm\.notForDrills\]/);
        assert.ok(witness.asked.some((line) => line.endsWith('/info')));
        assert.deepEqual(
          witness.asked.filter((line) => !/^(GET|HEAD) /.test(line)),
          [],
        );
      } finally {
        witness.stop();
      }
    }
  });

  it('refuses an engine with volumes, and cleans up after an earlier rehearsal', async () => {
    await box.docker('volume', 'create', 'somebodys');
    const used = await rehearseOn(box.host);
    assert.match(used.err, /it has volumes, such as somebodys/);
    await box.docker('volume', 'rm', 'somebodys');
    const before = await engineState();

    const Labels = {
      'cluster-backup.rehearsal': '2020-01-01T00:00:00.000Z',
      'cluster-backup.rehearsal-networks': 'inner,docker_gwbridge',
    };
    const place = { ListenAddr: '127.0.0.1:2377', AdvertiseAddr: '127.0.0.1' };
    await engineRequest(box.socket, 'POST', '/swarm/init', { ...place, Spec: { Labels } });
    await box.docker('volume', 'create', '--label', 'cluster-backup.restored=x', 'data');
    const { code, err } = await rehearseOn(box.host);
    assert.equal(code, 0, err);
    assert.deepEqual(await engineState(), before);
  });
});
