import assert from 'node:assert/strict';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { startEngine, type RunningEngine } from '../../../programs/docker/engine';
import { waitFor } from '../../../programs/wait';
import { followExample } from '../../../support/examples';
import { linesOf, printedBlock } from '../../../support/printedCommands';
import { ComposeMachine } from '../../compose/support/composeMachine';
import { inVolume } from '../../swarm/support/adapterFixture';
import { CliWorkspace } from '../support/cliWorkspace';
import { runPrinted, sectionOf } from '../support/docsCommands';
import { type Answer, onTerminal } from '../support/onTerminal';
import { outputSchemas } from '../support/outputSchemas';
import { blocksOf } from '../support/pageReader';

const PROJECT = `services:
  web:
    image: shell:1
    command: sleep 1000
    stop_grace_period: 0s
    volumes: ['data:/data', 'cache:/cache', './uploads:/uploads']
volumes: { data: {}, cache: {} }
`;
const STACK = `version: '3.8'
services:
  db:
    image: shell:1
    command: sleep 1000
    stop_grace_period: 1s
    volumes: ['db:/data']
    deploy: { placement: { constraints: [node.hostname==w1] } }
volumes: { db: {} }
`;

async function typeIn(cli: CliWorkspace, line: string, answers: Answer[]): Promise<string> {
  const env = { TERM: 'dumb', NO_COLOR: '1' };
  const { code, text } = await onTerminal(cli, line, answers, env);
  assert.equal(code, 0, text);
  return text;
}

describe('The page about Compose, with its commands as printed', () => {
  let machine: ComposeMachine;
  let cli: CliWorkspace;
  const type = (line: string) => typeIn(cli, line, [[/confirm: /, 'shop']]);
  const inWeb = (script: string) => machine.engine.docker('exec', 'shop-web-1', 'sh', '-c', script);
  const configure = (fields: object = {}) =>
    cli.configure({ shop: { system: 'docker', host: machine.engine.host, ...fields } });

  before(async () => {
    machine = await ComposeMachine.make();
    await machine.up('shop', PROJECT);
    await inWeb('echo saved | tee /data/file /cache/file /uploads/file');
    cli = new CliWorkspace(join(machine.site.folder, 'cli'));
    await configure();
  });
  after(() => machine.remove());

  it('backs up and restores a project', async () => {
    await followExample('docs/compose.md', 'cluster-backup backup shop', type);
    await inWeb('echo changed >/data/file');
    await followExample(
      'docs/compose.md',
      'cluster-backup restore shop --only project/shop --conflict replace',
      type,
    );
    assert.equal(await inWeb('cat /data/file'), 'saved\n');
  });

  it('restores a volume and a folder', async () => {
    await inWeb('echo changed | tee /data/file /uploads/file');
    await runPrinted(cli, [
      printedBlock('docs/compose.md', 'Restore a volume or a folder', { '/srv': machine.srv }),
    ]);
    assert.equal(await inWeb('cat /data/file /uploads/file'), 'saved\nsaved\n');
  });

  it('restores a project as the general page says', async () => {
    await inWeb('echo changed >/data/file');
    const [, project = ''] = linesOf(printedBlock('docs/restore.md', 'Restore one object'));
    await type(project);
    assert.equal(await inWeb('cat /data/file'), 'saved\n');
  });

  it('makes a consistent backup', async () => {
    await type(printedBlock('docs/compose.md', 'Pause containers for a consistent backup'));
    const [newest] = outputSchemas.list.parse(await cli.json(['list', 'shop'])).backups;
    assert.equal(newest?.manifest.mode, 'consistent');
  });

  it('leaves out a volume', async () => {
    const blocks = await blocksOf('docs/compose.md', {}, 'Leave out a volume');
    await configure(JSON.parse(`{${blocks('jsonc').join()}}`) as object);
    await followExample(
      'docs/compose.md',
      'cluster-backup backup shop --quiet && cluster-backup status shop --verbose',
      // With the long path of the temporary folder, the table does not fit 80 columns.
      (line) => type(`stty cols 250; ${line}`),
    );
    const { out } = await cli.run(['find', 'shop', 'volume/']);
    assert.match(out, /shop_data\/file/);
    assert.doesNotMatch(out, /shop_cache\/file/);
  });

  it('chooses mounted folders', async () => {
    await machine.write({ 'mnt/photos/a.jpg': '', 'mnt/photos/a.log': '', 'mnt/films/a.mp4': '' });
    await machine.up(
      'shop',
      PROJECT.replace("'cache:/cache'", "'../mnt/photos:/photos', '../mnt/films:/films'"),
    );
    await type(
      printedBlock('docs/compose.md', 'Choose mounted folders', { '/mnt': machine.path('mnt') }),
    );
    await cli.json(['backup', 'shop']);
    const { out } = await cli.run(['find', 'shop', 'folder/']);
    assert.deepEqual(out.match(/a\.\w+/g), ['a.jpg']);
  });
});

