import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { copyFile, mkdir, mkdtemp, open, readFile, readdir, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { createServer, type Server } from 'node:http';
import { type AddressInfo, connect } from 'node:net';
import { dirname, join } from 'node:path';
import { buffer } from 'node:stream/consumers';
import { gunzipSync } from 'node:zlib';
import { extract } from 'tar-stream';
import { z } from 'zod';
import { startRehearsalSystem } from '../../../src/systems/consul/rehearsal';
import { type RunningConsul, startConsul } from '../../programs/consul/server';
import { type RunningEngine, startEngine } from '../../programs/docker/engine';
import { runInNode } from '../../programs/docker/labNode';
import { startSwarm } from '../../programs/docker/swarm';
import { temporaryFolder } from '../../programs/folders';
import { run } from '../../programs/processes';
import { waitFor } from '../../programs/wait';
import { startFaultProxy } from '../../support/faultProxy';
import { snapOf } from '../../support/snapshots/archives';
import { encode } from '../../support/snapshots/msgpack';
import { context } from '../consul/support';
import { outputSchemas } from './support/outputSchemas';
import { importResticImage } from '../../programs/storage/restic';
import { CliWorkspace } from './support/cliWorkspace';

const shown = z.object({
  backup: z.object({
    manifest: z.object({
      drill: z.object({ result: z.string(), seconds: z.number(), code: z.string().optional() }),
    }),
  }),
});

/** Puts a field at the start of a snapshot's header, as a newer Consul might. Consul skips fields that it does not know. */
async function withNewHeader(snapshot: Buffer): Promise<Buffer> {
  const tar = extract();
  tar.end(gunzipSync(snapshot));
  const members: Buffer[] = [];
  for await (const entry of tar) members.push(await buffer(entry));
  const [meta, state] = members;
  assert.ok(meta && state);
  const newer = Buffer.concat([Buffer.of(0x82), encode('Epoch'), encode(1), state.subarray(1)]);
  return snapOf(newer, { ...(JSON.parse(meta.toString()) as object), Size: newer.length });
}

const LICENCE = 'first-line\\n\nsecond-line';
const REQUIRE_LICENCE = `[ "$CONSUL_LICENSE" = '${LICENCE}' ] || { echo 'error initializing license'; exit 1; }`;

/** A script that needs a licence and the setting `grpc_tls`, and then runs this Consul without that setting. */
const enterpriseStandIn = (program: string) => `#!/bin/sh
[ "$1" != version ] || { echo 'Consul v1.14.0+ent'; exit; }
${REQUIRE_LICENCE}
grep -q '"grpc_tls":-1' "\${2#*=}" || { echo 'port 8503: address already in use'; exit 1; }
sed -i 's/,"grpc_tls":-1//; s/"peering":{"enabled":false},//' "\${2#*=}"
exec ${program} "$@"
`;

describe('A rehearsed restore of Consul @repeatable', function () {
  this.timeout(300_000);
  let consul: RunningConsul;
  let folder: Awaited<ReturnType<typeof temporaryFolder>>;
  /** Listens at the Consul address in the environment. A rehearsal must not send it any request. */
  let trap: Server;
  const trapped: string[] = [];
  let env: Record<string, string>;

  before(async () => {
    consul = await startConsul({ datacenter: 'berlin', config: { connect: { enabled: true } } });
    folder = await temporaryFolder('cli-rehearse');
    trap = createServer((request, response) => {
      trapped.push(request.url ?? '');
      response.end('{}');
    }).listen(0, '127.0.0.1');
    await new Promise((resolve) => trap.once('listening', resolve));
    env = {
      PATH: `${dirname(consul.program)}:${process.env['PATH'] ?? ''}`,
      CONSUL_HTTP_ADDR: `http://127.0.0.1:${(trap.address() as AddressInfo).port}`,
      DOCKER_HOST: `unix://${folder.path}/no-docker.sock`,
      CONSUL_HTTP_TOKEN: 'a-token-of-the-environment',
    };
    for (let n = 0; n < 50; n++) await consul.request('PUT', `/v1/kv/app/${n}`, { body: `${n}` });
    const query = { Name: 'find-web', Service: { Service: 'web' } };
    await consul.request('POST', '/v1/query', { body: JSON.stringify(query) });
  });
  after(async () => {
    trap.close();
    await consul.stop();
    await folder.remove();
  });

  const backedUp = async (
    name: string,
  ): Promise<{ at: CliWorkspace; id: string; path: string }> => {
    const at = new CliWorkspace(join(folder.path, name), env);
    await at.configure({ prod: { system: 'consul', address: consul.address } });
    const made = outputSchemas.create.parse(await at.json(['backup', 'prod'])).backup;
    return { at, id: made.manifest.id, path: made.path };
  };

  it('reports success and the duration, and contacts no other Consul', async () => {
    const { at, id } = await backedUp('one');
    // From here on, the cluster itself is unreachable.
    await at.configure({ prod: { system: 'consul', address: env['CONSUL_HTTP_ADDR'] ?? '' } });
    const { code, out, err } = await at.run(['verify', 'prod', '--restore']);
    assert.equal(code, 0, err);
    assert.match(out, /^OK .*restored and compared in [\d.]+ s/);
    assert.deepEqual(trapped, []);
    const { drill } = shown.parse(await at.json(['show', id])).backup.manifest;
    assert.equal(drill.result, 'ok');
    assert.ok(drill.seconds > 0);
  });

  it('succeeds for a snapshot that only Consul understands, which is also kept and restored', async () => {
    const at = new CliWorkspace(join(folder.path, 'newer'), env);
    const proxy = await startFaultProxy(consul.address);
    try {
      const body = await withNewHeader((await consul.request('GET', '/v1/snapshot')).body);
      const when = (method: string, path: string) =>
        method === 'GET' && path.startsWith('/v1/snapshot');
      proxy.inject({ kind: 'answer', status: 200, body }, { when, times: 1 });
      await at.configure({ prod: { system: 'consul', address: proxy.address } });
      const expectRun = async (args: string[], exit: number, text: RegExp) => {
        const { code, out, err } = await at.run(args);
        assert.equal(code, exit, err);
        assert.match(out + err, text);
      };
      await expectRun(['backup', 'prod'], 0, /can't show or compare its objects/);
      await expectRun(['verify', 'prod', '--restore'], 0, /^OK .* restored in [^]*not compared/);
      await expectRun(['diff', 'prod'], 3, /contents\.notUnderstood/);
      await consul.request('DELETE', '/v1/kv/app/7');
      await expectRun(['restore', 'prod', '--to', 'prod', '--yes'], 4, /not compared/);
      assert.equal((await consul.request('GET', '/v1/kv/app/7?raw')).body.toString(), '7');
    } finally {
      await proxy.close();
    }
  });

  it('gives a stand-in for Consul Enterprise 1.14 its licence, and no gRPC port', async () => {
    const { at, id } = await backedUp('enterprise');
    await writeFile(join(at.folder, 'consul'), enterpriseStandIn(consul.program), { mode: 0o755 });
    await writeFile(join(at.folder, 'licence'), `${LICENCE}\n`);
    const PATH = `${at.folder}:${env['PATH'] ?? ''}`;
    assert.match(
      (await at.run(['verify', id, '--restore'], { PATH })).err,
      /Set CONSUL_LICENSE_PATH/,
    );
    const CONSUL_LICENSE_PATH = join(at.folder, 'licence');
    const { code, err } = await at.run(['verify', id, '--restore'], { PATH, CONSUL_LICENSE_PATH });
    assert.equal(code, 0, err);
  });

  it('hides this machine from Consul, and says so where it cannot', async () => {
    const { at, id } = await backedUp('isolated');
    const bin = join(at.folder, 'bin');
    const mark = join(at.folder, 'mark');
    await mkdir(bin);
    const marking = `#!/bin/sh\n[ "$1" != agent ] || touch ${mark}\nexec ${consul.program} "$@"\n`;
    await writeFile(join(bin, 'consul'), marking, { mode: 0o755 });
    const rehearse = async () => {
      const PATH = `${bin}:${env['PATH'] ?? ''}`;
      const { code, err } = await at.run(['verify', id, '--restore', '--verbose'], { PATH });
      return { code, isMarked: existsSync(mark), isSaid: err.includes("can't be isolated") };
    };
    assert.deepEqual(await rehearse(), { code: 0, isMarked: false, isSaid: false });
    await writeFile(join(bin, 'unshare'), '#!/bin/sh\nexit 1\n', { mode: 0o755 });
    assert.deepEqual(await rehearse(), { code: 0, isMarked: true, isSaid: true });
  });

  it('answers nobody without its keys on any port, where it cannot be isolated', async () => {
    const own = join(folder.path, 'keys');
    await mkdir(own, { mode: 0o700 });
    await writeFile(join(own, 'unshare'), '#!/bin/sh\nexit 1\n', { mode: 0o755 });
    const report = { facts: {}, counts: {} };
    const options = { folder: own, report, env: { ...env, PATH: `${own}:${env['PATH'] ?? ''}` } };
    const system = await startRehearsalSystem(
      options as unknown as Parameters<typeof startRehearsalSystem>[0],
      context(),
    );
    try {
      const { ports } = JSON.parse(await readFile(join(own, 'consul.json'), 'utf8')) as {
        ports: { http: number; https?: number; server: number; serf_lan: number };
      };
      const api = `127.0.0.1:${ports.https ?? ports.http}`;
      const getKeys = ['kv', 'get', '-recurse', `-ca-file=${own}/consul-agent-ca.pem`];
      await assert.rejects(run(consul.program, ['kv', 'get', '-recurse', `-http-addr=${api}`]));
      await assert.rejects(run(consul.program, [...getKeys, `-http-addr=https://${api}`]));
      const certificate = `${own}/dc1-server-consul-0`;
      const keys = [`-client-cert=${certificate}.pem`, `-client-key=${certificate}-key.pem`];
      await run(consul.program, [...getKeys, `-http-addr=https://${api}`, ...keys]);

      // A plain RPC connection begins with the byte 0.
      const ping = [{ ServiceMethod: 'Status.Ping', Seq: 0 }, {}].map((part) => encode(part));
      const rpc = connect(ports.server, '127.0.0.1').on('error', () => undefined);
      rpc.write(Buffer.concat([Buffer.of(0), ...ping]));
      const isAnswered = await new Promise((resolve) => {
        rpc.on('data', () => resolve(true)).on('close', () => resolve(false));
      });
      rpc.destroy();
      assert.equal(isAnswered, false);

      const joined = await consul.request('PUT', `/v1/agent/join/127.0.0.1:${ports.serf_lan}`);
      assert.match(joined.body.toString(), /encrypt/i);
    } finally {
      await system.stop();
    }
  });

  it('fails for a damaged backup, and records that in its manifest', async () => {
    const { at, id, path } = await backedUp('two');
    const file = await open(path, 'r+');
    await file.write(Buffer.from('damage'), 0, 6, 200);
    await file.close();
    const { code, err } = await at.run(['verify', id, '--restore']);
    assert.equal(code, 3, err);
    assert.match(err, /The restore rehearsal of .* failed/);
    const { drill } = shown.parse(await at.json(['show', id])).backup.manifest;
    assert.equal(drill.result, 'damaged');
  });

  it('fails if there is neither a Consul program nor Docker', async () => {
    const { at, id } = await backedUp('three');
    const none = { PATH: '/nowhere', DOCKER_HOST: 'unix:///nowhere/docker.sock' };
    const { code, err } = await at.run(['verify', id, '--restore'], none);
    assert.equal(code, 1, err);
    assert.match(err, /\[consul\.noScratch\]/);
  });

  it('uses the Consul image if there is no program or no isolation, and names the image to pull', async () => {
    const { at, id } = await backedUp('five');
    const engine = await startEngine({ args: ['--userland-proxy=true'] });
    try {
      const own = ['CLUSTER_BACKUP_HOME', 'CLUSTER_BACKUP_CONFIG'];
      const words = [
        ...own.map((name) => `${name}=${at.environment()[name] ?? ''}`),
        `PATH=${at.folder}`,
        `CONSUL_LICENSE=${LICENCE}`,
        `DOCKER_HOST=${engine.host}`,
        `HOME=${folder.path}`,
        // Files left by a killed rehearsal are deleted with the test's folder.
        `TMPDIR=${folder.path}`,
      ];
      // Runs on the engine's machine.
      const program = [
        '/usr/bin/env',
        '-i',
        ...words,
        process.execPath,
        at.script,
        'verify',
        id,
        '--restore',
      ];
      const rehearse = () => runInNode(engine.node, ...(program as [string, ...string[]]));
      await assert.rejects(rehearse(), new RegExp(`docker pull consul:${consul.version}`));

      await packConsul(engine, consul.program, `mirror.test/consul:${consul.version}`);
      assert.match(await rehearse(), /^OK /);
      assert.equal(await engine.docker('ps', '--all', '--quiet'), '');

      // This PATH lacks unshare, so the next rehearsal needs the container too.
      await writeFile(join(at.folder, 'consul'), `#!/bin/sh\nexec ${consul.program} "$@"\n`, {
        mode: 0o755,
      });
      const { process: killed, pid } = await engine.node.start(program[0] ?? '', program.slice(1));
      const isThere = async () => (await engine.docker('ps', '--quiet')) !== '' || undefined;
      await waitFor('its container', isThere, {
        timeoutMs: 120_000,
        everyMs: 10,
        giveUp: () => (killed.ended() ? killed.output() : undefined),
      });
      const container = (await engine.docker('ps', '--quiet')).trim();
      const inspected = await engine.docker('inspect', container);
      assert.doesNotMatch(inspected, /second-line/);
      assert.match(inspected, /"NetworkMode": "none"/);
      process.kill(pid, 'SIGKILL');
      const isGone = async () =>
        (await engine.docker('ps', '--all', '--quiet')) === '' || undefined;
      await waitFor('its container to go with it', isGone, { timeoutMs: 60_000 });
    } finally {
      await engine.stop();
    }
  });

  it('leaves neither a server nor a file of the backup behind when it is killed @once', async () => {
    const { at, id } = await backedUp('four');
    const temporary = join(at.folder, 'tmp');
    await mkdir(temporary);
    const { child, result } = at.start(['verify', id, '--restore'], { env: { TMPDIR: temporary } });
    const files = () => readdir(temporary, { recursive: true });
    const has = async (name: string) => (await files()).some((path) => path.endsWith(name));
    await waitFor('its server to begin', async () => (await has('raft.db')) || undefined, {
      timeoutMs: 120_000,
      everyMs: 10,
      giveUp: () => (child.exitCode === null ? undefined : 'it ended before'),
    });
    child.kill('SIGKILL');
    await result;
    const isGone = async () => (await files()).length === 0 || undefined;
    await waitFor('all of it to be gone', isGone, { timeoutMs: 60_000 });
    assert.equal(await run('sh', ['-c', `pgrep -f "$0/[c]luster" || true`, temporary]), '');
  });
});

/** Builds an image with this Consul and its libraries. It starts only with the licence. */
async function packConsul(engine: RunningEngine, program: string, name: string): Promise<void> {
  const root = join(engine.folder, 'image');
  await mkdir(join(root, 'bin'), { recursive: true });
  await copyFile(program, join(root, 'bin', 'real'));
  const script = `#!/bin/sh\n${REQUIRE_LICENCE}\nexec /bin/real "$@"\n`;
  await writeFile(join(root, 'bin', 'consul'), script, { mode: 0o755 });
  const linked = await run('ldd', [program]).catch(() => '');
  const libraries = linked.match(/\/\S+(?= \()/g) ?? [];
  if (libraries.length > 0) await run('cp', ['--parents', '-L', ...libraries, root]);
  await engine.importBusybox('shell:1');
  await engine.docker('create', '--name', 'packed', 'shell:1');
  await engine.docker('cp', `${root}/.`, 'packed:/');
  await engine.docker('commit', 'packed', name);
  await engine.docker('rm', 'packed');
}

describe('A rehearsed restore of a swarm @repeatable', function () {
  this.timeout(300_000);

  it('restores definitions and volumes into a temporary engine, and deletes that engine', async () => {
    const folder = await temporaryFolder('cli-rehearse-swarm');
    const engine = await startEngine({ hostname: 'manager1' });
    // Other tests rehearse at the same time. The name is short, because it is in the path of sockets.
    const env = { TMPDIR: await mkdtemp(join(tmpdir(), 'cb')) };
    try {
      const at = new CliWorkspace(join(folder.path, 'one'), {
        PATH: `${dirname(engine.program)}:${process.env['PATH'] ?? ''}`,
      });
      await at.configure({ prod: { system: 'swarm', host: engine.host } });
      const create = async () =>
        outputSchemas.create.parse(await at.json(['backup', 'prod'])).backup.manifest.id;
      const empty = await create();
      await engine.docker('swarm', 'init', '--advertise-addr', engine.address);
      await engine.importBusybox('shell:1');
      const fill =
        'mkdir -p /v/a; echo kept > /v/a/file; ln -s a/file /v/link; chmod 4750 /v/a/file';
      await engine.docker('run', '--rm', '-v', 'data:/v', 'shell:1', 'sh', '-c', fill);
      const key = join(folder.path, 'key');
      await writeFile(key, 'a secret');
      await engine.docker('secret', 'create', 'key', key);
      await engine.docker('config', 'create', 'settings', key);
      await engine.docker('network', 'create', '--driver', 'overlay', 'inner');
      await engine.docker(
        'service',
        'create',
        '--detach',
        '--name',
        'web',
        '--replicas',
        '0',
        '--secret',
        'key',
        '--publish',
        '80',
        '--config',
        'settings',
        '--network',
        'inner',
        '--mount',
        'source=data,target=/v',
        'shell:1',
      );
      const id = await create();
      // From here on, the cluster is unreachable.
      await engine.stopDaemon();
      const files = await at.backupFolderFiles();
      const { code, out, err } = await at.start(['verify', id, '--restore'], { env }).result;
      assert.equal(code, 0, err);
      assert.match(out, /^OK .* s: .*\b1 volume, 1 service\.$/m);
      assert.deepEqual(await at.backupFolderFiles(), files, 'a rehearsal makes no backup');
      const nothing = await at.start(['verify', empty, '--restore'], { env }).result;
      assert.notEqual(nothing.code, 0);
      assert.match(nothing.err, /Nothing was rehearsed/);
      assert.doesNotMatch(nothing.out, /^OK/);
      const found = await at.json(['show', id]);
      assert.equal(shown.parse(found).backup.manifest.drill.result, 'ok');
      const left = await run('sh', ['-c', 'pgrep -af "$0/[c]luster" || true', env.TMPDIR]);
      assert.equal(left, '');
    } finally {
      await rm(env.TMPDIR, { recursive: true });
      await engine.stop();
      await folder.remove();
    }
  });

  it('restores the volumes of each node in turn, and touches nothing outside of them', async () => {
    const folder = await temporaryFolder('cli-rehearse-nodes');
    const swarm = await startSwarm(2, { workers: 1 });
    try {
      const [manager, worker] = swarm.engines;
      assert.ok(manager && worker);
      const [first = manager] = [manager, worker].sort((a, b) =>
        a.hostname < b.hostname ? -1 : 1,
      );
      const outside = join(folder.path, 'outside');
      await mkdir(outside);
      await writeFile(join(outside, 'file'), 'when it was backed up');
      const at = `type=none,o=bind,device=${outside}`.split(',').flatMap((o) => ['--opt', o]);
      await first.docker('volume', 'create', ...at, 'linked');
      for (const engine of swarm.engines) {
        await engine.importBusybox('shell:1');
        const fill = `echo ${engine.hostname} > /v/who`;
        await engine.docker('run', '--rm', '-v', 'cache:/v', 'shell:1', 'sh', '-c', fill);
      }
      const place = new CliWorkspace(join(folder.path, 'one'), {
        PATH: `${dirname(manager.program)}:${process.env['PATH'] ?? ''}`,
      });
      const engines = [{ host: worker.host, node: worker.hostname }];
      await place.configure({ prod: { system: 'swarm', host: manager.host, engines } });
      const { id } = outputSchemas.create.parse(await place.json(['backup', 'prod'])).backup
        .manifest;
      await writeFile(join(outside, 'file'), 'written since');
      const { code, out, err } = await place.run(['verify', id, '--restore']);
      assert.equal(await readFile(join(outside, 'file'), 'utf8'), 'written since');
      assert.equal(code, 0, err);
      assert.match(out, /^OK .*\b3 volumes/);
      assert.doesNotMatch(err, /Not rehearsed/);

      for (const engine of swarm.engines) await importResticImage(engine);
      const onNodes = await place.run(['verify', id, '--restore'], { PATH: '/nowhere' });
      assert.match(onNodes.out, /^OK .*: 3 volumes/, onNodes.err);
      assert.match(onNodes.err, /Temporary volumes on \S+ and \S+ were used/);
      assert.equal(await readFile(join(outside, 'file'), 'utf8'), 'written since');
    } finally {
      await swarm.stop();
      await folder.remove();
    }
  });
});
