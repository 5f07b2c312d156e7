import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { mkdir, readFile, rename, stat, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { gunzipSync } from 'node:zlib';
import { type RunningConsul, startConsul } from '../../programs/consul/server';
import { exists, repositoryRoot, temporaryFolder } from '../../programs/folders';
import { ensureGpg } from '../../programs/tools/gpg';
import { run } from '../../programs/processes';
import { waitFor } from '../../programs/wait';
import { seed } from '../../sandbox/seed';
import { type FaultProxy, startFaultProxy } from '../../support/faultProxy';
import { type Answer, onTerminal } from './support/onTerminal';
import { outputSchemas } from './support/outputSchemas';
import { CLI, CliWorkspace } from './support/cliWorkspace';

const PASSPHRASE = 'correct horse battery staple';
const isSnapshot = (method: string, path: string) =>
  method === 'GET' && path.startsWith('/v1/snapshot');

describe('The command line as a process', function () {
  this.timeout(300_000);
  let consul: RunningConsul;
  let proxy: FaultProxy;
  let folder: Awaited<ReturnType<typeof temporaryFolder>>;
  let at: CliWorkspace;
  let places = 0;

  before(async () => {
    consul = await startConsul();
    proxy = await startFaultProxy(consul.address);
    folder = await temporaryFolder('cli');
    await seed(async (path, body) => {
      const { status } = await consul.request('PUT', path, { body });
      assert.equal(status, 200, path);
    });
  });
  after(async () => {
    await proxy.close();
    await consul.stop();
    await folder.remove();
  });
  beforeEach(async () => {
    proxy.inject(undefined);
    at = new CliWorkspace(join(folder.path, String(++places)));
    await at.configure({ prod: { system: 'consul', address: proxy.address } });
  });

  const isWriting = () =>
    waitFor(
      'a partial file',
      async () =>
        (await at.backupFolderFiles()).some((name) => name.includes('.partial')) || undefined,
      { timeoutMs: 60_000 },
    );

  for (const signal of ['SIGINT', 'SIGTERM'] as const) {
    it(`cleans up and exits with 130 when it gets ${signal} during a backup`, async () => {
      proxy.inject({ kind: 'stall', after: 3000 }, { when: isSnapshot });
      const { child, result } = at.start(['backup', 'prod', '--json']);
      await isWriting();
      child.kill(signal);
      const { code, out, err } = await result;
      assert.equal(code, 130);
      assert.equal(out, '');
      assert.equal(outputSchemas.errorLine.parse(JSON.parse(err)).category, 'cancelled');
      assert.deepEqual(await at.backupFolderFiles(), []);
      proxy.inject(undefined);
      const { activities } = outputSchemas.activities.parse(
        await at.json(['manage', 'activities']),
      );
      assert.equal(activities[0]?.state, 'cancelled');
      assert.equal((await at.run(['backup', 'prod'])).code, 0, 'no lock may be left');
    });
  }

  it('exits at once on a second signal', async () => {
    proxy.inject({ kind: 'stall', after: 3000 }, { when: isSnapshot });
    const { child, result } = at.start(['backup', 'prod']);
    await isWriting();
    child.kill('SIGINT');
    child.kill('SIGTERM');
    assert.equal((await result).code, 130);
  });

  it('exits with 1 and stores nothing if the cluster is unreachable or cuts off the response', async () => {
    proxy.inject({ kind: 'cut', after: 3000 }, { when: isSnapshot });
    const cut = await at.run(['backup', 'prod']);
    assert.equal(cut.code, 1, cut.err);
    await at.configure({ prod: { system: 'consul', address: 'http://127.0.0.1:1' } });
    const gone = await at.run(['backup', 'prod']);
    assert.equal(gone.code, 1, gone.err);
    assert.deepEqual(await at.backupFolderFiles(), []);
  });

  it('stores no backup if the response ends early, whatever its status was', async () => {
    proxy.inject({ kind: 'end', after: 3000 }, { when: isSnapshot });
    const { code, err } = await at.run(['backup', 'prod']);
    assert.notEqual(code, 0);
    assert.match(err, /\[(snapshot|consul|http)\.\w+\]/);
    assert.deepEqual(await at.backupFolderFiles(), []);
  });

  it('encrypts so that gpg can decrypt, and never takes a passphrase as an argument', async () => {
    const gpg = await ensureGpg();
    await at.configure({
      prod: {
        system: 'consul',
        address: proxy.address,
        encryption: { passphrase: { secret: 'backups' } },
      },
    });
    const env = { CLUSTER_BACKUP_SECRET_BACKUPS: PASSPHRASE };
    const missing = await at.run(['backup', 'prod']);
    assert.equal(missing.code, 3);
    assert.match(missing.err, /Set CLUSTER_BACKUP_SECRET_BACKUPS/);
    const { backup } = outputSchemas.create.parse(await at.json(['backup', 'prod'], env));
    assert.match(backup.path, /\.snap\.gpg$/);
    assert.equal((await stat(backup.path)).mode & 0o077, 0);

    const home = join(at.folder, 'gnupg');
    await mkdir(home, { mode: 0o700 });
    const plain = join(at.folder, 'plain.snap');
    const flags = ['--homedir', home, '--batch', '--pinentry-mode', 'loopback'];
    await run(
      gpg,
      [...flags, '--passphrase-fd', '0', '--output', plain, '--decrypt', backup.path],
      { input: PASSPHRASE },
    );
    await run(consul.program, ['snapshot', 'inspect', plain]);

    // Verifies the backup by ID, by path, and as a file outside the backup folder.
    for (const text of [backup.manifest.id, backup.path]) {
      assert.equal((await at.run(['verify', text], env)).code, 0);
    }
    const away = join(at.folder, 'away.snap.gpg');
    await rename(backup.path, away);
    const asked = await at.run(['verify', away]);
    assert.equal(asked.code, 3);
    assert.match(asked.err, /\[core\.needsPassphrase\]\nNext: .*--passphrase-env/);
    const flag = ['verify', away, '--passphrase-env', 'PASS'];
    assert.equal((await at.run(flag, { PASS: PASSPHRASE })).code, 0);
    const wrong = await at.run([...flag, '--verbose'], { PASS: 'another passphrase' });
    assert.equal(wrong.code, 3);
    assert.match(wrong.err, /\[openpgp\.wrongPassphrase\]/);
    assert.ok(!wrong.err.includes('another passphrase'));
  });

  it('asks on a terminal for the hidden secret and the cluster name, and shows a progress bar', async () => {
    await at.configure({
      prod: {
        system: 'consul',
        address: proxy.address,
        encryption: { passphrase: { secret: 'backups' } },
      },
    });
    const typing = (args: string[], answers: Answer[]) =>
      onTerminal(at, `cluster-backup ${args.join(' ')}`, answers);
    const secret: Answer = [/Passphrase for backups of cluster "prod": /, PASSPHRASE];
    // A new passphrase is typed twice.
    const again: Answer = [/Enter the passphrase again: /, PASSPHRASE];
    const made = await typing(['backup', 'prod'], [secret, again]);
    assert.equal(made.code, 0, made.text);
    assert.ok(!made.text.includes(PASSPHRASE));
    assert.ok(made.text.includes('\r\x1b[KBacking up  '), made.text);
    assert.match(made.text, /Backed up "prod"/);
    const [file = ''] = await at.backupFolderFiles();

    const confirm = /Type the cluster's name to confirm: /;
    const args = ['restore', file, '--to', 'prod', '--no-safety-backup'];
    // The name that is typed before the plan appears is no confirmation.
    const refused = await typing(args, [secret, [/Checking|Reading/, 'prod'], [confirm, 'pord']]);
    assert.equal(refused.code, 130, refused.text);
    const restored = await typing(args, [secret, [confirm, 'prod']]);
    assert.equal(restored.code, 0, restored.text);
    assert.match(restored.text, /Restored "prod"/);
    // Ctrl-C at a question.
    const cancelled = await typing(args, [[secret[0], '\x03']]);
    assert.equal(cancelled.code, 130, cancelled.text);
  });

  it('explains a missing folder, a deleted folder, a wrong option and lost compression', async () => {
    const label = 'before the change: a/b';
    const made = await at.json(['backup', 'prod', '--label', label]);
    const { manifest, path } = outputSchemas.create.parse(made).backup;
    assert.equal(manifest.label, label);
    assert.match(manifest.file, /Z-before-the-change-a-b-\w{6}\.snap$/);
    for (const target of ['missing/', 'missing/x.snap']) {
      assert.match(
        (await at.run(['export', manifest.id, target])).err,
        /There is no folder .*missing/,
      );
    }
    const wrong = await at.run(['--config', 'x', 'list', '--limit', 'x']);
    assert.match(wrong.err, /"cluster-backup list --help"/);
    const script = 'mkdir gone; cd gone; rmdir ../gone; exec "$@"';
    const inDeletedFolder = (...args: string[]) =>
      spawnSync('sh', ['-c', script, 'sh', process.execPath, CLI, ...args], {
        cwd: at.folder,
        env: at.environment(),
        encoding: 'utf8',
      });
    for (const args of [['list'], ['verify', 'prod']]) {
      const { status, stderr } = inDeletedFolder(...args);
      assert.equal(status, 0, stderr);
    }
    const { stderr } = inDeletedFolder('verify', './a.snap');
    assert.match(stderr, /^Error: The current folder no longer exists\..*\nNext: /);
    await writeFile(join(at.folder, 'plain.snap'), gunzipSync(await readFile(path)));
    assert.match((await at.run(['verify', './plain.snap'])).err, /without its gzip compression/);
    await writeFile(
      join(at.backupFolder, 'prod', `._${manifest.file}.manifest.json`),
      'from a Mac',
    );
    assert.equal((await at.run(['list'])).err, '');
  });

  it('reads no configuration of the current folder by itself', async () => {
    const here = join(at.folder, 'repository');
    await mkdir(here);
    await writeFile(
      join(here, 'cluster-backup.jsonc'),
      JSON.stringify({ clusters: { other: { system: 'consul', address: proxy.address } } }),
    );
    const { result } = at.start(['backup', 'other'], { cwd: here });
    const { code, err } = await result;
    assert.equal(code, 2);
    assert.match(err, /\[core\.unknownCluster\]\nNext: .*--config cluster-backup\.jsonc/);
    const named = at.start(['backup', 'other', '--config', 'cluster-backup.jsonc'], { cwd: here });
    assert.equal((await named.result).code, 0);
  });

  it('works without stdin, stdout or stderr, and when the reader of a pipe exits', async () => {
    const shell = (line: string) =>
      run('sh', ['-c', line], { cwd: at.folder, env: at.environment() });
    const cli = `'${process.execPath}' '${CLI}'`;
    await shell(`${cli} backup prod <&-`);
    await shell(`${cli} backup prod >&- 2>&-`);
    const code = await shell(
      `exec 4>&1; { ${cli} backup prod; echo "code $?" >&4; } | { exec <&-; sleep 2; }`,
    );
    assert.equal(code, 'code 0\n');
    assert.equal(outputSchemas.list.parse(await at.json(['list'])).backups.length, 3);
  });

  it('is packaged as dist/cli.js, which runs by itself', async () => {
    const script = join(repositoryRoot, 'dist', 'cli.js');
    assert.ok(await exists(script), 'Build first: npm run build');
    assert.match(await readFile(script, 'utf8'), /^#!\/usr\/bin\/env node\n/);
    assert.equal((await stat(script)).mode & 0o111, 0o111);
    const packaged = new CliWorkspace(at.folder, at.env, script);
    const { backup } = outputSchemas.create.parse(await packaged.json(['backup', 'prod']));
    outputSchemas.verify.parse(await packaged.json(['verify', backup.manifest.id]));
    outputSchemas.inspect.parse(
      await packaged.json(['show', backup.manifest.id, '--contents', '--kvdetails']),
    );
    const args = ['restore', backup.manifest.id, '--to', 'prod', '--yes'];
    assert.equal(outputSchemas.restore.parse(await packaged.json(args)).restored, true);
    outputSchemas.delete.parse(
      await packaged.json(['manage', 'delete', backup.manifest.id, '--yes']),
    );
    assert.equal((await packaged.run(['nope'])).code, 2);
  });
});
