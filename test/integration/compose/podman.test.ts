import assert from 'node:assert/strict';
import { mkdir, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { ensureCompose } from '../../programs/docker/compose';
import { startPodman, type RunningPodman } from '../../programs/docker/podman';
import { noLog } from '../../programs/log';
import { run } from '../../programs/processes';
import { CliWorkspace } from '../cli/support/cliWorkspace';
import { actions, SwarmFixture } from '../swarm/support/swarmFixture';

const PROJECT = `
services:
  db:
    image: shell:1
    command: [sleep, '1000']
    cpus: 0.5
    environment: { B: '2', A: '1' }
    volumes: ['db:/db', './files:/files']
    labels: { cluster-backup.dump: cat /db/sys/table }
volumes: { db: {} }
`;
/** Podman's own archive API loses owners, the top folder, and a folder called `sys`. */
const FILL = `for top in /db /files; do cd $top
  mkdir sys; echo rows > sys/table; ln sys/table hard; ln -s /etc/passwd link
  chown 70:71 . sys/table; chmod 750 .
done`;
const LIST = `find /db /files | sort | xargs stat -c '%N %F %u:%g %a %h'; cat /db/hard /files/hard`;

describe('Podman’s Docker-compatible socket @repeatable', () => {
  let podman: RunningPodman;
  let site: SwarmFixture;

  before(async () => {
    [podman, site] = await Promise.all([startPodman(), SwarmFixture.make()]);
  });

  after(async () => {
    await podman.stop();
    await site.remove();
  });

  it('brings a project back with its volume, its folder and their owners', async () => {
    const { docker, host } = podman;
    const folder = join(podman.folder, 'shop');
    const program = await ensureCompose(noLog);
    const env = { PATH: process.env['PATH'], HOME: podman.folder, DOCKER_HOST: host };
    const compose = (...args: string[]) => run(program, args, { cwd: folder, env });
    const inside = (script: string) => docker('exec', 'shop-db-1', 'sh', '-ec', script);
    await mkdir(folder);
    await writeFile(join(folder, 'compose.yaml'), PROJECT);
    await run('chown', ['33:34', join(folder, 'compose.yaml')]);
    await compose('up', '-d');
    await inside(FILL);
    const files = await inside(LIST);

    const backup = await site.backUp({ host }, undefined, 'consistent');
    await compose('down', '--volumes');
    await rm(folder, { recursive: true });
    const results = await site.restore(backup, { host });

    assert.deepEqual(
      results.filter(({ result }) => result !== 'done'),
      [],
    );
    assert.equal(await inside(LIST), files);
    assert.equal(await run('stat', ['-c', '%u:%g', join(folder, 'compose.yaml')]), '33:34\n');
    const containers = await docker('ps', '-aq');
    await compose('up', '-d');
    assert.equal(await docker('ps', '-aq'), containers);

    await inside('echo new > /db/newer; mkdir /files/newer; echo new > /files/newer/file');
    const choices = { conflict: 'replace' } as const;
    const plan = await site.plan(backup, { host }, { choices });
    assert.deepEqual(
      actions(plan).filter((action) => !action.endsWith(' leave')),
      ['volume/node1/shop_db update', `folder/node1${folder}/files update`],
    );
    await site.runPlan(backup, { host }, plan);
    assert.equal(await inside(LIST), files);
    assert.equal(await docker('volume', 'ls', '-q'), 'shop_db\n');
    assert.equal(await docker('ps', '-a', '--format', '{{.Names}}'), 'shop-db-1\n');
  });

  it('warns of a file whose owner is not found in a large folder', async () => {
    const folder = join(podman.folder, 'large');
    await mkdir(folder);
    await run('sh', ['-ec', 'touch before later; truncate -s 260M data'], { cwd: folder });
    const at = new CliWorkspace(join(podman.folder, 'cli'));
    await at.configure({ prod: { system: 'docker', host: podman.host } });
    const only = ['before', 'later'].flatMap((name) => ['--only', `config/node1${folder}/${name}`]);
    const { code, err } = await at.run(['backup', 'prod', ...only]);
    assert.equal(code, 0, err);
    assert.deepEqual(err.match(/\w+(?=\s+is\s+too\s+large)/g), ['later']);
  });
});
