import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { type RunningConsul, startConsul } from '../../programs/consul/server';
import { repositoryRoot, temporaryFolder } from '../../programs/folders';
import { asWindowsPath, ensureWindowsNode } from '../../programs/tools/windowsNode';
import { onWindows } from '../../support/onWindows';

interface Listed {
  backups: { manifest: { id: string; cluster: string } }[];
}

describe('The command line on Windows', function () {
  this.timeout(300_000);
  let consul: RunningConsul;
  let folder: Awaited<ReturnType<typeof temporaryFolder>>;
  const cli = asWindowsPath(join(repositoryRoot, 'dist', 'cli.js'));

  before(async () => {
    await ensureWindowsNode(console.log);
    [consul, folder] = await Promise.all([startConsul(), temporaryFolder('windows')]);
    await consul.request('PUT', '/v1/kv/app', { body: 'as it was' });
  });
  after(async () => {
    await consul.stop();
    await folder.remove();
  });

  /** A configuration as Notepad saves it. */
  function configure(name: string, backupFolder: string, policy = {}): void {
    const { address } = consul;
    const prod = { system: 'consul', address, token: { env: 'CONSUL_TOKEN' }, policy };
    const clusters = { [name]: prod };
    const text = JSON.stringify({ backupFolder, clusters }, undefined, 2).replaceAll('\n', '\r\n');
    writeFileSync(join(folder.path, 'clusters.jsonc'), `\ufeff${text}`, 'utf16le');
  }
  const run = (...args: string[]) =>
    onWindows([cli, '--config', asWindowsPath(join(folder.path, 'clusters.jsonc')), ...args], {
      env: {
        CLUSTER_BACKUP_HOME: asWindowsPath(join(folder.path, 'home')),
        Consul_Token: 'geheim',
      },
    });
  async function ok(...args: string[]): Promise<string> {
    const { code, out, err } = await run(...args);
    assert.equal(code, 0, `${args.join(' ')}: ${err}`);
    return out;
  }

  it('backs up, lists, verifies and restores, whatever the case of drive and cluster name', async () => {
    const backupFolder = asWindowsPath(join(folder.path, 'vault'));
    configure('Prod', backupFolder);
    await ok('backup', 'Prod');
    configure('PROD', backupFolder.replace('Z:', 'z:').replaceAll('\\', '/'));
    await ok('backup', 'PROD');
    const { backups } = JSON.parse(await ok('list', '--json')) as Listed;
    assert.deepEqual(
      backups.map(({ manifest }) => manifest.cluster),
      ['PROD', 'PROD'],
    );
    const [id = ''] = backups.map(({ manifest }) => manifest.id);
    await consul.request('PUT', '/v1/kv/app', { body: 'changed' });
    await ok('verify', id);
    await ok('restore', id, '--to', 'PROD', '--yes');
    assert.equal((await consul.request('GET', '/v1/kv/app?raw')).body.toString(), 'as it was');
    await ok('manage', 'delete', id, '--yes');
  });

  it('runs hooks that are batch files, and says how to run others', async () => {
    const seen = join(folder.path, 'seen.txt');
    writeFileSync(join(folder.path, 'hook.cmd'), '@echo off\r\nset > seen.txt\r\n');
    writeFileSync(join(folder.path, 'hook.ps1'), 'Write-Output hello\r\n');
    const backupFolder = asWindowsPath(join(folder.path, 'vault'));
    const schedules = [{ interval: '1h', count: 5 }];
    configure('hooks', backupFolder, { schedules, before: [{ command: ['.\\hook.cmd'] }] });
    await ok('agent', '--once');
    assert.ok(!(await readFile(seen, 'utf8')).includes('geheim'), 'the hook got the token');
    configure('scripts', `${backupFolder}2`, { schedules, before: [{ command: ['.\\hook.ps1'] }] });
    const { code, err } = await run('agent', '--once');
    assert.notEqual(code, 0);
    assert.match(err, /"command": \["powershell","-File","hook\.ps1"\]/);
  });
});
