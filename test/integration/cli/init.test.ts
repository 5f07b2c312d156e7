import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { mkdir, mkdtemp, readdir, readFile, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { parse } from 'jsonc-parser';
import { type RunningConsul, startConsul } from '../../programs/consul/server';
import { ensureDebianPackage } from '../../programs/debian';
import { type RunningEngine, startEngine } from '../../programs/docker/engine';
import { temporaryFolder } from '../../programs/folders';
import { noLog } from '../../programs/log';
import { type RunningProcess, startProcess } from '../../programs/processes';
import { startRelay } from '../../programs/relay';
import { waitFor } from '../../programs/wait';
import { shellWord } from '../../../src/text/escape';
import { isolatedEnvironment } from '../../support/machines/isolation';
import { CLI } from './support/cliWorkspace';
import {
  ACCEPT,
  acceptWith,
  copiesAt,
  inSummary,
  named,
  NO_SCHEDULE,
  ONLY_ADD,
  UNENCRYPTED,
} from './support/setupAnswers';

const TOKEN = 'f0f0f0f0-0000-4000-8000-000000000001';
const PASSPHRASE = 'a passphrase for tests';
const ADDRESS = 'http://127.0.0.1:8500';

/** Hides the sockets of this machine, and links the engine of the test to Docker's default path. */
const BOOT = `mount -t tmpfs tmpfs /var/run
[ -z "$ENGINE_SOCKET" ] || ln -s "$ENGINE_SOCKET" /var/run/docker.sock
exec "$@"`;

type Answer = [question: RegExp, typed: string];

describe('init, on a machine without an outside connection', function () {
  this.timeout(120_000);
  let folder: Awaited<ReturnType<typeof temporaryFolder>>;
  let consul: RunningConsul;
  let engine: RunningEngine;
  let network: RunningProcess;
  let relay: Awaited<ReturnType<typeof startRelay>>;
  let script: string;
  let home: NodeJS.ProcessEnv;
  let file: string;

  before(async () => {
    folder = await temporaryFolder('init');
    script = await ensureDebianPackage('bsdutils', 'script', noLog);
    const ip = await ensureDebianPackage('iproute2', 'ip', noLog);
    const hold = '"$0" link set lo up; echo ready; exec sleep infinity';
    network = startProcess('unshare', ['--net', 'sh', '-ec', hold, ip]);
    [consul, engine] = await Promise.all([
      startConsul({ acl: { masterToken: TOKEN } }),
      startEngine(),
    ]);
    await engine.docker('volume', 'create', 'data');
    const isReady = () => Promise.resolve(network.output().includes('ready') || undefined);
    await waitFor('the network', isReady, { timeoutMs: 60_000, everyMs: 10 });
    const port = Number(new URL(consul.address).port);
    relay = await startRelay(folder.path, { network: network.pid, port: 8500 }, { port });
  });
  after(async () => {
    await Promise.all([relay.stop(), network.stop(), consul.stop(), engine.stop()]);
    await folder.remove();
  });
  beforeEach(async () => {
    home = await isolatedEnvironment(await mkdtemp(join(folder.path, 'user-')));
    file = join(home.XDG_CONFIG_HOME ?? '', 'cluster-backup', 'cluster-backup.jsonc');
  });

  /** Runs the command line in the network of the test. With `answers`, it has a terminal of 80 columns. */
  async function run(args: string[], env: Record<string, string> = {}, answers?: Answer[]) {
    const direct = [process.execPath, CLI, ...args];
    const line = `stty cols 80; exec ${direct.map(shellWord).join(' ')}`;
    const command = answers ? [script, '-qec', line, '/dev/null'] : direct;
    const isolate = ['-t', String(network.pid), '--net', 'unshare', '--mount'];
    const child = spawn('nsenter', [...isolate, 'sh', '-ec', BOOT, 'boot', ...command], {
      cwd: home.HOME,
      env: { PATH: process.env.PATH, TERM: 'xterm', LC_ALL: 'C', ...home, ...env },
    });
    let text = '';
    let from = 0;
    const read = (chunk: string) => {
      text += chunk;
      const [question, typed] = answers?.[0] ?? [];
      if (!question?.test(text.slice(from))) return;
      from = text.length;
      answers?.shift();
      child.stdin.write(`${typed}\r`);
    };
    for (const stream of [child.stdout, child.stderr]) stream.setEncoding('utf8').on('data', read);
    // An unexpected question must not block the test.
    const watchdog = setTimeout(() => child.stdin.end('\x03\x03'), 60_000);
    const [code] = (await once(child, 'close')) as [number];
    clearTimeout(watchdog);
    assert.deepEqual(answers ?? [], [], text);
    return { code, text };
  }
  const clusters = async () =>
    (parse(await readFile(file, 'utf8')) as { clusters: Record<string, unknown> }).clusters;

  it('leads from a command without a configuration to the first backup of Docker', async () => {
    const early = await run(['list']);
    assert.match(early.text, /\[cli\.noConfiguration\]\nNext: Run "cluster-backup init"/);
    const { code, text } = await run(['init'], { ENGINE_SOCKET: engine.socket }, [
      [/1 {2}Consul at http.*\s+2 {2}Docker at unix:[^]*Select a cluster \[1\]: /, '99'],
      [/Enter a number from 1 to \d+[^]*: /, '2'],
      ...UNENCRYPTED,
      [/Encryption +none: anyone[^]*change it \[1\]: /, 'Name'],
      [/Name for the cluster \[docker\]: /, 'my docker'],
      [/Use up to 63 letters[^]*: /, ''],
      ...copiesAt('nas'),
      ACCEPT,
      [/Start the schedule.*: /, 'no'],
    ]);
    assert.equal(code, 0, text);
    assert.match(
      text,
      /Backed up "docker"[^]*was copied to[^]*agent start[^]*contains[^]*1\s+volume/,
    );
    assert.doesNotMatch(text, /\P{ASCII}/u);
    assert.deepEqual(await clusters(), {
      docker: {
        system: 'docker',
        encryption: 'none',
        host: 'unix:///var/run/docker.sock',
        policy: { at: '02:00', schedules: [{ interval: '1d', count: 14 }] },
        copies: [join(home.HOME ?? '', 'nas')],
      },
    });
    assert.match((await run(['status'], { ENGINE_SOCKET: engine.socket })).text, /Nothing runs/);
    assert.equal((await run(['agent', '--once'], { ENGINE_SOCKET: engine.socket })).code, 0);
    const listed = await run(['list'], {}, []);
    assert.equal(listed.text.match(/^(\w{26}|…\w{6}) +docker /gm)?.length, 1, listed.text);
    assert.doesNotMatch(listed.text, /^.{81}/m);
  });

  it('asks for the token that Consul needs, and writes no secret', async () => {
    const { code, text } = await run(['init'], {}, [
      [/Select a cluster \[1\]: /, ''],
      [/other ways to log in\): /, 'a wrong token'],
      [/\[consul\.[^]*1 {2}Change Settings[^]*continue \[1\]: /, ''],
      [/other ways to log in\): /, TOKEN],
      ...named('prod'),
      ...NO_SCHEDULE,
      ACCEPT,
      [/New passphrase for .*: /, 'a mistyped passphrase'],
      [/again: /, PASSPHRASE],
      [/did not match[^]*New passphrase for .*: /, PASSPHRASE],
      [/again: /, PASSPHRASE],
    ]);
    assert.equal(code, 0, text);
    assert.match(text, /Backed up "prod"[^]*\.snap\.gpg[^]*CLUSTER_BACKUP_SECRET_PROD_PASSPHRASE/);
    assert.ok(!text.includes(TOKEN) && !text.includes(PASSPHRASE));
    assert.deepEqual(await clusters(), {
      prod: {
        system: 'consul',
        address: ADDRESS,
        token: { secret: 'prod.token' },
        encryption: { passphrase: { secret: 'prod.passphrase' } },
      },
    });
    assert.match((await run(['list'])).text, /prod .* passphrase +ok/);
  });

  it('backs up a found Consul in four steps, and keeps the token that has worked', async () => {
    const steps: Answer[] = [[/Select a cluster \[1\]: /, ''], ...acceptWith(PASSPHRASE)];
    assert.equal(steps.length, 4);
    const { code, text } = await run(['init'], { CONSUL_HTTP_TOKEN: TOKEN }, [
      ...steps,
      [/Backed up "dc1"[^]*Start the schedule.*: /, 'no'],
    ]);
    assert.equal(code, 0, text);
    assert.equal(text.match(/nobody is told/gi)?.length, 1, text);
    assert.deepEqual(await clusters(), {
      dc1: {
        system: 'consul',
        address: ADDRESS,
        token: { env: 'CONSUL_HTTP_TOKEN' },
        encryption: { passphrase: { secret: 'dc1.passphrase' } },
        policy: { at: '02:00', schedules: [{ interval: '1d', count: 14 }] },
      },
    });
  });

  it('leaves no file if the summary is not accepted', async () => {
    const files = () => readdir(home.HOME ?? '', { recursive: true });
    const before = await files();
    const { code } = await run(['init', '--system', 'docker'], { ENGINE_SOCKET: engine.socket }, [
      [/Select a cluster \[1\]: /, ''],
      ...named('shop'),
      inSummary('\x03'),
    ]);
    assert.equal(code, 130);
    const added = (await files()).filter((path) => !before.includes(path));
    assert.deepEqual(
      added.filter((path) => !path.startsWith('.cache')),
      [],
    );
  });

  it('shows the error of a mistyped port in one piece, and advises no restore', async () => {
    const { text } = await run(['init', '--system', 'consul'], {}, [
      [/Select a cluster \[1\]: /, '2'],
      [/Address \[.*: /, 'http://127.0.0.1:8599'],
      [/nothing is listening[^]*its port[^]*1 {2}Change Address[^]*\[1\]: /, '\x03'],
    ]);
    assert.doesNotMatch(text, /restore/);
  });

  it('asks before it adds an address again, and proposes the location of the other cluster', async () => {
    const copies = [join(home.HOME ?? '', 'nas')];
    const old = { system: 'consul', address: '127.0.0.1:8500', copies };
    await mkdir(dirname(file), { recursive: true });
    await writeFile(file, JSON.stringify({ clusters: { old } }));
    await run(['init', 'new', '--system', 'consul', '--no-encrypt'], {}, [
      [/No new cluster was found[^]*Address \[.*: /, ''],
      [/other ways to log in\): /, TOKEN],
      [/already added as "old".*\[no\]: /, 'yes'],
      ...ONLY_ADD,
    ]);
    const token = { secret: 'new.token' };
    assert.deepEqual((await clusters())['new'], {
      ...old,
      address: ADDRESS,
      token,
      encryption: 'none',
    });
  });

  it('keeps the cluster after Ctrl-C, and then proposes only what it lacks', async () => {
    const env = { ENGINE_SOCKET: engine.socket };
    const stopped = await run(['init', 'shop', '--no-encrypt', '--system', 'docker'], env, [
      [/Select a cluster \[1\]: /, ''],
      ...copiesAt('nas'),
      inSummary('add without a backup'),
      [/Start the schedule.*: /, '\x03'],
    ]);
    assert.equal(stopped.code, 130);
    assert.match(stopped.text, /"shop" stays added[^]*"cluster-backup init shop"/);
    const finished = await run(['init'], env, [
      [/1 {2}Finish the Setup of shop[^]*\[1\]: /, ''],
      ACCEPT,
      [/Start the schedule.*: /, 'no'],
    ]);
    assert.match(finished.text, /Backed up "shop"[^]*was copied to/);
    const again = await run(['init', 'shop'], env, [ACCEPT, [/Start the schedule.*: /, 'no']]);
    assert.doesNotMatch(again.text, /Backed up/);
    assert.equal(again.code, 0, again.text);
  });

  it('recognizes a removed cluster at another address, and proposes its name and settings', async () => {
    const env = { CLUSTER_BACKUP_SECRET_BERLIN_PASSPHRASE: PASSPHRASE };
    const settings = {
      encryption: { passphrase: { secret: 'berlin.passphrase' } },
      policy: { at: '04:30', schedules: [{ interval: '1d', count: 3 }] },
    };
    const berlin = { system: 'consul', address: 'http://localhost:8500', ...settings };
    await mkdir(dirname(file), { recursive: true });
    await writeFile(
      file,
      JSON.stringify({ clusters: { berlin: { ...berlin, token: { env: 'TOKEN' } } } }),
    );
    assert.equal((await run(['backup', 'berlin'], { ...env, TOKEN })).code, 0);
    const removal = await run(['manage', 'remove', 'berlin', '--yes']);
    assert.match(removal.text, /run "cluster-backup init berlin"/);
    for (const args of [['init'], ['init', 'berlin']]) {
      const { code, text } = await run(args, { CONSUL_HTTP_TOKEN: TOKEN }, [
        [/Select a cluster \[1\]: /, ''],
        [/Added before +berlin has 1 backup[^]*change it \[1\]: /, 'add without a backup'],
        [/passphrase for .*"berlin".*: /i, PASSPHRASE],
        [/Start the schedule.*: /, 'no'],
      ]);
      assert.equal(code, 0, text);
      assert.partialDeepStrictEqual(await clusters(), {
        berlin: { ...settings, address: ADDRESS },
      });
      await run(['manage', 'remove', 'berlin', '--yes']);
    }
  });

  it('refuses a typed passphrase that a variable would override', async () => {
    const env = {
      ENGINE_SOCKET: engine.socket,
      CLUSTER_BACKUP_SECRET_SHOP_PASSPHRASE: 'of the shell',
    };
    await run(['init', 'shop', '--system', 'docker'], env, [
      [/Select a cluster \[1\]: /, ''],
      ...acceptWith(PASSPHRASE),
      [/already has another\s+passphrase[^]*\[1\]: /, '\x03'],
    ]);
    assert.equal(existsSync(file), false);
  });

  it('works with options, and keeps the other clusters and the comments', async () => {
    await mkdir(dirname(file), { recursive: true });
    await writeFile(file, '// Mine.\n{ "clusters": { "old": { "system": "unknown" } } }');
    const env = { DOCKER_HOST: engine.host, MY_TOKEN: TOKEN };
    const init = (...args: string[]) => run(['init', '--no-encrypt', ...args], env);
    assert.match((await init('old')).text, /"old" already exists/);
    assert.match((await init('new')).text, /Several clusters were found[^]*--system/);
    const added = await init('docker', '--system', 'swarm', '--json');
    assert.ok(added.text.includes(`"file": ${JSON.stringify(file)}`), added.text);
    assert.match(
      (await init('again', '--system', 'swarm')).text,
      /No new cluster was found[^]*Already configured: "docker"/,
    );
    const set = ['--system', 'consul', '--set', `address=${ADDRESS}`];
    const { text } = await init('prod', ...set, '--set', 'token=env:MY_TOKEN');
    assert.match(text, /Set MY_TOKEN\.[^]*"cluster-backup backup prod"/);
    assert.match(await readFile(file, 'utf8'), /^\/\/ Mine\./);
    assert.deepEqual(await clusters(), {
      old: { system: 'unknown' },
      docker: {
        system: 'swarm',
        encryption: 'none',
        host: engine.host,
      },
      prod: { system: 'consul', address: ADDRESS, encryption: 'none', token: { env: 'MY_TOKEN' } },
    });
  });

  it('writes nothing if an answer is missing or the test fails', async () => {
    const options = ['init', 'prod', '--encrypt', '--system', 'consul'];
    const failures: [string[], RegExp][] = [
      [['init'], /Next: .*init NAME --encrypt/],
      [options, /consul\.denied/],
      [[...options, '--set', `token=${TOKEN}`], /token=env:VARIABLE/],
      [[...options, '--set', 'adress=x'], /no field "adress"/],
    ];
    for (const [args, expected] of failures) {
      const { code, text } = await run(args);
      assert.notEqual(code, 0, text);
      assert.match(text, expected);
      assert.ok(!text.includes(TOKEN));
    }
    assert.equal((await run(['init'], {}, [[/\[1\]: /, '\x03']])).code, 130);
    assert.equal(existsSync(file), false);
  });
});
