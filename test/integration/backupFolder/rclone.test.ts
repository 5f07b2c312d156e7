import assert from 'node:assert/strict';
import { createHash, randomBytes } from 'node:crypto';
import { chmod, mkdir, readdir, readFile, stat, utimes, writeFile } from 'node:fs/promises';
import { delimiter, join } from 'node:path';
import { buffer } from 'node:stream/consumers';
import type { LocalFile } from '../../../src/core/ports';
import { isClusterBackupError } from '../../../src/core/errors';
import { ensureDebianPackage } from '../../programs/debian';
import { temporaryFolder } from '../../programs/folders';
import { noLog } from '../../programs/log';
import { run } from '../../programs/processes';
import { ensureRcloneOf } from '../../programs/storage/rclone';
import { startSshServer } from '../../programs/storage/sshServer';
import { openRcloneStore } from '../../../src/backupFolder/copies/rclone';

const code = (expected: string) => (error: unknown) =>
  isClusterBackupError(error) && error.code === expected;

describe('Copies made with rclone', function () {
  this.timeout(180_000);
  const { signal } = new AbortController();
  const context = { signal, progress: () => undefined };
  const environment = { ...process.env };
  let folder: string;
  let remove: () => Promise<void>;
  let file: LocalFile;

  before(async () => {
    ({ path: folder, remove } = await temporaryFolder('rclone'));
    await ensureDebianPackage('rclone', 'rclone', noLog);
    await Promise.all(['there', 'crypt'].map((name) => mkdir(join(folder, name))));
    const password = (await run('rclone', ['obscure', 'secret'])).trim();
    const config = [
      '[box]',
      'type = alias',
      `remote = ${join(folder, 'there')}`,
      '[crypt]',
      'type = crypt',
      `remote = ${join(folder, 'crypt')}`,
      `password = ${password}`,
      '[wrong]',
      'type = crypt',
      `remote = ${join(folder, 'crypt')}`,
      `password = ${(await run('rclone', ['obscure', 'another'])).trim()}`,
    ];
    await writeFile(join(folder, 'rclone.conf'), `${config.join('\n')}\n`);
    process.env['RCLONE_CONFIG'] = join(folder, 'rclone.conf');
    const bytes = randomBytes(3 << 20);
    const path = join(folder, 'one: ü.snap');
    await writeFile(path, bytes);
    file = { path, bytes: bytes.length, sha256: createHash('sha256').update(bytes).digest('hex') };
  });
  afterEach(() => {
    process.env['PATH'] = environment['PATH'];
  });
  after(async () => {
    if (environment['RCLONE_CONFIG'] === undefined) delete process.env['RCLONE_CONFIG'];
    else process.env['RCLONE_CONFIG'] = environment['RCLONE_CONFIG'];
    await remove();
  });

  /** Prepends a folder to PATH until the test ends. */
  const use = (programs: string): void => {
    process.env['PATH'] = `${programs}${delimiter}${environment['PATH'] ?? ''}`;
  };

  // The tests of all locations use this machine's version.
  for (const suite of ['bullseye', 'sid'] as const) {
    it(`are verified at their location, with the rclone of Debian ${suite}`, async () => {
      use(await ensureRcloneOf(suite));
      const inner = `${suite} 100% #1?`;
      const store = openRcloneStore(`box:${inner}`);
      assert.deepEqual(await store.list('', signal), []);
      // A damaged copy of the same size and time is replaced.
      const there = join(folder, 'there', inner, 'prod');
      await mkdir(there, { recursive: true });
      await writeFile(join(there, 'one.snap'), Buffer.alloc(file.bytes));
      const { mtime } = await stat(file.path);
      await utimes(join(there, 'one.snap'), mtime, mtime);
      assert.equal(await store.put('prod/one.snap', file, context), 'checksum');
      const back = await buffer(await store.read('prod/one.snap', signal));
      assert.equal(createHash('sha256').update(back).digest('hex'), file.sha256);
      assert.deepEqual(await readdir(there), ['one.snap']);
      await store.write('prod/one.snap.manifest.json', '{}', signal);
      const names = (await store.list('prod', signal)).map(({ name }) => name);
      assert.deepEqual(names.sort(), ['prod/one.snap', 'prod/one.snap.manifest.json']);
      await store.remove('prod/one.snap', signal);
      await store.remove('prod/one.snap', signal);
      const missing = buffer(await store.read('prod/one.snap', signal));
      await assert.rejects(missing, code('copies.notThere'));
      const encrypted = openRcloneStore(`crypt:${inner}`);
      assert.equal(await encrypted.put('prod/one.snap', file, context), 'readBack');
      await assert.rejects(openRcloneStore(`wrong:${inner}`).list('', signal), /decrypts none/);
    });
  }

  it('are deleted if they differ from the backup', async () => {
    // The file is replaced after it was read, just before rclone sends it.
    const programs = join(folder, 'replacing');
    const rclone = await ensureDebianPackage('rclone', 'rclone', noLog);
    const other = join(folder, 'other.snap');
    await mkdir(programs);
    const script = `#!/bin/sh\ncase "$*" in *copyto*) cp "${other}" "${join(folder, 'swapped')}";; esac\nexec ${rclone} "$@"\n`;
    await writeFile(join(programs, 'rclone'), script);
    await chmod(join(programs, 'rclone'), 0o755);
    await writeFile(other, randomBytes(file.bytes));
    use(programs);
    const swapped = { ...file, path: join(folder, 'swapped') };
    await writeFile(swapped.path, await readFile(file.path));
    const putting = openRcloneStore('box:swapped').put('prod/x.snap', swapped, context);
    await assert.rejects(putting, code('copies.mismatch'));
    assert.deepEqual(await readdir(join(folder, 'there', 'swapped', 'prod')), []);
  });

  it('are never treated as missing if they cannot be read', async () => {
    const closed = join(folder, 'there', 'closed');
    await mkdir(join(closed, 'inner', 'prod'), { recursive: true });
    await writeFile(join(closed, 'inner', 'prod', 'x'), 'x');
    const programs = join(folder, 'unprivileged');
    const rclone = await ensureDebianPackage('rclone', 'rclone', noLog);
    await mkdir(programs);
    // Root can read everything, so rclone runs as another user.
    const user =
      process.getuid?.() === 0 ? 'setpriv --reuid 65534 --regid 65534 --clear-groups ' : '';
    await writeFile(join(programs, 'rclone'), `#!/bin/sh\nexec ${user}${rclone} "$@"\n`);
    await chmod(join(programs, 'rclone'), 0o755);
    for (const path of [folder, join(folder, 'there')]) await chmod(path, 0o755);
    await chmod(join(folder, 'rclone.conf'), 0o644);
    await chmod(closed, 0);
    use(programs);
    try {
      const denied = code('copies.denied');
      await assert.rejects(openRcloneStore('box:closed').list('', signal), denied);
      await assert.rejects(openRcloneStore('box:closed/inner').list('prod', signal), denied);
      const reading = buffer(await openRcloneStore('box:closed/inner').read('prod/x', signal));
      await assert.rejects(reading, denied);
      assert.deepEqual(await openRcloneStore('box:none/inner').list('prod', signal), []);
    } finally {
      await chmod(closed, 0o700);
    }
  });

  it('report that the rclone configuration has a password', async () => {
    const own = process.env['RCLONE_CONFIG'];
    const locked = join(folder, 'locked.conf');
    await writeFile(
      locked,
      `# Encrypted rclone configuration File\n\nRCLONE_ENCRYPT_V0:\n${randomBytes(120).toString('base64')}\n`,
    );
    process.env['RCLONE_CONFIG'] = locked;
    try {
      await assert.rejects(openRcloneStore('box:').list('', signal), code('copies.rclonePassword'));
    } finally {
      process.env['RCLONE_CONFIG'] = own;
    }
  });

  it('can be stored on an SFTP server', async () => {
    const server = await startSshServer();
    try {
      const config = [
        '[ssh]',
        'type = sftp',
        'host = 127.0.0.1',
        `port = ${server.port}`,
        `user = ${server.user}`,
        `key_file = ${server.key}`,
        `known_hosts_file = ${server.knownHosts}`,
        '',
      ];
      await writeFile(join(folder, 'ssh.conf'), config.join('\n'));
      process.env['RCLONE_CONFIG'] = join(folder, 'ssh.conf');
      const store = openRcloneStore(`ssh:${join(folder, 'sftp')}`);
      assert.equal(await store.put('prod/one.snap', file, context), 'checksum');
      assert.deepEqual(await store.list('prod', signal), [
        { name: 'prod/one.snap', bytes: file.bytes },
      ]);
      const back = await buffer(await store.read('prod/one.snap', signal));
      assert.equal(createHash('sha256').update(back).digest('hex'), file.sha256);
      await store.remove('prod/one.snap', signal);
      assert.deepEqual(await readdir(join(folder, 'sftp', 'prod')), []);
    } finally {
      process.env['RCLONE_CONFIG'] = join(folder, 'rclone.conf');
      await server.stop();
    }
  });
});
