import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { mkdir, readdir, readFile, symlink, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { PassThrough, Readable } from 'node:stream';
import { text } from 'node:stream/consumers';
import { ulid } from 'ulid';
import { runCli } from '../../../src/cli/runCli';
import { createServices } from '../../../src/cli/services';
import { serverListFile, userFolders } from '../../../src/host/environment/userFolders';
import { planInstall } from '../../../src/servers/install/planInstall';
import { ServerLogin } from '../../../src/servers/login';
import { encodeMessage } from '../../../src/servers/messageText';
import { ServerConnection } from '../../../src/servers/serverConnection';
import { addServer, recordContact } from '../../../src/servers/serverList';
import type { MockScript } from '../../mocks/backupServer';
import { temporaryFolder } from '../../programs/folders';
import { waitFor } from '../../programs/wait';

const printed = (words: string) => ({ type: 'stdout', bytes: Buffer.from(words) });
const fileParts = (...names: string[]) => [
  { type: 'file', names },
  { type: 'data', bytes: Buffer.from('new') },
  { type: 'end', isComplete: true },
];

describe('The command line with a mock server', () => {
  let folder: Awaited<ReturnType<typeof temporaryFolder>>;
  let env: Record<string, string>;
  const at = (path: string) => join(folder.path, path);

  async function add(name: string) {
    const server = { name, address: `ssh://${name}` };
    await addServer(userFolders(env), server);
    await recordContact(userFolders(env), server, [
      { name: 'prod', system: 'consul', locations: [] },
    ]);
    return server;
  }

  async function run(line: string, script: MockScript = {}, isShown = false) {
    await writeFile(at('script'), encodeMessage(script));
    const [stdout, stderr] = [new PassThrough(), new PassThrough()];
    const [out, err] = [text(stdout), text(stderr)];
    const terminal = {
      stdout,
      stderr,
      stdin: () => Readable.from([Buffer.from('piped')]),
      isTerminal: { stdin: false, stdout: isShown, stderr: false },
      columns: () => 200,
      env,
      cwd: folder.path,
    };
    const services = createServices(terminal, { listener: undefined });
    const code = await runCli(line.split(' '), terminal, services, new AbortController().signal);
    stdout.end();
    stderr.end();
    return { code, out: await out, err: await err };
  }

  const addOwnCluster = () =>
    writeFile(
      at('cluster-backup.jsonc'),
      JSON.stringify({ clusters: { prod: { system: 'docker', host: `unix://${at('none')}` } } }),
    );

  beforeEach(async () => {
    folder = await temporaryFolder('mock-server');
    const mock = join(__dirname, '../../mocks/backupServer.js');
    await writeFile(at('ssh'), `#!/bin/sh\nexec "${process.execPath}" "${mock}"\n`, {
      mode: 0o755,
    });
    await mkdir(at('out'));
    env = { PATH: folder.path, CLUSTER_BACKUP_HOME: folder.path, MOCK_SCRIPT: at('script') };
    await add('web1');
  });
  afterEach(() => folder.remove());

  it('shows control codes as text in a terminal, and gives a pipe the exact bytes', async () => {
    const words = '\x1b[31mError:\x1b[0m \x1b]0;title\x07\r';
    const script = { parts: [printed(words)] };
    const shown = await run('cat prod kv/a', script, true);
    assert.equal(shown.out, '\x1b[31mError:\x1b[0m \\u{1b}]0;title\\u{07}\\u{0d}');
    assert.equal((await run('cat prod kv/a', script)).out, words);
  });

  it('says once which server a stored command needs, if this machine has clusters', async () => {
    const script = { parts: [printed('Run "cluster-backup backup prod".')] };
    const reminders = async (line: string) =>
      (await run(line, script)).err.match(/add --server web1/g)?.length;
    assert.equal(await reminders('show prod'), undefined);
    await addOwnCluster();
    assert.equal(await reminders('--server web1 show prod'), 1);
    assert.equal(await reminders('--server web1 status'), 1);
    script.parts = [printed('Run "cluster-backup backup prod --server web1".')];
    assert.equal(await reminders('--server web1 show prod'), undefined);
  });

  it('sends only the variables and the input that options name', async () => {
    Object.assign(env, { NAMED: 'named-value', OTHER: 'other-value' });
    const received = () => readFile(at('script.received'), 'utf8');
    await run('restore prod --passphrase-env NAMED', { asks: [['read']] });
    assert.match(await received(), /named-value/);
    assert.doesNotMatch(await received(), /other-value|"bytes"/);
    await run('restore prod --keys-file -', { asks: [['read']] });
    assert.ok((await received()).includes(btoa('piped')));
  });

  it('prints repeated output once, and fails if some is missing or not valid', async () => {
    const parts = [printed('a')];
    const rest = [...[printed('a'), printed('b')].entries()];
    const whole = await run('cat prod kv/a', { parts, result: { count: 2, rest, exit: 4 } });
    assert.deepEqual([whole.code, whole.out], [4, 'ab']);
    for (const script of [
      { parts, result: { count: 2 } },
      { result: { exit: 256 } },
      { parts: [{ type: 'stdout', bytes: 5 }] },
      { parts: fileParts('a') },
    ]) {
      const { code, err } = await run('cat prod kv/a', script);
      assert.equal(code, 1);
      assert.match(err, /\[server\.(lost|badMessage)]/);
    }
  });

  it('writes only below the target, follows no link, and overwrites nothing', async () => {
    await mkdir(at('out/app'));
    await writeFile(at('out/app/mine'), 'old');
    await symlink(folder.path, at('out/app/link'));
    const parts = [['..', '..', 'x'], ['../../x'], ['link', 'x'], ['mine']].flatMap((names) =>
      fileParts('app', ...names),
    );
    const { code, out } = await run('export prod out --only kv/app/', {
      parts,
      result: { report: {} },
    });
    assert.deepEqual([code, existsSync(at('x'))], [4, false]);
    assert.match(out, /^2 files written/);
    assert.equal(await readFile(at('out/app/mine'), 'utf8'), 'old');
  });

  it('does not count a folder as a file', async () => {
    const parts = [{ type: 'folder', names: ['app'] }, ...fileParts('app', 'a')];
    const { out } = await run('export prod out --only kv/app/', { parts, result: { report: {} } });
    assert.match(out, /^1 file and 1 folder written/);
  });

  it('reports a missing configuration once, and keeps the mistake of an invalid one', async () => {
    const parts = [printed('Its own error')];
    const missing = await run('status', { parts, result: { exit: 2, clusters: [] } });
    assert.match(missing.out, /init --server web1/);
    assert.doesNotMatch(missing.out, /Its own error/);
    const invalid = await run('status', { parts, result: { exit: 2 } });
    assert.match(invalid.out, /Its own error/);
    assert.doesNotMatch(invalid.out, /init --server web1/);
  });

  it('keeps no file that was not asked for, or is incomplete', async () => {
    for (const [line, parts] of [
      ['export prod out --only kv/app', fileParts('other')],
      ['export prod out', fileParts('.profile')],
      ['export prod out', fileParts('a.snap').slice(0, 2)],
    ] as const)
      assert.equal((await run(line, { parts, result: { report: {} } })).code, 1);
    assert.deepEqual(await readdir(at('out')), []);
  });

  it('reports a bad or empty status as not known, and names the command that updates', async () => {
    for (const result of [{ report: 'fine' }, { report: [] }]) {
      const { code, out } = await run('status', { result });
      assert.equal(code, 4);
      assert.match(out, /prod +web1 +Unknown/);
    }
    const { err } = await run('backup prod', { version: '0.0.1' });
    assert.match(err, /server\.outdated[^]*"cluster-backup init --server web1"/);
  });

  it('contacts no server for an unclear path or name, or for a cluster of this machine', async () => {
    for (const line of [
      'restore ./a.snap --to prod',
      'restore prod --private-key /key',
      'restore - --to prod --server web1',
      'manage copy prod --to usb --server web1',
    ])
      assert.match((await run(line)).err, /write its absolute path/, line);
    await add('web2');
    assert.match((await run('restore prod --yes')).err, /web1 and web2.*cli\.ambiguousServer/);
    await addOwnCluster();
    for (const line of ['list prod', 'list --quiet', 'list --config cluster-backup.jsonc'])
      assert.equal((await run(line)).code, 0, line);
    assert.equal(existsSync(at('script.received')), false);
  });

  it('shows this machine and all servers in one table', async () => {
    await add('web2');
    await addOwnCluster();
    const report = [['prod', 'Restorable', 'ID', 'yes', '1', 'healthy']];
    const { code, out } = await run('status --offline', { result: { report } });
    assert.match(
      out,
      /prod +- +Not restorable.*\nprod +web1 +Restorable.*\nprod +web2 +Restorable/,
    );
    assert.equal(code, 4);
  });

  describe('that sends too much', () => {
    const RESULT = '\x1e{"type":"result","id":1,"value":';
    const LONG = 'x'.repeat(100_000);
    const endless = (text: string): MockScript => ({ raw: [[text, Infinity]] });
    const question = (name: string, ...given: unknown[]) =>
      encodeMessage({ type: 'ask', id: 1, ask: 1, name, given });
    const warnings = endless(encodeMessage({ type: 'log', level: 'warn', message: LONG }));
    const emptyObjects: MockScript = {
      raw: [
        [`${RESULT}["array",[`, 1],
        ['{},'.repeat(20_000), 1000],
        ['{}]]}\n', 1],
      ],
    };
    const levels = `${RESULT}${'{"a":'.repeat(200_000)}1${'}'.repeat(200_001)}\n`;
    const replies: Record<string, [MockScript, RegExp]> = {
      'an endless line': [endless(LONG), /more than 64 MiB/],
      'invalid JSON': [{ raw: [[`${RESULT}oops\n`, 1]] }, /not valid[^]*init --server web1/],
      'a wrong shape': [{ raw: [[`${RESULT}7}\n`, 1]] }, /not valid[^]*init --server web1/],
      'half a message': [{ raw: [[RESULT, 1]], hangsUp: true }, /was lost/],
      '200,000 levels': [{ raw: [[levels, 1]] }, /not valid/],
      '60 MB of empty objects': [emptyObjects, /more than 1,000,000 values/],
      'endless text': [endless('text\n'.repeat(10_000)), /too much text/],
      'endless questions': [endless(question('nothing').repeat(1000)), /too many questions/],
      'endless output': [endless(question('print', 1, printed(LONG))), /more than 88 MiB/],
      'endless warnings': [warnings, /too much text/],
    };
    for (const [title, [script, reason]] of Object.entries(replies))
      it(`shows the server as not known after ${title}`, async () => {
        const { code, out } = await run('status', script);
        assert.equal(code, 4);
        assert.match(out, /prod +web1 +Unknown/);
        assert.match(out, reason);
        assert.doesNotMatch(out, /No copy|recover/);
      });

    it('stops waiting for a list if the server only says that it is alive', async () => {
      const { setInterval } = globalThis;
      const faster = (tick: () => void, ms: number) => setInterval(tick, ms / 1000);
      Object.assign(globalThis, { setInterval: faster });
      try {
        const { code, err } = await run('list', { raw: [] });
        assert.equal(code, 4);
        assert.match(err, /connected, but has not finished within 5 minutes[^]*--server web1/);
      } finally {
        Object.assign(globalThis, { setInterval });
      }
    });

    it('counts the values of a JSON document before it is parsed', async () => {
      const parts = [printed(`{"backups":[${'{},'.repeat(3_000_000)}{}]}`)];
      assert.match((await run('list --json', { parts })).err, /server\.overLimit/);
    });

    it('does not report work as failed', async () => {
      const { err } = await run('backup prod --quiet', warnings);
      assert.match(err, /too much text.*server\.goesOn/);
    });

    it("closes the connection of the editor's calls too", async () => {
      await writeFile(at('script'), encodeMessage(emptyObjects));
      const options = { env, by: '', log: console, folders: userFolders(env) };
      const connection = new ServerConnection(await add('web1'), options);
      await assert.rejects(connection.call('listActivities', {}), { code: 'server.overLimit' });
      const pid = await readFile(at('script.pid'), 'utf8');
      await waitFor('the end of ssh', () => !existsSync(`/proc/${pid}`), { timeoutMs: 10_000 });
    });

    it('shortens a cell of 1 MB among 5,000 rows', async () => {
      const row = (name: string) => [name, 'Restorable', '-', 'yes', '1', 'healthy'];
      const report = [row(LONG.repeat(10)), ...Array.from({ length: 4999 }, () => row('prod'))];
      const { code, out } = await run('status', { result: { report } });
      assert.equal(code, 0);
      assert.ok(out.length < 500_000);
    });
  });

  it('lists 10,000 backups', async () => {
    const manifest = Object.fromEntries(Array.from({ length: 150 }, (_, key) => [`a${key}`, key]));
    const parts = [printed(JSON.stringify({ backups: Array(10_000).fill({ manifest }) }))];
    const { code, out } = await run('list --json', { parts });
    assert.deepEqual([code, out.match(/"manifest"/g)?.length], [0, 10_000]);
  });

  it('escapes control and direction characters in rows and in JSON', async () => {
    const name = 'a\x9b1m\u202e';
    const parts = [printed(JSON.stringify({ name }))];
    const script = { parts, result: { report: [Array(6).fill(name)] } };
    const { out } = await run('status --json', script, true);
    assert.equal((JSON.parse(out) as { name: string }).name, name);
    assert.doesNotMatch(out + (await run('status', script, true)).out, /[\x9b\u202e]/);
  });

  describe('that fails', () => {
    const COMMANDS = ['status', 'status prod', 'list', 'list prod', 'restore prod'];
    const mockSsh = (script: string) => writeFile(at('ssh'), `#!/bin/sh\n${script}\n`);
    const failLogin = (reason: string) => mockSsh(`echo '${reason}' >&2; exit 255`);
    async function shownBy(line: string, script?: MockScript) {
      const { out, err } = await run(line, script);
      return out + err;
    }

    beforeEach(async () => {
      await recordContact(userFolders(env), await add('web1'), [
        { name: 'prod', system: 'consul', locations: ['/mnt/a; b'] },
        { name: 'shop', system: 'docker', locations: [] },
      ]);
    });

    it('advises a recovery if it is gone, and names the clusters without a copy', async () => {
      await failLogin('ssh: connect to host web1 port 22: No route to host');
      for (const line of [...COMMANDS, `restore ${ulid()}`]) {
        const shown = await shownBy(line);
        assert.equal(shown.match(/USER@NEW_HOST --from '\/mnt\/a; b'$/gm)?.length, 1, shown);
        assert.match(shown, /No copy is known of shop:/);
      }
    });

    it('advises a recovery on the same server if it is empty', async () => {
      const unconfigured = { clusters: [], result: { exit: 2, clusters: [] } };
      for (const script of [unconfigured, { version: 'none' }])
        for (const line of COMMANDS) {
          const shown = await shownBy(line, script);
          assert.equal(shown.match(/init --server web1 --from/g)?.length, 1, shown);
        }
    });

    it('advises no recovery for any other cause', async () => {
      assert.doesNotMatch(await shownBy('status', { result: { exit: 2 } }), /--from/);
      assert.doesNotMatch(await shownBy('status', { version: '0.0.1' }), /--from/);
      for (const reason of ['Permission denied (publickey).', 'Host key verification failed.']) {
        await failLogin(reason);
        for (const line of COMMANDS) assert.doesNotMatch(await shownBy(line), /--from/);
      }
      env['PATH'] = at('out');
      assert.doesNotMatch(await shownBy('status'), /--from/);
    });

    it('tells a profile that waits for input from a server that is silent', async () => {
      await mockSsh('while read -r _; do :; done');
      const shown = await shownBy('status --timeout 1');
      assert.match(shown, /\.bashrc/);
      assert.doesNotMatch(shown, /--from/);
      await mockSsh('exec /bin/sleep 60');
      assert.match(await shownBy('status --timeout 1'), /--timeout SECONDS[^]*--from/);
    });

    it('reads no file of the build after a failed login', async () => {
      await failLogin('Permission denied (publickey).');
      const login = new ServerLogin(await add('web1'), { env });
      await assert.rejects(planInstall(login, at('no-build')), { code: 'server.denied' });
    });
  });

  it('shows the other machines despite a mistake in the list of servers, and then fails', async () => {
    await addOwnCluster();
    await writeFile(serverListFile(userFolders(env)), JSON.stringify([await add('web1'), {}]));
    const report = [['prod', 'Restorable', 'ID', 'yes', '1', 'healthy']];
    const { code, out, err } = await run('status --offline', { result: { report } });
    assert.match(out, /prod +- +Not restorable.*\nprod +web1 +Restorable/);
    assert.match(err, /servers\.json:1: The server needs a "name"/);
    assert.equal(code, 2);
  });

  it('gives up connecting again, and says that the work goes on', async () => {
    await writeFile(at('script'), encodeMessage({ hangsUp: true }));
    const options = { env, by: '', log: console, folders: userFolders(env), reconnectMs: 0 };
    const connection = new ServerConnection(await add('web1'), options);
    await assert.rejects(connection.call('listActivities', {}, { workId: ulid() }), {
      code: 'server.goesOn',
    });
  });
});
