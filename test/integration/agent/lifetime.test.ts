import assert from 'node:assert/strict';
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { cp, mkdir, readdir, readFile, rename, rm, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { VERSION } from '../../../src/core/version';
import { launcherIn, readLauncher } from '../../../src/runtime/program/placeProgram';
import type { RunningConsul } from '../../programs/consul/server';
import { sharedConsul } from '../../programs/consul/shared';
import { temporaryFolder } from '../../programs/folders';
import { waitFor } from '../../programs/wait';
import { CLI } from '../cli/support/cliWorkspace';
import { AGENT_WAIT } from './support/runningAgent';
import { startWebhookReceiver, type WebhookReceiver } from './support/webhookReceiver';

/** Of the same length, because program.pack has a table of offsets. */
const NEXT = VERSION.replace(/^\d/, '8');
const LATEST = VERSION.replace(/^\d/, '9');

describe('Schedules through updates and broken configurations', function () {
  this.timeout(400_000);
  let consul: RunningConsul;
  let receiver: WebhookReceiver;
  let home: Awaited<ReturnType<typeof temporaryFolder>>;
  let children: ChildProcess[];

  const inHome = (...path: string[]) => join(home.path, ...path);
  const config = () => inHome('clusters.jsonc');
  const prefix = (node: number) => inHome(`.nvm/versions/node/v${node}.0.0`);
  const nodeOf = (node: number) => join(prefix(node), 'bin/node');
  const packageOf = (node: number) => join(prefix(node), 'lib/node_modules/cluster-backup');
  const commandOf = (node: number) => [nodeOf(node), join(packageOf(node), 'dist/cli.js')];
  const launcherVersion = async () => (await readLauncher(home.path))?.build.split('_')[0];
  /** Returns the code or the kind of each notification since the last call. */
  const takeEvents = () =>
    receiver.received
      .splice(0)
      .map(({ body }) => (body['error'] as { code: string } | undefined)?.code ?? body['event'])
      .filter((event) => event !== 'test');

  async function placeRelease(folder: string, version: string) {
    const staged = inHome('staged');
    await cp(dirname(CLI), join(staged, 'dist'), { recursive: true });
    const pack = join(staged, 'dist/program.pack');
    const text = await readFile(pack, 'latin1');
    await writeFile(pack, text.replaceAll(`"${VERSION}"`, `"${version}"`), 'latin1');
    const manifest = { name: 'cluster-backup', version };
    await writeFile(join(staged, 'package.json'), JSON.stringify(manifest));
    await rm(folder, { recursive: true, force: true });
    await mkdir(dirname(folder), { recursive: true });
    await rename(staged, folder);
  }

  async function installWithNvm(node: number, version: string) {
    await cp(process.execPath, nodeOf(node));
    await placeRelease(packageOf(node), version);
  }

  function start([program = '', ...args]: string[], variables = {}) {
    const env = { HOME: home.path, PATH: '/nowhere', ...variables };
    const child = spawn(program, args, { env, stdio: ['ignore', 'ignore', 'pipe'] });
    children.push(child);
    let log = '';
    child.stderr.on('data', (chunk) => (log += String(chunk)));
    const giveUp = () => (child.exitCode === null ? undefined : log);
    return {
      child,
      ended: once(child, 'close').then(() => ({ code: child.exitCode, log })),
      logs: (text: string) =>
        waitFor(text, () => log.includes(text) || undefined, { ...AGENT_WAIT, giveUp }),
    };
  }

  const agentCommand = () => [launcherIn(home.path), 'agent', '--config', config()];
  /** With the variable that systemd gives to the main process of a service. */
  const startService = () =>
    start(['/bin/sh', '-c', 'SYSTEMD_EXEC_PID=$$ exec "$@" --no-listen', 'sh', ...agentCommand()]);

  async function runJob(expected = 0) {
    const { code, log } = await start([...agentCommand(), '--once']).ended;
    assert.equal(code, expected, log);
  }

  async function writeConfig(text: string) {
    await writeFile(`${config()}.new`, text);
    await rename(`${config()}.new`, config());
  }

  function configure({ name = 'prod', interval = '1y' } = {}) {
    const notices = [{ webhook: `${receiver.origin}/told` }];
    const policy = { schedules: [{ interval, count: 1 }], notices };
    const cluster = { system: 'consul', address: consul.address, policy };
    return writeConfig(
      JSON.stringify({ backupFolder: `./${name}-backups`, clusters: { [name]: cluster } }),
    );
  }

  /** A new name, with its own backup folder, makes a backup due. */
  async function assertBacksUpWith(version: string, name: string, exit = 0) {
    await configure({ name });
    await runJob(exit);
    const files = await readdir(inHome(`${name}-backups`, name));
    const manifest = files.find((file) => file.endsWith('.manifest.json')) ?? '';
    assert.ok(
      (await readFile(inHome(`${name}-backups`, name, manifest), 'utf8')).includes(version),
    );
  }

  before(async () => (consul = await sharedConsul()));
  beforeEach(async () => {
    [home, receiver] = await Promise.all([temporaryFolder('lifetime'), startWebhookReceiver()]);
    children = [];
    await configure();
    await installWithNvm(20, VERSION);
    await start([...commandOf(20), 'agent', 'install', '--package']).ended;
  });
  afterEach(async () => {
    for (const child of children) if (child.kill()) await once(child, 'close');
    await receiver.close();
    await home.remove();
  });

  it('run a new release beside the old one without a command, also after nvm is deleted', async () => {
    await installWithNvm(22, NEXT);
    await assertBacksUpWith(NEXT, 'first');
    await rm(inHome('.nvm'), { recursive: true });
    await assertBacksUpWith(NEXT, 'second');
    await placeRelease(
      inHome(`.vscode/extensions/cluster-backup.cluster-backup-${LATEST}`),
      LATEST,
    );
    await assertBacksUpWith(LATEST, 'third');
    assert.deepEqual(takeEvents(), []);
  });

  it('follow no checkout, trial or older release', async () => {
    const runOnce = (command: string[], variables = {}) =>
      start([...command, 'agent', '--config', config(), '--once'], variables).ended;
    await placeRelease(inHome('checkout'), LATEST);
    await runOnce([nodeOf(20), inHome('checkout/dist/cli.js')]);
    await installWithNvm(22, NEXT);
    await runOnce(commandOf(22), { CLUSTER_BACKUP_HOME: inHome('trial') });
    assert.equal(await launcherVersion(), VERSION);
    for (const node of [22, 20]) await runOnce(commandOf(node));
    assert.equal(await launcherVersion(), NEXT);
  });

  it('back up with the earlier release if an update does not start, and report that', async () => {
    await placeRelease(packageOf(20), NEXT);
    await rm(join(packageOf(20), 'dist/loader.js'));
    await assertBacksUpWith(VERSION, 'prod', 1);
    await runJob(1);
    assert.deepEqual(takeEvents(), ['agent.outdatedProgram']);
    await placeRelease(packageOf(20), NEXT);
    await runJob();
    assert.deepEqual(takeEvents(), ['recovered']);
  });

  it('go over to each update in place while the service runs', async () => {
    const service = startService();
    await service.logs('prod: made');
    for (const version of [NEXT, LATEST]) {
      await placeRelease(packageOf(20), version);
      await service.logs(`The agent of Cluster Backup ${version} uses`);
    }
    await configure({ name: 'next' });
    await service.logs('next: made');
    service.child.kill();
    assert.equal((await service.ended).code, 0);
    assert.deepEqual(takeEvents(), []);
  });

  it('tell the last known recipients once of a broken, empty or missing configuration', async () => {
    await runJob();
    const text = await readFile(config(), 'utf8');
    const faults = [
      { cause: () => writeConfig(`${text},,`), exit: 2, code: 'config.invalid' },
      {
        cause: () => writeConfig(text.replace('policy', 'polcy')),
        exit: 1,
        code: 'config.invalid',
      },
      { cause: () => writeConfig(''), exit: 1, code: 'agent.noClusters' },
      { cause: () => rm(config()), exit: 2, code: 'config.unreadable' },
    ];
    for (const { cause, exit, code } of faults) {
      await cause();
      await runJob(exit);
      if (code === 'config.unreadable') await runJob(exit);
      assert.deepEqual(takeEvents(), [code]);
      await configure();
      await runJob();
      assert.deepEqual(takeEvents(), ['recovered']);
    }
  });

  it('keep a service that starts with a typo, and go on after the correction', async () => {
    await runJob();
    await writeConfig('{,,');
    assert.equal((await start([...agentCommand(), '--no-listen']).ended).code, 2);
    const service = startService();
    await receiver.event('/told', 'failed');
    await configure({ interval: '2s' });
    await receiver.event('/told', 'recovered');
    await service.logs('prod: made');
  });
});
