import assert from 'node:assert/strict';
import { once } from 'node:events';
import { connect, createServer } from 'node:net';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { ClusterEngines } from '../../../../src/systems/docker/cluster/engines';
import { RELAY_IMAGE, swarmConnectionSchema } from '../../../../src/systems/docker/config/schema';
import { runInContainer } from '../../../../src/systems/docker/engine/exec';
import { LEASE_SECONDS } from '../../../../src/systems/docker/relay/definitions';
import type { RunningEngine } from '../../../programs/docker/engine';
import { importRelayImage } from '../../../programs/docker/nodeImage';
import { startSwarm, type RunningSwarm } from '../../../programs/docker/swarm';
import { waitFor } from '../../../programs/wait';
import { CliWorkspace } from '../../cli/support/cliWorkspace';
import { relayObjects } from '../support/relayObjects';

/** The requests that start and use a relay, in their order. */
const STEPS = [
  /containers\/create/,
  /containers\/\S+\/start/,
  /networks\/create/,
  /services\/create/,
  /networks\/\S+\/connect/,
  /exec\/\w+\/start/,
];

/** Prints what a task sends in response to HTTP, to TLS without a key, and to TLS with another key. */
const TRY_WITHOUT_KEY = `
const task = { host: process.argv[1], port: 2376, ALPNProtocols: ['h2'], rejectUnauthorized: false };
const pskCallback = () => ({ psk: Buffer.alloc(32), identity: 'gateway' });
for (const socket of [net.connect(task), tls.connect(task), tls.connect({ ...task, pskCallback })]) {
  let seen = 'unreachable';
  socket.on('connect', () => (seen = 'nothing')).on('data', () => (seen = 'data'));
  socket.on('error', () => {}).on('close', () => console.log(seen));
  socket.write('GET /info HTTP/1.0\\r\\n\\r\\n');
}`;

