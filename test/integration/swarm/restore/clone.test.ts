import assert from 'node:assert/strict';
import { mkdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { RunningEngine } from '../../../programs/docker/engine';
import { startSwarm, type RunningSwarm } from '../../../programs/docker/swarm';
import { waitFor } from '../../../programs/wait';
import { CliWorkspace } from '../../cli/support/cliWorkspace';
import { onTerminal } from '../../cli/support/onTerminal';
import { outputSchemas } from '../../cli/support/outputSchemas';
import { inVolume, specOf, untilRunning } from '../support/adapterFixture';

const SERVICE = 'stop_grace_period: 1s\n    command: httpd -f -p 80 -h /data';

/** `web` has no data, but its image declares volumes. `db` mounts data in each way that a clone could share. */
const stackFile = (folder: string, release: string) => `
version: '3.8'
services:
  web:
    image: stateless:1
    ${SERVICE}
    environment: [RELEASE=${release}]
    networks: [default, proxy]
    volumes: ['scratch:/scratch']
    configs: [{ source: page, target: /data/index.html }]
    deploy:
      replicas: 2
      placement: { max_replicas_per_node: 1 }
      labels: [traefik.enable=true, traefik.http.routers.shop.entrypoints=web]
  db:
    image: shell:1
    ${SERVICE}
    ports: [{ target: 80, published: 8080, mode: host }]
    volumes: ['rows:/data', 'fixed:/fixed', 'bound:/bound', '${folder}/uploads:/uploads']
    secrets: [key]
    deploy: { endpoint_mode: dnsrr, placement: { constraints: [node.role==worker] } }
networks:
  proxy: { external: true }
volumes:
  rows: {}
  scratch: {}
  fixed: { name: fixed }
  bound: { driver_opts: { type: none, o: bind, device: ${folder}/bound } }
configs:
  page: { file: ./page }
secrets:
  key: { file: ./page }
`;
const DATA = ['/data/index.html', '/fixed/file', '/bound/file', '/uploads/file'];

describe('Docker Swarm: a clone of a stack @repeatable', function () {
  this.timeout(300_000);
  let swarms: RunningSwarm[] = [];
  let manager: RunningEngine;
  let worker: RunningEngine;
  let cli: CliWorkspace;
  let backup: string;
  let folder: string;

  async function run(args: string, exitCode: number): Promise<string> {
    const { code, out, err } = await cli.run(args.split(' '));
    assert.equal(code, exitCode, out + err);
    return (out + err).replace(/\s+/g, ' ');
  }

  async function exec(engine: RunningEngine, service: string, script: string): Promise<string> {
    const find = async () =>
      (await engine.docker('ps', '-q', '--filter', `name=^${service}\\.`)).trim() || undefined;
    const task = await waitFor(`a task of ${service}`, find, { timeoutMs: 60_000 });
    return engine.docker('exec', task, 'sh', '-c', script);
  }

  const write = (service: string, text: string) =>
    exec(worker, service, `echo ${text} | tee ${DATA.join(' ')}`);
  async function assertData(engine: RunningEngine, service: string, text: string): Promise<void> {
    const found = await exec(engine, service, `cat ${DATA.join(' ')}`);
    assert.equal(found, `${text}\n`.repeat(DATA.length));
  }

  async function deploy(stack: string, text: string): Promise<void> {
    const file = join(folder, 'stack.yaml');
    await writeFile(file, text);
    await manager.docker('stack', 'deploy', '--resolve-image', 'never', '-c', file, stack);
    await untilRunning(manager, `${stack}_web`, 2);
    await untilRunning(manager, `${stack}_db`, 1);
  }

  const production = async () => [
    await manager.docker('service', 'inspect', 'shop_web', 'shop_db'),
    await manager.docker('stack', 'ps', '-q', 'shop'),
  ];

  before(async () => {
    swarms = await Promise.all([1, 2].map(() => startSwarm(2, { workers: 1 })));
    const engines = swarms.flatMap((swarm) => swarm.engines);
    [manager = assert.fail(), worker = assert.fail()] = engines;
    folder = join(manager.folder, 'shop');
    for (const name of ['uploads', 'bound']) await mkdir(join(folder, name), { recursive: true });
    await writeFile(join(folder, 'page'), 'page');
    await manager.importBusybox('shell:1');
    await manager.docker('create', '--name', 'base', 'shell:1', 'true');
    await manager.docker('commit', '--change', 'VOLUME /empty /cache', 'base', 'stateless:1');
    await manager.docker('rm', 'base');
    const images = join(folder, 'images.tar');
    await manager.docker('save', '-o', images, 'shell:1', 'stateless:1');
    for (const engine of engines.slice(1)) await engine.docker('load', '-i', images);
    await manager.docker('network', 'create', '-d', 'overlay', 'proxy');
    await deploy('shop', stackFile(folder, 'good'));
    await write('shop_db', 'saved');
    for (const engine of [manager, worker]) await exec(engine, 'shop_web', 'date > /cache/file');
    cli = new CliWorkspace(join(manager.folder, 'operator'), { PASSPHRASE: 'a long passphrase' });
    const [prod = {}, other = {}] = swarms.map(({ engines: [first, second] }) => ({
      system: 'swarm',
      host: first?.host,
      engines: [{ host: second?.host }],
      folders: { include: [folder] },
      encryption: { passphrase: { env: 'PASSPHRASE' } },
    }));
    await cli.configure({ prod, other });
    const made = await cli.json(['backup', 'prod', '--no-part', 'images']);
    backup = outputSchemas.create.parse(made).backup.manifest.id;
  });
  after(() => Promise.all(swarms.map((swarm) => swarm.stop())));

  it('rolls back a stateless service whose replicas have volumes on two nodes', async () => {
    const saved = await specOf(manager, 'shop_web');
    await manager.docker('service', 'update', '--detach', '--env-add', 'RELEASE=bad', 'shop_web');
    for (const engine of [manager, worker]) {
      const isBad = async () => (await exec(engine, 'shop_web', 'echo $RELEASE')) === 'bad\n';
      await waitFor('the release', async () => (await isBad()) || undefined, { timeoutMs: 60_000 });
    }
    const text = await run(`restore ${backup} --only stack/shop --conflict replace --yes`, 0);
    assert.deepEqual(await specOf(manager, 'shop_web'), saved, text);
    for (const engine of [manager, worker])
      assert.equal(await exec(engine, 'shop_web', 'echo $RELEASE'), 'good\n');
  });

  it('runs next to the original with its own data, also when it is replaced', async () => {
    await write('shop_db', 'newer');
    const before = await production();
    const copy = `restore ${backup} --rename stack/shop=staging --yes`;
    const blocked = await run(copy, 3);
    const [answer = assert.fail(blocked)] =
      /(?<=To continue, run:.*)--answer \S+/.exec(blocked) ?? [];
    assert.doesNotMatch(blocked, /conflict/);
    await run(`${copy} ${answer}`, 0);
    await assertData(worker, 'staging_db', 'saved');
    assert.equal(await exec(worker, 'staging_db', 'cat /run/secrets/key'), 'page');
    assert.equal(await exec(worker, 'staging_web', 'wget -qO- http://db'), 'saved\n');
    const stacks = await manager.docker('stack', 'ls', '--format', '{{.Name}} {{.Services}}');
    assert.equal(stacks, 'shop 2\nstaging 2\n');
    const proxy = (await manager.docker('network', 'inspect', '-f', '{{.Id}}', 'proxy')).trim();
    const web = await manager.docker('service', 'inspect', 'staging_web');
    assert.doesNotMatch(web, new RegExp(`${proxy}|routers|shop`));

    assert.match(await run(`${copy} ${answer}`, 0), /already/);
    await write('staging_db', 'trial');
    await assertData(worker, 'shop_db', 'newer');
    const replaced = await run(`${copy} ${answer} --only stack/shop --conflict replace`, 0);
    await assertData(worker, 'staging_db', 'saved');
    const [goBack = assert.fail(replaced)] = /restore \w+ --go-back/.exec(replaced) ?? [];
    await run(`${goBack} --yes`, 0);
    await assertData(worker, 'staging_db', 'trial');

    await run(`${copy} ${answer} --conflict replace --answer withoutContainers=shop_web`, 0);
    const modes = ['stack', 'services', 'staging', '--format', '{{.Name}} {{.Replicas}}'];
    assert.match(await manager.docker(...modes), /^staging_db 1\/1\nstaging_web 0\/0/);
    const ownFile = stackFile(folder, 'next')
      .replace(/(?<=(proxy|fixed|bound): )\{.*/g, '{}')
      .replace('/uploads:', '/uploads-staging:')
      .replace('published: 8080', 'published: 8081');
    await deploy('staging', ownFile);
    assert.equal(await exec(worker, 'staging_web', 'echo $RELEASE'), 'next\n');
    const isUpdated = async () =>
      /8081/.test(await worker.docker('ps', '--filter', 'name=staging_db')) || undefined;
    await waitFor('the new task', isUpdated, { timeoutMs: 60_000 });
    await assertData(worker, 'staging_db', 'saved');
    await manager.docker('stack', 'rm', 'staging');
    for (const kind of ['service', 'config', 'secret'])
      assert.doesNotMatch(await manager.docker(kind, 'ls'), /staging/);
    await assertData(worker, 'shop_db', 'newer');
    assert.equal(await readFile(join(folder, 'bound/file'), 'utf8'), 'newer\n');
    assert.equal(await inVolume(worker, 'fixed', 'cat file'), 'newer\n');
    assert.deepEqual(await production(), before);
  });

  it('goes into another swarm only with its data, on the nodes that Enter accepts', async () => {
    const [first = assert.fail(), second = assert.fail()] = swarms[1]?.engines ?? [];
    const copy = `restore ${backup} --to other --rename stack/shop=trial`;
    const path = `--answer folder:${folder}=${folder}-elsewhere`;
    const refused = await run(`${copy} ${path} --yes`, 3);
    const answer = `--answer node:${worker.hostname}=${second.hostname}`;
    assert.match(refused, new RegExp(`To continue, run:.* ${answer}`));
    assert.doesNotMatch(refused, /To continue, run:.*--accept/);
    assert.equal(await first.docker('service', 'ls', '-q'), '');

    const { code, text } = await onTerminal(cli, `cluster-backup ${copy}`, [
      [/Another path.* to skip/, ''],
      [/Replacement for node.* to skip/, ''],
      [/name to confirm/, 'other'],
    ]);
    assert.equal(code, 0, text);
    await assertData(second, 'trial_db', 'saved');
    assert.equal(await exec(second, 'trial_web', 'wget -qO- http://db'), 'saved\n');
    assert.equal(await exec(first, 'trial_web', 'cat /data/index.html'), 'page');
  });
});
