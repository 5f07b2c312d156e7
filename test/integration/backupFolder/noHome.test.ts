import assert from 'node:assert/strict';
import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { chmod, cp, mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { sharedConsul } from '../../programs/consul/shared';
import type { RunningConsul } from '../../programs/consul/server';
import { repositoryRoot, temporaryFolder } from '../../programs/folders';

/** An unknown user ID, which therefore has no home folder. */
const NOBODY = 54_321;

describe('A service user without a home, from the command line', function () {
  this.timeout(300_000);
  let consul: RunningConsul;
  let folder: Awaited<ReturnType<typeof temporaryFolder>>;
  let config: string;

  before(async () => {
    consul = await sharedConsul();
    folder = await temporaryFolder('no-home');
    await chmod(folder.path, 0o755);
    // Copies the program, because other users may not be able to read the project's folder.
    await cp(join(repositoryRoot, 'dist'), join(folder.path, 'dist'), { recursive: true });
    const backupFolder = join(folder.path, 'vault');
    await mkdir(backupFolder);
    execFileSync('chown', [String(NOBODY), backupFolder]);
    config = join(folder.path, 'clusters.jsonc');
    const policy = { schedules: [{ interval: '1h', count: 5 }] };
    const prod = { system: 'consul', address: consul.address, policy };
    await writeFile(config, JSON.stringify({ backupFolder, clusters: { prod } }));
  });
  after(() => folder.remove());

  async function run(...args: string[]) {
    const child = spawn(
      process.execPath,
      [join(folder.path, 'dist/cli.js'), '--config', config, ...args],
      {
        cwd: '/',
        uid: NOBODY,
        gid: NOBODY,
        env: { PATH: process.env['PATH'] },
        stdio: ['ignore', 'pipe', 'pipe'],
      },
    );
    let out = '';
    let err = '';
    child.stdout.on('data', (chunk: Buffer) => (out += chunk.toString()));
    child.stderr.on('data', (chunk: Buffer) => (err += chunk.toString()));
    const [code] = (await once(child, 'close')) as [number | null];
    return { code, out, err };
  }

  it('backs up, verifies, restores and deletes, and is told once which variable to set', async () => {
    const made = await run('backup', 'prod', '--json');
    const { backup } = JSON.parse(made.out) as { backup: { manifest: { id: string } } };
    const { id } = backup.manifest;
    for (const [name, result] of [
      ['create', made],
      ['verify', await run('verify', id)],
      ['restore', await run('restore', id, '--to', 'prod', '--yes')],
      ['agent --once', await run('agent', '--once')],
      ['delete', await run('manage', 'delete', id, '--yes')],
    ] as const) {
      assert.equal(result.code, 0, `${name}: ${result.err}`);
      assert.equal(result.err.split('CLUSTER_BACKUP_HOME').length, 2, `${name}: ${result.err}`);
    }
  });
});