describe('The relay of a swarm @repeatable', function () {
  this.timeout(480_000);
  const { signal } = new AbortController();
  let swarm: RunningSwarm;
  let manager: RunningEngine;
  let worker: RunningEngine;
  let opened: ClusterEngines[] = [];

  function openCluster(fields: object = {}): ClusterEngines {
    const connection = swarmConnectionSchema.parse({ host: manager.host, relay: true, ...fields });
    const cluster = { name: 'prod', system: 'swarm', connection, secrets: {} };
    const engines = new ClusterEngines(cluster, { HOME: manager.folder }, manager.folder);
    opened.push(engines);
    return engines;
  }

  async function reachWorker(engines = openCluster()) {
    const { all, unreached } = await engines.reach(signal);
    assert.deepEqual(unreached, []);
    const { engine } = all[1] ?? assert.fail();
    const host = engines.targetOf(engine)?.host;
    assert.ok(host?.kind === 'relay');
    return { engines, engine, ...host };
  }

  /** Waits until no other relay is left. */
  async function waitForOnly(name: string, seconds = 60): Promise<void> {
    const assertAlone = async () => {
      const others = (await relayObjects(swarm)).filter((line) => !line.includes(name));
      assert.deepEqual(others, []);
      return true;
    };
    await waitFor('the relays to end', assertAlone, { timeoutMs: seconds * 1000, everyMs: 3000 });
  }

  async function killBackupAfter(step: RegExp, folder: string): Promise<void> {
    const cli = new CliWorkspace(folder);
    const host = join(folder, 'watched.sock');
    await cli.configure({ prod: { system: 'swarm', host, relay: true } });
    const proxy = createServer((client) => {
      const engine = connect(manager.socket).on('error', () => client.destroy());
      client.on('error', () => engine.destroy());
      client.on('data', (chunk) => {
        if (step.test(String(chunk).split('\r')[0] ?? ''))
          engine.prependOnceListener('data', () => backup.child.kill('SIGKILL'));
      });
      client.pipe(engine).pipe(client);
    }).listen(host);
    const backup = cli.start(['backup', 'prod']);
    await backup.result.finally(() => proxy.close());
    assert.equal(backup.child.signalCode, 'SIGKILL', String(step));
  }

  before(async () => {
    swarm = await startSwarm(2, { workers: 1 });
    manager = swarm.managers[0] ?? assert.fail();
    worker = swarm.workers[0] ?? assert.fail();
    await importRelayImage(swarm.engines);
  });
  afterEach(async () => {
    await Promise.all(opened.map((engines) => engines.close()));
    opened = [];
  });
  after(() => swarm.stop());

  it('starts neither without its field nor for a status', async () => {
    const cli = new CliWorkspace(join(manager.folder, 'operator'));
    const old = { system: 'swarm', host: manager.host };
    await cli.configure({ old, prod: { ...old, relay: true } });
    assert.equal((await cli.run(['backup', 'old'])).code, 4);
    assert.match((await cli.run(['status', 'prod'])).out, /healthy/);
    assert.doesNotMatch(await manager.docker('events', '--since=1h', '--until=0s'), /-relay-/);
  });

  it('publishes no port, and gives nothing to a container without the key @once', async () => {
    const { gateway, address } = await reachWorker();
    assert.equal(await manager.docker('service', 'ls', '--format', '[{{.Ports}}]'), '[]\n');
    const command = ['node', '-e', TRY_WITHOUT_KEY, address];
    const seen = await manager.docker('run', '--rm', '--network', gateway, RELAY_IMAGE, ...command);
    assert.equal(seen, 'nothing\n'.repeat(3));
  });

  it('reports output that was cut, and connects again', async () => {
    const { engine, gateway } = await reachWorker();
    await worker.docker('run', '-di', '--name=app', '--network=none', RELAY_IMAGE, 'cat');
    const run = (script: string) =>
      runInContainer(engine, 'app', { command: ['sh', '-c', script], purpose: 'test', signal });
    for (let round = 0; round < 5; round++) {
      const { output } = await run('busybox head -c 9000000 /dev/zero');
      await once(output, 'data');
      output.destroy();
    }
    const { output } = await run('echo first; busybox sleep 600');
    await Promise.all([
      assert.rejects(text(output), { code: 'docker.cut' }),
      manager.docker('exec', gateway, 'sh', '-c', 'kill -9 -1'),
    ]);
    assert.equal(await text((await run('echo again')).output), 'again\n');
    await worker.docker('rm', '-f', 'app');
  });

  it('ends by itself after a kill at each step, and not while its run lives @once', async () => {
    const living = await reachWorker();
    for (const [index, step] of STEPS.entries())
      await killBackupAfter(step, join(manager.folder, `kill${index}`));
    await waitForOnly(living.gateway, LEASE_SECONDS + 90);
    await reachWorker(living.engines);
  });

  it('is removed by the next run if its gateway was killed or never started', async () => {
    await manager.docker('kill', (await reachWorker()).gateway);
    const next = await reachWorker();
    await waitForOnly(next.gateway);
    assert.equal(await manager.docker('ps', '-a', '--format', '{{.Names}}'), `${next.gateway}\n`);
  });

  it('names the node that lacks its image or is drained, with the next step', async () => {
    const problems = async (fields?: object) => {
      const { unreached } = await openCluster(fields).reach(signal);
      return unreached.map(({ node, reason }) => `${node}: ${reason}`).join();
    };
    await manager.docker('tag', RELAY_IMAGE, 'own:1');
    assert.match(
      await problems({ relayImage: 'own:1' }),
      new RegExp(`^${worker.hostname}: .*own:1.*Set "relayImage"`),
    );
    await manager.docker('node', 'update', '--availability', 'drain', worker.hostname);
    const [, printed = ''] = /"docker ([^"]+)"/.exec(await problems()) ?? [];
    await manager.docker(...printed.split(' '));
    await reachWorker();
  });
});
