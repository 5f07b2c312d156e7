import assert from 'node:assert/strict';
import { cp, mkdir, readdir, readFile, rename, rm, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { jobFileOf, jobLogOf } from '../../../src/host/environment/agentJob';
import { findInstalledAgent } from '../../../src/host/environment/installedAgent';
import { PROGRAM_FOLDER } from '../../../src/host/environment/userFolders';
import { cronWord } from '../../../src/text/escape';
import { type RunningConsul, startConsul } from '../../programs/consul/server';
import { temporaryFolder } from '../../programs/folders';
import { run } from '../../programs/processes';
import { asWindowsPath } from '../../programs/tools/windowsNode';
import { waitFor } from '../../programs/wait';
import { installLaunchctl, launchOf, xmlTexts } from '../../support/machines/launchctl';
import { installSchedulers } from '../../support/machines/schedulers';
import { onWindows } from '../../support/onWindows';
import { CLI } from '../cli/support/cliWorkspace';

const PW = 'horse "battery" $taple 5% & ü';

describe('The schedules of a laptop', function () {
  this.timeout(400_000);
  let consul: RunningConsul;
  let folder: Awaited<ReturnType<typeof temporaryFolder>>;
  const inHome = (...names: string[]) => join(folder.path, 'Zoë & 100% Co', ...names);
  const inBin = (name = '') => join(folder.path, 'bin', name);
  const config = () => inHome('my backups.jsonc');
  const env = () => ({ HOME: inHome(), PATH: `${inBin()}:/usr/bin:/bin`, PW });
  const agent = (args: string[], variables = {}) =>
    run(process.execPath, [CLI, 'agent', ...args, '--config', config()], {
      env: { ...env(), ...variables },
    });
  const installed = () =>
    findInstalledAgent(config(), {
      userConfigFile: inHome('.config/cluster-backup/cluster-backup.jsonc'),
      env: env(),
      home: inHome(),
      user: true,
    });
  const crontab = () => readFile(inBin('table'), 'utf8');
  const backups = async (cluster = 'prod') =>
    (await readdir(inHome('vault', cluster))).filter((name) => name.endsWith('.snap.gpg')).length;
  const firstRun = () =>
    waitFor(
      'the first run',
      async () =>
        /All due tasks|Error/.exec(await readFile(jobLogOf(jobFileOf(config(), inHome())), 'utf8'))
          ?.input,
      { timeoutMs: 120_000 },
    );

  /** Sets up with a Node.js and a package in a version's folder, as with nvm. Returns their update. */
  async function setUpWithNvm() {
    const version = join(folder.path, 'nvm/v20.1.0');
    await cp(process.execPath, join(version, 'bin/node'));
    await cp(dirname(CLI), join(version, 'dist'), { recursive: true });
    await writeFile(inBin('node'), '#!/bin/sh\nexit 127\n', { mode: 0o755 });
    const setup = '"$0/bin/node" "$0/dist/cli.js" agent start --config "$1"';
    await run('/bin/sh', ['-c', setup, version, config()], { env: env() });
    return async () => {
      await rm(join(version, 'dist'), { recursive: true });
      await rename(version, join(version, '../v22.0.0'));
      await configure('next');
    };
  }

  /** A new name makes a backup due. */
  async function configure(name = 'prod') {
    const cluster = {
      system: 'consul',
      address: consul.address,
      backupFolder: './vault',
      encryption: { passphrase: { env: 'PW' } },
      policy: { schedules: [{ interval: '1y', count: 2 }] },
    };
    await writeFile(config(), JSON.stringify({ clusters: { [name]: cluster } }));
  }

  before(async () => (consul = await startConsul()));
  after(() => consul.stop());
  beforeEach(async () => {
    folder = await temporaryFolder('laptop');
    for (const path of [inHome(), inBin()]) await mkdir(path);
    await installLaunchctl(inBin());
    await configure();
  });
  afterEach(() => folder.remove());

  it('move from cron to a stand-in for launchd, outlive an update of Node.js, and stop', async () => {
    const own = `*/15 * * * * cluster-backup agent --config ${cronWord(config())} --once --quiet\n`;
    const others = '0 1 * * * mine\n0 2 * * * cluster-backup agent --config /other --once\n';
    await writeFile(inBin('table'), own + others);
    const update = await setUpWithNvm();
    assert.match(await firstRun(), /All due tasks/);
    assert.equal(await backups(), 1);
    assert.equal(await crontab(), `# ${own}${others}`);
    assert.equal((await installed())?.secrets.get('PW'), PW);
    assert.match((await installed())?.definition ?? '', /^PATH=.*\/opt\/homebrew\/bin/m);

    await update();
    const [name = ''] = await readdir(inHome('Library/LaunchAgents'));
    const plist = await readFile(inHome('Library/LaunchAgents', name), 'utf8');
    assert.doesNotMatch(plist + (await installed())?.definition, /horse/);
    const { label, program, args, options } = launchOf(plist, inHome());
    await run(program, args, options);
    assert.equal(await backups('next'), 1);

    await agent(['stop']);
    assert.equal(await installed(), undefined);
    assert.deepEqual(await readdir(inHome('Library/LaunchAgents')), []);
    assert.ok(!(await readdir(inBin())).includes(label));
  });

  it('stay with cron if a secret is missing, or launchd refuses the job', async () => {
    const line = `* * * * * cluster-backup agent --once --config ${cronWord(config())}\n`;
    await writeFile(inBin('table'), line);
    await assert.rejects(agent(['start'], { PW: '' }), /PW is not set/);
    await writeFile(
      inBin('launchctl'),
      '#!/bin/sh\necho Input/output error >&2; [ "$1" = print ] && [ "${2%/*}" = gui ]',
    );
    await assert.rejects(agent(['start']), /launchctl failed: Input/);
    assert.equal(await crontab(), line);
    assert.equal(await installed(), undefined);
  });

  it('report what the job can’t reach, keep cron then, and get the shares that VS Code allows', async () => {
    const line = `* * * * * cluster-backup agent --once --config ${cronWord(config())}\n`;
    await writeFile(inBin('table'), line);
    const text = await readFile(config(), 'utf8');
    await writeFile(config(), text.replace(consul.address, `unix://${inBin('gone.sock')}`));
    await assert.rejects(
      agent(['start'], { NODE_UNC_HOST_ALLOWLIST: 'nas' }),
      /test of the schedules failed: .*gone\.sock.*local network/,
    );
    await firstRun();
    assert.equal(await crontab(), line);
    assert.match((await installed())?.definition ?? '', /^NODE_UNC_HOST_ALLOWLIST=nas$/m);
  });

  it('outlive an update of Node.js with cron, and stop', async () => {
    await installSchedulers(inBin(), inBin('table'));
    await (
      await setUpWithNvm()
    )();
    const command = (await crontab()).replace('*/15 * * * * ', '');
    await run('/bin/sh', ['-c', command], { env: { HOME: inHome() } });
    assert.equal(await backups('next'), 1);
    await agent(['start']);
    await agent(['stop']);
    assert.match(await crontab(), /^# .*\n$/);
  });

  it('follow the current proxy, name a secret that differs, and count as off once stopped', async () => {
    await installSchedulers(inBin(), inBin('table'));
    const said = (command: string, variables = {}) =>
      run(
        '/bin/sh',
        [
          '-c',
          `"$0" "$1" ${command} --config "$2" >"$3" 2>&1 || true`,
          process.execPath,
          CLI,
          config(),
          inBin('said'),
        ],
        { env: { ...env(), ...variables } },
      ).then(() => readFile(inBin('said'), 'utf8'));
    const secrets = () => readFile(inHome('.config/cluster-backup/secrets.json'), 'utf8');
    for (const password of ['old', 'new'])
      await agent(['start'], {
        HTTPS_PROXY: consul.address.replace(/^(http:..)?/, `http://me:${password}@`),
      });
    assert.deepEqual((await secrets()).match(/me:\w+/g), ['me:new']);
    assert.match(await said('agent start', { PW: 'other' }), /stored PW, which differs/);
    assert.doesNotMatch(await secrets(), /PROXY|other/);
    assert.match(await said('status'), /schedules are run by/);
    await agent(['stop']);
    assert.match(await said('status'), /At risk[^]*Nothing runs the schedules/);
  });

  it('are registered with schtasks under Wine, and their task makes a backup', async () => {
    const home = asWindowsPath(inHome());
    // Wine sets these variables itself, so a process of Windows has to change them.
    const start = async (program: string, args: string[], cwd = home, secrets = {}) => {
      const variables = { USERPROFILE: home, APPDATA: home, LOCALAPPDATA: home, ...secrets };
      const script = `const [program, args, cwd, variables] = JSON.parse(process.env.START);
        const env = { ...process.env, ...variables, NODE_OPTIONS: '-r ' + JSON.stringify(process.execArgv[1]) };
        process.exit(child_process.spawnSync(program || process.execPath, args, { cwd, env, stdio: 'inherit' }).status ?? 1)`;
      const START = JSON.stringify([program, args, cwd, variables]);
      const { code, out, err } = await onWindows(['-e', script], {
        env: { START, LC_ALL: 'C.UTF-8' },
      });
      assert.equal(code, 0, out + err);
      return out + err;
    };
    const command = (verb: string) =>
      start('', [asWindowsPath(CLI), 'agent', verb, '--config', asWindowsPath(config())], home, {
        PW,
      });
    const jobs = inHome(PROGRAM_FOLDER, 'jobs');
    // A stand-in for the service, because Wine starts no task. It leaves out the headless console.
    const runTask = async () => {
      const findTask = async () => (await readdir(jobs)).find((name) => name.endsWith('.xml'));
      const name = await waitFor('the task', findTask, { timeoutMs: 120_000 });
      const xml = await readFile(join(jobs, name), 'utf16le');
      assert.deepEqual(xmlTexts(xml, 'DisallowStartIfOnBatteries'), ['false']);
      const [, program = '', ...args] = xmlTexts(xml, 'Arguments').join().split(' ');
      await start(program, args, xmlTexts(xml, 'WorkingDirectory').join());
    };
    const [said] = await Promise.all([command('start'), runTask()]);
    assert.match(said, /with the Task Scheduler/);
    assert.equal(await backups(), 1);
    assert.match(await command('stop'), /no longer runs/);
    assert.deepEqual(await readdir(jobs), []);
  });
});