describe('The pages about a swarm, with their commands as printed @repeatable', function () {
  this.timeout(300_000);
  const engines: RunningEngine[] = [];
  let manager: RunningEngine;
  let w1: RunningEngine;
  let cli: CliWorkspace;
  const type = (line: string) => typeIn(cli, line, [[/confirm: /, 'prod']]);
  const replaceWhatDiffers = (line: string) =>
    typeIn(cli, line, [
      [/Replace what differs.*: /, 'y'],
      [/confirm: /, 'prod'],
    ]);
  const onManager = (line: string) => manager.docker(...line.split(' '));

  async function startNode(hostname: string): Promise<RunningEngine> {
    const engine = await startEngine({ hostname });
    engines.push(engine);
    await engine.importBusybox('shell:1');
    return engine;
  }

  /** The new worker takes the place of any other in the configuration. */
  async function joinWorker(node: string): Promise<RunningEngine> {
    const worker = await startNode(node);
    const printed = await onManager('swarm join-token worker');
    const [line] = /swarm join .+/.exec(printed) ?? assert.fail(printed);
    await worker.docker(...line.split(' '));
    const prod = { system: 'swarm', host: manager.host, engines: [{ node, host: worker.host }] };
    await cli.configure({ prod });
    return worker;
  }

  async function inTask(node: RunningEngine, script: string, service = 'shop_db'): Promise<string> {
    const findTask = async () =>
      (await node.docker('ps', '-qf', `name=${service}`)).trim() || undefined;
    const task = await waitFor('a task', findTask, { timeoutMs: 120_000 });
    return node.docker('exec', task, 'sh', '-c', script);
  }

  async function deploy(stack: string, content: string): Promise<void> {
    const file = join(manager.folder, `${stack}.yaml`);
    await writeFile(file, content);
    await manager.docker('stack', 'deploy', '--resolve-image', 'never', '-c', file, stack);
    await inTask(w1, 'echo saved >/data/file', `${stack}_db`);
  }

  before(async () => {
    manager = await startNode('m1');
    await onManager(`swarm init --advertise-addr ${manager.address}`);
    cli = new CliWorkspace(join(manager.folder, 'operator'));
    w1 = await joinWorker('w1');
    await deploy('shop', STACK);
    await inVolume(manager, 'uploads', 'echo saved >file');
    await followExample('docs/swarm.md', 'cluster-backup backup prod', type);
  });
  after(() => Promise.all(engines.map((engine) => engine.stop())));

  it('restores a stack', async () => {
    await inTask(w1, 'echo changed >/data/file');
    await followExample(
      'docs/swarm.md',
      'cluster-backup restore prod --only stack/shop --conflict replace',
      type,
    );
    assert.equal(await inTask(w1, 'cat /data/file'), 'saved\n');
  });

  it('replaces a lost worker, and keeps the newer data of other nodes', async () => {
    // A paused manager gets no tasks, so a service without constraints runs on the worker.
    const setManager = (state: string) => onManager(`node update --availability ${state} m1`);
    await setManager('pause');
    await deploy('blog', STACK.replace(/ +deploy:.*\n/, ''));
    await setManager('active');
    const backup = (await cli.run(['backup', 'prod', '--quiet'])).out.trim();
    await setManager('pause');
    await w1.kill();
    await inVolume(manager, 'uploads', 'echo newer >file');
    const w3 = await joinWorker('w3');
    const isDown = async () => /w1 +Down/.test(await onManager('node ls')) || undefined;
    await waitFor('w1 to be down', isDown, { timeoutMs: 120_000 });
    await inTask(w3, 'echo fresh >/data/fresh', 'blog_db');
    await setManager('active');
    const unanswered = await cli.run(['restore', backup, '--dry-run']);

    const printed = await followExample(
      'docs/swarm-recovery.md',
      'cluster-backup restore BACKUP --answer node:w1=w3',
      replaceWhatDiffers,
      { BACKUP: backup },
    );
    assert.equal(await inTask(w3, 'cat /data/file'), 'saved\n');
    assert.equal(await inTask(w3, 'cat /data/*', 'blog_db'), 'saved\n');
    assert.equal(await inVolume(manager, 'uploads', 'cat file'), 'newer\n');
    assert.match(unanswered.err, /--answer node:w1=w3/);
    assert.doesNotMatch(unanswered.err + printed, /--conflict\s+replace/);

    await inTask(w3, 'echo other >/data/file');
    await onManager('service update --detach --label-add changed=yes shop_db');
    const section = await sectionOf('swarm-recovery.md', 'Replace a lost worker');
    const conflicts = section.match(/--conflict (\S+=replace|skip)/g) ?? [];
    await type(`cluster-backup restore ${backup} --answer node:w1=w3 ${conflicts.join(' ')} --yes`);
    assert.equal(await inTask(w3, 'cat /data/file'), 'saved\n');
    assert.equal(await onManager('service ls -qf label=changed'), '');
    assert.equal(await inVolume(manager, 'uploads', 'cat file'), 'newer\n');

    const docker = { 'docker node': `${manager.cli} -H ${manager.host} node` };
    const cleanUp = printedBlock('docs/swarm-recovery.md', 'Replace a lost worker #2', docker);
    assert.match(await type(`set -e\n${cleanUp}`), /Backed up/);
  });

  it('does the same for a replacement with the old host name', async () => {
    const backup = (await cli.run(['backup', 'prod', '--quiet'])).out.trim();
    await engines.at(-1)?.kill();
    await inVolume(manager, 'uploads', 'echo newest >file');
    const w3 = await joinWorker('w3');
    // The task moves only when the old node counts as down.
    await inTask(w3, 'echo fresh >/data/fresh');

    const printed = await replaceWhatDiffers(`cluster-backup restore ${backup}`);
    assert.match(printed, /Replace what differs on w3/);
    assert.equal(await inTask(w3, 'cat /data/*'), 'saved\n');
    assert.equal(await inTask(w3, 'cat /data/*', 'blog_db'), 'saved\n');
    assert.equal(await inVolume(manager, 'uploads', 'cat file'), 'newest\n');

    const [, lostId] = /^(\w+) +w3 +Down/m.exec(await onManager('node ls')) ?? assert.fail();
    await onManager(`node rm ${lostId}`);
    assert.match(await type('cluster-backup backup prod'), /Backed up/);
  });
});
