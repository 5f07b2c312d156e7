import assert from 'node:assert/strict';
import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import { z } from 'zod';
import { CLI, CliWorkspace } from '../cli/support/cliWorkspace';
import { ComposeMachine } from './support/composeMachine';
import { run } from '../../programs/processes';

const SHOP = `services:
  web:
    image: shell:1
    command: sleep 1000
    stop_grace_period: 0s
    volumes: ['./photos:/photos', 'cache:/cache', 'data:/data']
volumes: { cache: {}, data: {} }
`;

const statusSchema = z.object({
  clusters: z.tuple([
    z.object({
      verdict: z.object({ reasons: z.array(z.object({ code: z.string(), next: z.string() })) }),
      protection: z.array(z.object({ id: z.string(), state: z.string() })),
    }),
  ]),
});

describe('What is protected on a machine with Compose', () => {
  let machine: ComposeMachine;
  let at: CliWorkspace;
  const configure = (more: object = {}) =>
    at.configure({
      shop: {
        system: 'docker',
        host: machine.engine.host,
        policy: { manualCount: 1, smallerBy: 100 },
        ...more,
      },
    });
  const status = async () =>
    statusSchema.parse(JSON.parse((await at.run(['status', '--json'])).out)).clusters[0];
  const codes = async () => (await status()).verdict.reasons.map(({ code }) => code);
  const backUp = (...args: string[]) => at.run(['backup', 'shop', ...args]);
  const inWeb = (script: string) => machine.engine.docker('exec', 'shop-web-1', 'sh', '-c', script);
  const onMachine = (script: string) =>
    run('nsenter', [
      '-t',
      String(machine.engine.node.pid),
      '--mount',
      '--pid',
      'sh',
      '-ec',
      script,
    ]);

  /** Runs the `repair --acknowledge` of the first reason, as it is printed. */
  async function acknowledge(): Promise<void> {
    const next = (await status()).verdict.reasons[0]?.next ?? '';
    const [, command = ''] = /"cluster-backup (repair \S+ --acknowledge [^"]*)"/.exec(next) ?? [];
    const { code, err } = await at.run([...command.split(' '), '--yes']);
    assert.equal(code, 0, err);
  }

  beforeEach(async () => {
    machine = await ComposeMachine.make();
    await machine.write({ 'shop/photos/a.jpg': 'a' });
    await machine.up('shop', SHOP);
    await inWeb('echo rows > /data/table; echo x > /cache/x');
    at = new CliWorkspace(join(machine.site.folder, 'cli'));
    await rm(at.folder, { recursive: true, force: true });
    await configure();
  });
  afterEach(() => machine.remove());

  it('lists each place, and follows the exclusions of the configuration', async () => {
    await configure({ excludeVolumes: ['shop_cache', 'cache'], folders: { exclude: ['a/b'] } });
    const { code, err } = await backUp();
    assert.equal(code, 4);
    assert.match(err, /match nothing: "cache" in "excludeVolumes", "a\/b" in "folders.exclude"/);
    await configure({ excludeVolumes: ['shop_cache'] });
    const { verdict, protection } = await status();
    assert.deepEqual(verdict.reasons, []);
    assert.deepEqual(
      protection.map(({ id, state }) => `${id} ${state}`),
      [
        'cluster protected',
        `folder/node1${machine.path('shop/photos')} protected`,
        'image/shell:1 protected',
        'stack/shop protected',
        'volume/node1/shop_data protected',
        'volume/node1/shop_cache leftOut',
      ],
    );
    await configure();
    assert.deepEqual(await codes(), ['selectionWider']);
    await backUp('--no-part', 'images');
    await machine.engine.docker('volume', 'create', 'later');
    assert.deepEqual(await codes(), ['newPlace', 'imageNotSaved']);
  });

  it('keeps the last backup of an emptied volume and of a project that is down', async () => {
    const first = (await backUp('--quiet')).out.trim();
    await inWeb('rm /data/table');
    assert.match((await backUp()).err, /Emptied or replaced: volume\/node1\/shop_data/);
    await machine.compose('shop', ['down']);
    await backUp();
    const { out } = await at.run(['prune', 'shop', '--yes']);
    assert.match(out, new RegExp(`${first}.*keep.*contents of volume/node1/shop_data`));
    assert.match(out, /keep.*contents of stack\/shop/);
    await acknowledge();
    assert.match((await at.run(['status'])).out, /repair shop --acknowledge stack\/shop/);
    await at.json(['repair', 'shop', '--acknowledge', 'stack/*', '--yes']);
    assert.match((await at.run(['prune', 'shop', '--yes'])).out, /Deleted 2 backups/);
  });

  /** Runs the restores of all reasons, as they are printed. */
  async function restoreAsAdvised(): Promise<void> {
    const advice = (await status()).verdict.reasons.map(({ next }) => next).join(' ');
    const commands = [...advice.matchAll(/"cluster-backup (restore [^"]*)"/g)];
    assert.notEqual(commands.length, 0, advice);
    for (const [, command = ''] of commands) await at.json([...command.split(' '), '--yes']);
  }

  it('prints the command that restores what is lost, and keeps what was written since', async () => {
    await backUp();
    await inWeb('rm /data/table /photos/a.jpg');
    await backUp();
    await inWeb('echo new | tee /data/later /photos/later /cache/x');
    await restoreAsAdvised();
    await inWeb('grep rows /data/table && grep a /photos/a.jpg');
    assert.equal(await inWeb('cat /data/later /photos/later /cache/x'), 'new\nnew\nnew\n');
    assert.equal((await backUp()).code, 0);
  });

  it('is green again after the advised restore of a volume that was created again', async () => {
    await backUp();
    await machine.compose('shop', ['down', '--volumes']);
    await machine.compose('shop', ['up', '-d']);
    await inWeb('echo newer > /data/later');
    await backUp();
    await restoreAsAdvised();
    assert.equal(await inWeb('cat /data/table /data/later'), 'rows\nnewer\n');
    const { code, err } = await backUp();
    assert.equal(code, 0, err);
  });

  it('advises a mounted file as a whole', async () => {
    await machine.write({ 'shop/settings': 'on' });
    await machine.up('shop', SHOP.replace("volumes: ['", "volumes: ['./settings:/settings', '"));
    await backUp();
    await inWeb(': > /settings');
    assert.match((await backUp()).err, /--only \S+\/settings --conflict skip/);
  });

  it('advises a decision instead of the same restore, if a lost file was created again', async () => {
    const inBoth = (script: string) => inWeb(`for at in /data /photos; do cd $at; ${script}; done`);
    await inBoth('seq 7000 > large; seq 3000 > list');
    await backUp();
    await inBoth('rm *; echo new > list');
    await backUp();
    await restoreAsAdvised();
    assert.equal(await inBoth('cat list'), 'new\nnew\n');
    const { code, err } = await backUp();
    assert.equal(code, 4);
    assert.doesNotMatch(err, /--conflict skip/);

    const [, command = ''] = /"cluster-backup (restore [^"]*)"/.exec(err) ?? assert.fail(err);
    await at.json(command.split(' '));
    assert.equal(await inBoth('cat list'), 'new\nnew\n');
    await at.json(command.replace('--dry-run', '--yes').split(' '));
    assert.equal((await backUp()).code, 0);
  });

  it('excuses a new volume only if a restore has written all of it', async () => {
    const volume = 'volume/node1/shop_data';
    const deleteVolume = () => machine.compose('shop', ['down', '--volumes']);
    await backUp();
    await deleteVolume();
    await at.json(['restore', 'shop', '--yes']);
    await inWeb('echo more > /data/more');
    assert.equal((await backUp()).code, 0);
    await deleteVolume();
    await machine.compose('shop', ['up', '-d']);
    await at.json(['restore', 'shop', '--only', `${volume}/table`, '--yes']);
    await inWeb('echo different > /data/other; echo x > /cache/x');
    assert.match(
      (await backUp()).err,
      /Created again, with other contents: volume\/node1\/shop_data/,
    );
    const accept = ['repair', 'shop', '--acknowledge', volume, '--yes', '--cause'];
    assert.notEqual((await at.run([...accept, 'emptied'])).code, 0);
    await at.json([...accept, 'replaced']);
    assert.deepEqual(await codes(), []);
  });

  it('compares the first backup of a new backup folder with the copies', async () => {
    await configure({ copies: [join(at.folder, 'copies')] });
    await backUp();
    await rm(at.backupFolder, { recursive: true });
    await inWeb('rm /data/table');
    assert.match(
      (await backUp('--new-backup-folder')).err,
      /or replaced: volume\/node1\/shop_data/,
    );
  });

  it('notices a lost mount although a program has filled the mount point', async () => {
    const photos = machine.path('shop/photos');
    await onMachine(`mount -t tmpfs disk ${photos}; echo b > ${photos}/b.jpg`);
    await backUp().finally(() => onMachine(`umount ${photos}`));
    assert.equal((await backUp()).code, 4);
    assert.deepEqual(await codes(), ['unmounted']);
  });

  it('notices a disk that was mounted too late, and a lost disk inside a folder', async () => {
    const photos = machine.path('shop/photos');
    const { pid } = machine.engine.node;
    const backUpOnMachine = () =>
      run(
        'nsenter',
        [
          '-t',
          String(pid),
          '--mount',
          '--pid',
          'sh',
          '-c',
          '"$@" 2>&1; true',
          'sh',
          process.execPath,
          CLI,
          'backup',
          'shop',
        ],
        { env: { ...at.environment(), PATH: process.env['PATH'] } },
      );
    await onMachine(
      `mount -t tmpfs disk ${photos}; cd ${photos}; echo b > b; mkdir raw; mount -t tmpfs disk raw`,
    );
    try {
      assert.match(await backUpOnMachine(), /started before the disks.*shop\/photos/);
      await machine.compose('shop', ['restart']);
      assert.doesNotMatch(await backUpOnMachine(), /started before/);
      await onMachine(`cd ${photos}; mkdir late; mount -t tmpfs disk late`);
      assert.match(await backUpOnMachine(), /started before the disks/);
      await onMachine(`umount ${photos}/raw`);
      assert.match(await backUpOnMachine(), /on their disks.*photos\/raw/);
    } finally {
      await onMachine(`umount --recursive ${photos}`);
    }
  });

  it('names data in the file system of a container, but no temporary files', async () => {
    await inWeb('mkdir -p /tmp /app; echo t > /tmp/a.db; echo s > /app/settings');
    assert.equal((await backUp()).code, 0);
    await inWeb('echo rows > /app/shop.sqlite');
    assert.match((await backUp()).err, /container\/node1\/shop-web-1\/app\b/);
    await acknowledge();
    await inWeb('mkdir /other; echo rows > /other/dump.rdb');
    await machine.compose('shop', ['stop']);
    await backUp();
    const { protection } = await status();
    assert.deepEqual(
      protection.filter(({ id }) => id.startsWith('container/')),
      [
        { id: 'container/node1/shop-web-1/other', state: 'unprotected' },
        { id: 'container/node1/shop-web-1/app', state: 'leftOut' },
      ],
    );
  });
});
