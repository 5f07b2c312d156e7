import assert from 'node:assert/strict';
import { spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import type { Server } from 'node:http';
import { dirname, join } from 'node:path';
import { text } from 'node:stream/consumers';
import { startEngine, type RunningEngine } from '../../programs/docker/engine';
import { runInNode } from '../../programs/docker/labNode';
import { run } from '../../programs/processes';
import { waitFor } from '../../programs/wait';
import { importResticImage, useQuickResticKeys } from '../../programs/storage/restic';
import { startEngineRelay } from '../../support/swarm/engineRelay';
import { CliWorkspace } from '../cli/support/cliWorkspace';
import { ComposeMachine } from './support/composeMachine';

const NOBODY = '65534';
const FILL = `cd /data; mkdir a; echo old > a/file; ln a/file hard; ln -s /etc link; mkfifo pipe
  chown 12:34 a/file; chmod 4750 a/file; head -c 3000000 /dev/urandom > large
  truncate -s 2M a/sparse; echo end >> a/sparse`;
const ALL_RESTORED = /^OK .* restored and compared .*: 2 volumes, 2 folders\./;

const project = (outside: string) => `services:
  web:
    image: shell:1
    network_mode: none
    command: [sh, -c, 'trap exit TERM; sleep 10000 & wait']
    volumes: ['data:/data', 'linked:/linked', './site:/site', './notes:/notes']
volumes:
  data: {}
  linked: { driver_opts: { type: none, o: bind, device: '${outside}' } }
`;

describe('A rehearsal by a user who may only run docker', function () {
  this.timeout(300_000);
  useQuickResticKeys();
  let engine: RunningEngine;
  let machine: ComposeMachine;
  let cli: CliWorkspace;
  let relay: Server;
  let child: ChildProcess;
  let backup: string;
  let objectsBefore: string[];
  /** The requests for new containers. */
  let created: string[] = [];
  /** Is called once, when a temporary volume has been written. */
  let beforeReadingBack: ((volume: string) => void) | undefined;

  const socket = () => join(machine.site.folder, 'docker.sock');
  const inVolumes = (...names: string[]) => join(engine.dataRoot, 'volumes', ...names);
  const inWeb = (script: string) => engine.docker('exec', 'shop-web-1', 'sh', '-ec', script);
  const configure = (fields: object = {}) =>
    cli.configure({ shop: { system: 'docker', host: `unix://${socket()}`, ...fields } });
  const objects = async () => [
    ...(await machine.containers()),
    await engine.docker('volume', 'ls', '--quiet'),
    await engine.docker('images', '--quiet'),
  ];

  async function asUser(...args: string[]) {
    await run('chown', ['-R', NOBODY, cli.folder, socket()]);
    const user = [`--reuid=${NOBODY}`, `--regid=${NOBODY}`, '--clear-groups'];
    // The repository and the test programs may be in a folder that only root can enter.
    user.push('--inh-caps=+dac_override', '--ambient-caps=+dac_override');
    const env = cli.environment({ HOME: cli.folder, TMPDIR: cli.folder });
    const started = spawn('setpriv', [...user, process.execPath, cli.script, ...args], {
      env,
      cwd: cli.folder,
    });
    child = started;
    const [out, err] = await Promise.all([
      text(started.stdout),
      text(started.stderr),
      once(started, 'close'),
    ]);
    return { code: started.exitCode, out, said: (out + err).replace(/\s+/g, ' ') };
  }

  async function backUp(): Promise<string> {
    const { code, out, said } = await asUser('backup', 'shop', '--no-part', 'images', '--json');
    assert.equal(code, 0, said);
    return (JSON.parse(out) as { backup: { manifest: { id: string } } }).backup.manifest.id;
  }

  function rehearse(id = backup) {
    created = [];
    return asUser('verify', id, '--restore');
  }

  function onCreate(body: string): string {
    created.push(body);
    const [, volume] = /"Source":"([0-9a-f]{64})".*"Target":"\/v","ReadOnly":true/.exec(body) ?? [];
    if (volume === undefined) return body;
    beforeReadingBack?.(volume);
    beforeReadingBack = undefined;
    return body;
  }

  async function assertOnlyTemporaryVolumesUsed(id: string): Promise<void> {
    await inWeb(`echo ${id} | tee /data/a/file /linked/file /site/page /notes`);
    const { said } = await rehearse(id);
    assert.match(said, ALL_RESTORED);
    assert.match(said, /Temporary volumes on node1 were used\. Not tried: containers/);
    assert.doesNotMatch(said, /\broot\b/);
    assert.equal(
      await inWeb('cat /data/a/file /linked/file /site/page /notes'),
      `${id}\n`.repeat(4),
    );
    for (const body of created) {
      assert.doesNotMatch(
        body,
        /"Source":"[^"]*(shop_|\/srv\/)|com\.docker\.compose|DriverConfig|Port/,
      );
      assert.match(body, /"NetworkMode":"none"/);
    }
  }

  before(async () => {
    engine = await startEngine({ hostname: 'node1' });
    await runInNode(engine.node, 'mount', '-t', 'tmpfs', '-o', 'size=32m', 'none', inVolumes());
    // Only the engine sees that disk, so it must not be recognized as a local engine.
    rmSync(join(engine.dataRoot, 'engine-id'), { force: true });
    await Promise.all([engine.importBusybox('shell:1'), importResticImage(engine)]);
    machine = await ComposeMachine.make(engine);
    await run('chmod', ['755', machine.site.folder]);
    await machine.write({ 'shop/site/page': 'old', 'shop/notes': 'old', 'outside/file': 'old' });
    await machine.up('shop', project(machine.path('outside')));
    await inWeb(FILL);
    relay = await startEngineRelay(socket(), engine.host, {
      create: onCreate,
      reply: (body) => body,
    });
    cli = new CliWorkspace(join(machine.site.folder, 'cli'), { PASSPHRASE: 'a long passphrase' });
    await configure();
    backup = await backUp();
    objectsBefore = await objects();
  });
  afterEach(async () => {
    assert.deepEqual(await objects(), objectsBefore);
    await configure();
  });
  after(async () => {
    relay.close();
    await engine.stop();
    await machine.site.remove();
  });

  it('restores volumes, folders and files, and leaves the real ones alone', () =>
    assertOnlyTemporaryVolumesUsed(backup));

  it('fails if other data comes back', async () => {
    beforeReadingBack = (volume) =>
      writeFileSync(`/proc/${engine.pid()}/root${inVolumes(volume, '_data', 'large')}`, 'other');
    assert.match(
      (await rehearse()).said,
      /^FAILED .* differs from the backup: volume\/node1\/shop_data/,
    );
  });

  it('deletes its volume when it is cancelled', async () => {
    beforeReadingBack = () => child.kill('SIGINT');
    assert.equal((await rehearse()).code, 130);
  });

  it('is ignored by a backup, and the next rehearsal cleans up after a kill', async () => {
    const written = new Promise<string>((resolve) => (beforeReadingBack = resolve));
    const killed = rehearse();
    const volume = await written;
    const rehearsing = child;
    rehearsing.kill('SIGSTOP');
    const concurrent = await backUp().finally(() => rehearsing.kill('SIGKILL'));
    await killed;
    assert.ok((await engine.docker('volume', 'ls')).includes(volume));
    const { said } = await asUser('ls', concurrent, 'volume/node1/');
    assert.ok(said.includes('shop_data') && !said.includes(volume.slice(0, 12)), said);
    assert.match((await rehearse()).said, ALL_RESTORED);
  });

  it('leaves out a volume that would fill the disk, and says so', async () => {
    await inWeb('head -c 25000000 /dev/zero > /data/filler');
    const { code, said } = await rehearse().finally(() => inWeb('rm /data/filler'));
    assert.equal(code, 4, said);
    assert.match(said, /^PARTIAL .*1 volume, 2 folders.*shop_data \(it needs about .* can spare/);
    assert.match((await asUser('status', '--deep')).said, /was partly done .*shop_data/);
  });

  it('writes nothing if the free space is not known', async () => {
    const encryption = { passphrase: { env: 'PASSPHRASE' } };
    // This image has no restic, so no helper starts.
    await configure({ incremental: { image: 'shell:1' }, encryption });
    const { code, said } = await rehearse();
    assert.equal(code, 1, said);
    assert.match(said, /the free space is not known/);
    assert.doesNotMatch(created.join(), /"ReadOnly":false/);
  });

  it('restores an incremental backup', async () => {
    await configure({ incremental: true, encryption: { passphrase: { env: 'PASSPHRASE' } } });
    await assertOnlyTemporaryVolumesUsed(await backUp());
  });

  it('restores the data of a swarm, and says what its services need', async () => {
    await machine.initSwarm();
    await configure({ system: 'swarm' });
    const { said } = await rehearse(await backUp());
    assert.match(said, /^OK .*2 volumes.*Services, configs and secrets were not tried .* root/);
  });
});

describe('A rehearsal of a swarm as root', function () {
  this.timeout(300_000);
  let engine: RunningEngine;
  let reserved: RunningEngine;
  let machine: ComposeMachine;
  let cli: CliWorkspace;

  const starts = () => readFileSync(machine.path('app/starts'), 'utf8');

  async function assertStartsNothing(fields: object, title: RegExp): Promise<void> {
    const folders = { include: [machine.path('app')] };
    await cli.configure({ prod: { system: 'swarm', host: engine.host, folders, ...fields } });
    const before = starts();
    const { code, out, err } = await cli.run(['verify', 'prod', '--restore', '--verbose']);
    assert.equal(starts(), before);
    assert.equal(code, 0, out + err);
    assert.match(out, /^OK .*\b3 services/);
    assert.match(err, title);
  }

  before(async () => {
    [engine, reserved] = await Promise.all([startEngine({ hostname: 'node1' }), startEngine()]);
    // No registry has this image, so the backup contains it.
    await engine.importBusybox('app:1');
    machine = await ComposeMachine.make(engine);
    await machine.initSwarm();
    await machine.write({ 'app/starts': '' });
    const mounts = [
      `--mount=type=bind,source=${machine.path('app')},target=/app`,
      `--mount=type=bind,source=${engine.socket},target=/docker.sock`,
      '--mount=source=data,target=/data',
    ];
    for (const mode of ['replicated', 'global', 'global-job']) {
      const rest = mode === 'global-job' ? 'true' : 'trap exit TERM; sleep 10000 & wait';
      const options = ['--detach', '--no-resolve-image', `--name=${mode}`, `--mode=${mode}`];
      const command = ['sh', '-c', `hostname | tee -a /data/starts >> /app/starts; ${rest}`];
      await engine.docker('service', 'create', ...options, ...mounts, 'app:1', ...command);
    }
    const haveStarted = () => Promise.resolve(starts().split('\n').length > 3 || undefined);
    await waitFor('the tasks', haveStarted, { timeoutMs: 120_000 });
    const PATH = `${dirname(engine.program)}:${process.env['PATH'] ?? ''}`;
    cli = new CliWorkspace(join(machine.site.folder, 'cli'), { PATH });
    const folders = { include: [machine.path('app')] };
    await cli.configure({ prod: { system: 'swarm', host: engine.host, folders } });
    await cli.json(['backup', 'prod']);
  });
  after(async () => {
    await Promise.all([engine.stop(), reserved.stop()]);
    await machine.site.remove();
  });

  it('starts no service or job on its own engine, although it has their image', () =>
    assertStartsNothing({}, /into a Docker engine of its own/));

  it('starts none on a reserved engine that sees the same folders', async () => {
    const policy = { rehearse: { every: '1M', host: reserved.host } };
    await assertStartsNothing({ policy }, /into the Docker engine at/);
    const starting = ['--filter=type=container', '--filter=event=start'];
    assert.equal(await reserved.docker('events', '--since=10m', '--until=0s', ...starting), '');
  });
});
