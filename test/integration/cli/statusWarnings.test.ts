import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { mkdir, readdir, rm, writeFile } from 'node:fs/promises';
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import type { Check } from '../../../src/cli/doctor/check';
import { sharedConsul } from '../../programs/consul/shared';
import { temporaryFolder } from '../../programs/folders';
import { run } from '../../programs/processes';
import { CliWorkspace } from './support/cliWorkspace';

type Findings = Record<'problems' | 'notes', { code: string }[]>;

const schedules = [{ interval: '1d', count: 9 }];

describe('The warnings of plain status', function () {
  this.timeout(120_000);
  let folder: Awaited<ReturnType<typeof temporaryFolder>>;
  let at: CliWorkspace;
  let disk: string;

  async function configure(settings: object) {
    const { address } = await sharedConsul();
    await at.configure({ prod: { system: 'consul', address, ...settings } });
  }

  /** Also expects exit code 0. */
  async function codes(of: keyof Findings) {
    const { clusters } = (await at.json(['status'])) as { clusters: Findings[] };
    return clusters.flatMap((cluster) => cluster[of].map(({ code }) => code));
  }

  beforeEach(async () => {
    folder = await temporaryFolder('warnings');
    at = new CliWorkspace(folder.path);
    disk = join(folder.path, 'disk');
    await mkdir(disk);
    await run('mount', ['-t', 'tmpfs', '-o', 'size=16m', 'tmpfs', disk]);
  });
  afterEach(async () => {
    await run('umount', ['-l', disk]);
    await folder.remove();
  });

  it('say that nobody is told, if there is a schedule without a recipient', async () => {
    await configure({});
    await at.json(['backup', 'prod']);
    assert.deepEqual(await codes('notes'), []);
    await configure({ policy: { schedules } });
    assert.deepEqual(await codes('notes'), ['nobodyTold']);
    assert.match((await at.run(['status'])).err, /prod: Nobody is told.*manage notify prod --add/);
    await configure({ policy: { schedules, notices: [{ webhook: 'http://127.0.0.1:9/unused' }] } });
    assert.deepEqual(await codes('notes'), []);
  });

  it('name a scheduled run that lacked its secret, until a backup succeeds', async () => {
    const env = { PW: 'a long enough passphrase' };
    await configure({ policy: { schedules }, encryption: { passphrase: { env: 'PW' } } });
    await at.json(['backup', 'prod'], env);
    assert.notEqual((await at.run(['agent', '--once'])).code, 0);
    assert.match((await at.run(['status'], env)).out, /last backup attempt, .* failed: .*PW/);
    await at.json(['backup', 'prod'], env);
    assert.deepEqual(await codes('problems'), []);
  });

  it('blame only the encryption for a missing passphrase, with --deep', async () => {
    await configure({ encryption: { passphrase: { env: 'PW' } } });
    await at.json(['backup', 'prod'], { PW: 'a long enough passphrase' });
    const { code, out } = await at.run(['status', '--deep', '--json']);
    const { checks } = JSON.parse(out) as { checks: Check[] };
    const checkOf = (name: Check['what']) => checks.find(({ what }) => what === name);
    assert.notEqual(code, 0);
    assert.equal(checkOf('connection')?.state, 'ok');
    assert.equal(checkOf('leftovers')?.state, 'ok');
    assert.equal(checkOf('encryption')?.state, 'bad');
    assert.match(checkOf('encryption')?.message ?? '', /PW/);
  });

  it('name a failed copy with its cause, until the copy is made', async () => {
    await configure({ policy: { schedules }, copies: [disk] });
    await run('mount', ['-o', 'remount,ro', disk]);
    await at.run(['agent', '--once']);
    assert.deepEqual(await codes('problems'), ['copyFailed']);
    assert.match((await at.run(['repair'])).out, /Copying .* failed: .*disk\/prod/);
    await run('mount', ['-o', 'remount,rw', disk]);
    await at.json(['manage', 'copy', 'prod']);
    assert.deepEqual(await codes('problems'), []);
  });

  it('name a failing heartbeat, until it works or is removed', async () => {
    let status = 404;
    const server = createServer((_, response) => response.writeHead(status).end());
    await once(server.listen(0, '127.0.0.1'), 'listening');
    const heartbeat = `http://127.0.0.1:${(server.address() as AddressInfo).port}/ping`;
    try {
      await configure({ policy: { schedules, heartbeat } });
      await at.run(['agent', '--once']);
      assert.match((await at.run(['status'])).out, /heartbeat failed: .*404/);
      await configure({ policy: { schedules } });
      assert.deepEqual(await codes('problems'), []);
      await configure({ policy: { schedules, heartbeat } });
      status = 200;
      await at.run(['agent', '--once']);
      assert.deepEqual(await codes('problems'), []);
    } finally {
      server.close();
    }
  });

  it('name a typo in the only cluster, and do not say that there is none', async () => {
    await configure({ policy: { schedules: [{ interval: '1d', cuont: 9 }] } });
    for (const command of ['status', 'repair']) {
      const { out, err } = await at.run([command]);
      assert.match(err, /cuont/);
      assert.doesNotMatch(out + err, /no clusters|Nothing to repair/);
    }
  });

  it('name a full disk, until it has space again', async () => {
    await configure({ backupFolder: disk });
    await at.json(['backup', 'prod']);
    await assert.rejects(writeFile(join(disk, '.filler'), Buffer.alloc(2 ** 24)), /ENOSPC/);
    assert.deepEqual(await codes('problems'), ['lowSpace']);
    await rm(join(disk, '.filler'));
    assert.deepEqual(await codes('problems'), []);
  });

  it('name only the location that is on the disk of the backup folder', async () => {
    await configure({ copies: [disk, './near'] });
    await at.json(['backup', 'prod']);
    assert.deepEqual(await codes('notes'), ['sameDisk']);
    const note = /Copies at \S+near are on the same disk/;
    assert.match((await at.run(['status'])).err, note);
    assert.match((await at.run(['status', '--deep'])).out, note);
  });

  it('count no copy for a share that is not mounted, and its mount point stays empty', async () => {
    await mkdir(join(folder.path, 'nas'));
    await writeFile(join(folder.path, 'fstab'), `none ${folder.path}/nas tmpfs noauto 0 0\n`);
    await configure({ copies: ['./nas/backups'] });
    const backUpAfter = (command: string) => {
      const script = `mount --bind fstab /etc/fstab; ${command}; exec "$@" backup prod`;
      const args = ['--mount', 'sh', '-ec', script, 'sh', process.execPath, at.script];
      return spawnSync('unshare', args, {
        cwd: folder.path,
        env: at.environment(),
        encoding: 'utf8',
      });
    };
    assert.match(backUpAfter('true').stderr, /is not mounted, so nothing was written/);
    assert.deepEqual(await readdir(join(folder.path, 'nas')), []);
    assert.match((await at.run(['status'])).out, / 0 of 1 /);
    const { status, stderr } = backUpAfter('mount --bind disk nas');
    assert.equal(status, 0, stderr);
    assert.deepEqual(await readdir(disk), ['backups']);
  });
});
