import assert from 'node:assert/strict';
import { createHash, randomBytes } from 'node:crypto';
import { appendFile, mkdir, readdir, readFile, stat, truncate, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { buffer } from 'node:stream/consumers';
import type { CopyStore, LocalFile, ProgressUpdate } from '../../../src/core/ports';
import { isClusterBackupError } from '../../../src/core/errors';
import { temporaryFolder } from '../../programs/folders';
import { freePort } from '../../programs/ports';
import { ensureDebianPackage } from '../../programs/debian';
import { listensOnPort } from '../../programs/listening';
import { noLog } from '../../programs/log';
import { plainEnvironment, run, type RunningProcess, startProcess } from '../../programs/processes';
import {
  allowAllBut,
  MINIO_KMS_KEY,
  type RunningMinio,
  startMinio,
} from '../../programs/storage/minio';
import { ADMIN_KEYS, keysEnvironment, type S3Keys } from '../../programs/storage/s3Server';
import { expectError } from '../../support/expectError';
import { waitFor } from '../../programs/wait';
import { openCopies } from '../../../src/backupFolder/copies/openCopies';
import { openS3Store } from '../../../src/backupFolder/copies/s3/s3Store';
import { openBackupFolder } from '../../../src/backupFolder/backupFolder';
import { type Fault, type FaultProxy, startFaultProxy } from '../../support/faultProxy';
import { PRIVATE_FILE, PRIVATE_FOLDER } from '../../support/platform';

async function fileOf(path: string, bytes: Buffer): Promise<LocalFile> {
  await writeFile(path, bytes);
  const sha256 = createHash('sha256').update(bytes).digest('hex');
  return { path, bytes: bytes.length, sha256 };
}

/** A response in Amazon's format, for cases that the test server does not produce. */
const xml = (status: number, body: string): Fault => ({
  kind: 'answer',
  status,
  body,
  headers: { 'content-type': 'application/xml' },
});

/** A folder behind SFTP, and the configuration by which rclone reaches it as `box:`. */
async function startSftp(folder: string): Promise<RunningProcess> {
  const rclone = await ensureDebianPackage('rclone', 'rclone', noLog);
  const port = await freePort();
  const login = { RCLONE_USER: 'tester', RCLONE_PASS: 'let me in' };
  await mkdir(join(folder, 'there'));
  const server = startProcess(
    rclone,
    ['serve', 'sftp', '--addr', `127.0.0.1:${port}`, join(folder, 'there')],
    { env: { ...plainEnvironment(), ...login, XDG_CACHE_HOME: join(folder, 'cache') } },
  );
  await waitFor('rclone to serve', async () => (await listensOnPort(port)) || undefined, {
    timeoutMs: 60_000,
    giveUp: () => (server.ended() ? server.output() : undefined),
  });
  const pass = (await run(rclone, ['obscure', '-'], { input: login.RCLONE_PASS })).trim();
  const remote = `[box]\ntype = sftp\nhost = 127.0.0.1\nport = ${port}\nuser = tester\npass = ${pass}\n`;
  await writeFile(join(folder, 'rclone.conf'), remote);
  return server;
}

const plainFiles = async (at: string) =>
  (await readdir(join(at, 'prod'))).filter((name) => !name.startsWith('.'));

const code = (expected: string) => (error: unknown) =>
  isClusterBackupError(error) && error.code === expected;

describe('a copy location', function () {
  this.timeout(120_000);
  const { signal } = new AbortController();
  const context = { signal, progress: () => undefined };
  const environment = { ...process.env };
  let folder: string;
  let remove: () => Promise<void>;
  let s3: RunningMinio;
  /** A proxy for the S3 server. */
  let proxy: FaultProxy;
  let sftp: RunningProcess;

  before(async () => {
    ({ path: folder, remove } = await temporaryFolder('copies'));
    [s3, sftp] = await Promise.all([startMinio(), startSftp(folder)]);
    proxy = await startFaultProxy(s3.endpoint);
    Object.assign(process.env, s3.env, { RCLONE_CONFIG: join(folder, 'rclone.conf') });
    // An older rclone fails if this variable is set.
    Reflect.deleteProperty(process.env, 'AWS_CA_BUNDLE');
  });
  after(async () => {
    for (const name of Object.keys(process.env))
      if (!(name in environment)) Reflect.deleteProperty(process.env, name);
    await proxy.close();
    await Promise.all([s3.stop(), sftp.stop()]);
    await remove();
  });

  const places = (): [string, string][] => [
    ['a bucket', `s3://${s3.bucket}/some/prefix?endpoint=${proxy.address}`],
    ['what rclone reaches', 'rclone:box:some/prefix'],
    ['a folder', join(folder, 'folder')],
  ];

  for (const at of [0, 1, 2]) {
    const title = ['a bucket', 'what rclone reaches', 'a folder'][at] ?? '';
    it(`stores, lists, reads and deletes files: ${title}`, async () => {
      const store: CopyStore = await openCopies(places()[at]?.[1] ?? '');
      try {
        assert.deepEqual(await store.list('', signal), []);
        const small = await fileOf(join(folder, 'small'), Buffer.from('hello'));
        const large = await fileOf(join(folder, 'large'), randomBytes((9 << 20) + 17));
        const told: ProgressUpdate[] = [];
        await store.put('prod/a b ü.snap', small, context);
        await store.put('prod/large.snap', large, { signal, progress: (u) => told.push(u) });
        await store.put('other/x.snap', small, context);
        await store.write('prod/large.snap.manifest.json', '{"no": 1}', signal);
        await store.write('prod/large.snap.manifest.json', '{"no": 2}', signal);
        assert.deepEqual(told.at(-1)?.done, large.bytes);
        const names = (await store.list('prod', signal)).sort((a, b) => (a.name < b.name ? -1 : 1));
        assert.deepEqual(names, [
          { name: 'prod/a b ü.snap', bytes: 5 },
          { name: 'prod/large.snap', bytes: large.bytes },
          { name: 'prod/large.snap.manifest.json', bytes: 9 },
        ]);
        assert.equal((await store.list('', signal)).length, 4);
        const back = await buffer(await store.read('prod/large.snap', signal));
        assert.equal(createHash('sha256').update(back).digest('hex'), large.sha256);
        await store.move?.('prod/a b ü.snap', 'new/a b ü.snap', signal);
        assert.deepEqual(await store.list('new', signal), [{ name: 'new/a b ü.snap', bytes: 5 }]);
        await store.move?.('new/a b ü.snap', 'prod/a b ü.snap', signal);
        await store.remove('prod/large.snap', signal);
        await store.remove('prod/large.snap', signal);
        assert.equal((await store.list('prod', signal)).length, 2);
      } finally {
        store.close();
      }
    });

    it(`stores no complete copy of a file that has changed meanwhile: ${title}`, async () => {
      const store = await openCopies(places()[at]?.[1] ?? '');
      const file = await fileOf(join(folder, 'changed'), randomBytes(9 << 20));
      await assert.rejects(
        store.put('prod/changed.snap', { ...file, sha256: '0'.repeat(64) }, context),
        code('verify.storedHash'),
      );
      await truncate(file.path, 1000);
      await assert.rejects(
        store.put('prod/changed.snap', file, context),
        code('verify.storedHash'),
      );
      const found = (await store.list('prod', signal)).find(({ name }) => name.includes('changed'));
      assert.notEqual(found?.bytes, file.bytes);
      store.close();
    });
  }

  it('resumes an interrupted upload', async () => {
    const store = await openCopies(places()[0]?.[1] ?? '');
    const file = await fileOf(join(folder, 'cut'), randomBytes(50 << 20));
    const stop = new AbortController();
    const progress = ({ done = 0 }: ProgressUpdate): void => {
      if (done >= 16 << 20) stop.abort();
    };
    await assert.rejects(store.put('prod/cut.snap', file, { signal: stop.signal, progress }));
    assert.ok(!(await store.list('prod', signal)).some(({ name }) => name === 'prod/cut.snap'));
    const parts = () => proxy.requests.filter(({ path }) => path.includes('partNumber=')).length;
    const sent = parts();
    assert.equal(await store.put('prod/cut.snap', file, context), 'checksum');
    assert.ok(sent >= 2 && parts() - sent <= 5, `${sent} parts, then ${parts() - sent} of 7`);
    const back = await buffer(await store.read('prod/cut.snap', signal));
    assert.equal(createHash('sha256').update(back).digest('hex'), file.sha256);
    store.close();
  });

  it('continues uploads and downloads after a broken connection', async () => {
    const store = await openCopies(places()[0]?.[1] ?? '');
    const file = await fileOf(join(folder, 'broken'), randomBytes(20 << 20));
    proxy.inject({ kind: 'reset' }, { when: (method) => method === 'PUT', times: 2 });
    await store.put('prod/broken.snap', file, context);
    proxy.inject({ kind: 'cut', after: 3 << 20 }, { times: 3 });
    const back = await buffer(await store.read('prod/broken.snap', signal));
    proxy.inject(undefined);
    assert.equal(createHash('sha256').update(back).digest('hex'), file.sha256);
    store.close();
  });

  it('retries uploads and downloads if the server stops responding', async () => {
    const options = { endpoint: proxy.address };
    const store = await openS3Store(
      { kind: 's3', bucket: s3.bucket, prefix: 'x', options },
      { silence: 2_000 },
    );
    const file = await fileOf(join(folder, 'silent'), randomBytes(2 << 20));
    proxy.inject({ kind: 'silent' }, { times: 1 });
    await store.put('silent.snap', file, context);
    proxy.inject({ kind: 'stall', after: 1 << 20 }, { times: 1 });
    const back = await buffer(await store.read('silent.snap', signal));
    assert.equal(createHash('sha256').update(back).digest('hex'), file.sha256);
    store.close();
  });

  it('stores and reads files with a clock that is hours off', async () => {
    const store = await openCopies(places()[0]?.[1] ?? '');
    const file = await fileOf(join(folder, 'clock'), randomBytes(9 << 20));
    const { now } = Date;
    Date.now = () => now() + 5 * 3_600_000;
    try {
      await store.put('prod/clock.snap', file, context);
      assert.equal((await buffer(await store.read('prod/clock.snap', signal))).length, file.bytes);
    } finally {
      Date.now = now;
    }
    store.close();
  });

  /** Runs work with a bucket of MinIO, and keys that may do all but these actions. */
  async function withKeys(
    bucket: string,
    denied: string[],
    work: (store: CopyStore) => Promise<void>,
  ) {
    const keys = await s3.addKeys(allowAllBut(denied));
    Object.assign(process.env, keysEnvironment(keys));
    const store = await openCopies(`s3://${bucket}?endpoint=${s3.endpoint}`);
    try {
      await work(store);
    } finally {
      store.close();
      Object.assign(process.env, s3.env);
    }
  }

  it('keeps no version of a replaced or deleted file, or says which permission it lacks', async () => {
    await s3.mc('mb', '--with-versioning', 'minio/versioned');
    const store = await openCopies(`s3://versioned?endpoint=${s3.endpoint}`);
    const file = await fileOf(join(folder, 'versioned'), Buffer.from('hello'));
    for (const name of ['prod/a', 'prod/a', 'prod/b', 'prod/c'])
      await store.put(name, file, context);
    for (const name of ['prod/b', 'prod/none']) await store.remove(name, signal);
    const versions = await store.listVersions?.('prod', signal);
    assert.deepEqual(versions?.map(({ name }) => name).sort(), ['prod/a', 'prod/c']);
    assert.equal(await store.rule?.(signal), undefined);
    store.close();
    await withKeys('versioned', ['s3:DeleteObjectVersion', 's3:GetObject'], async (narrow) => {
      await narrow.remove('prod/a', signal);
      assert.deepEqual(await narrow.list('prod', signal), [{ name: 'prod/c', bytes: 5 }]);
      assert.match((await narrow.rule?.(signal)) ?? '', /old versions .* cost money/);
      const { message } = await expectError(narrow.read('prod/c', signal), 'copies.denied');
      assert.match(message, /s3:GetObject/);
    });
    await withKeys('versioned', ['s3:DeleteObject', 's3:ListBucket'], async (narrow) => {
      await expectError(narrow.remove('prod/c', signal), 'copies.denied');
      assert.match(
        (await expectError(narrow.list('prod', signal), 'copies.denied')).message,
        /s3:ListBucket/,
      );
    });
  });

  it('uses the keys that the file of a profile currently has', async () => {
    const config = join(folder, 'aws-config');
    const write = ({ id, secret }: S3Keys) =>
      writeFile(
        config,
        `[profile own]\nendpoint_url = ${s3.endpoint}\naws_access_key_id = ${id}\naws_secret_access_key = ${secret}\n`,
      );
    await write({ id: 'replaced', secret: 'long ago' });
    process.env['AWS_CONFIG_FILE'] = config;
    const store = await openCopies(`s3://${s3.bucket}/profile?profile=own`);
    await expectError(store.list('', signal), 'copies.denied');
    await write(ADMIN_KEYS);
    assert.deepEqual(await store.list('', signal), []);
    store.close();
    Object.assign(process.env, s3.env);
  });

  it('reports a used-up quota and a wrong protocol, and reads back what the server encrypts', async () => {
    const file = await fileOf(join(folder, 'full'), randomBytes(5000));
    const put = async (address: string) => {
      const store = await openCopies(address);
      return store.put('prod/x.snap', file, context).finally(() => store.close());
    };
    await s3.mc('mb', 'minio/small');
    await s3.mc('quota', 'set', 'minio/small', '--size', '1KB');
    await expectError(put(`s3://small?endpoint=${s3.endpoint}`), 'copies.full');
    const { next } = await expectError(
      put(`s3://small?endpoint=${s3.endpoint.replace('http', 'https')}`),
      'copies.badAddress',
    );
    assert.match(next, /http:\/\/ and https:\/\//);
    const kms = `encryption=aws:kms&kms-key=${MINIO_KMS_KEY}`;
    assert.equal(await put(`s3://${s3.bucket}/kms?endpoint=${s3.endpoint}&${kms}`), 'readBack');
  });

  it('reports the retention rule of a bucket', async () => {
    const store = await openCopies(places()[0]?.[1] ?? '');
    const rule = '<DefaultRetention><Mode>GOVERNANCE</Mode><Days>30</Days></DefaultRetention>';
    proxy.inject(
      xml(200, `<ObjectLockConfiguration><Rule>${rule}</Rule></ObjectLockConfiguration>`),
    );
    assert.match((await store.rule?.(signal)) ?? '', /30 days/);
    proxy.inject(undefined);
    assert.equal(await store.rule?.(signal), undefined);
    store.close();
  });

  it('is read by both rclone and the AWS client', async () => {
    const config = `[s3]\ntype = s3\nprovider = Other\nenv_auth = true\nendpoint = ${s3.endpoint}\n`;
    await appendFile(join(folder, 'rclone.conf'), config);
    const ours = await openCopies(places()[0]?.[1] ?? '');
    const theirs = await openCopies(`rclone:s3:${s3.bucket}/some/prefix`);
    const file = await fileOf(join(folder, 'both'), randomBytes(20 << 20));
    await ours.put('both/ours.snap', file, context);
    await theirs.put('both/theirs.snap', file, context);
    const seen = async (store: CopyStore) =>
      (await store.list('both', signal)).map(({ bytes }) => bytes);
    assert.deepEqual(await seen(ours), [file.bytes, file.bytes]);
    assert.deepEqual(await seen(theirs), [file.bytes, file.bytes]);
    const back = await buffer(await theirs.read('both/ours.snap', signal));
    assert.equal(createHash('sha256').update(back).digest('hex'), file.sha256);
  });

  it('reports wrong keys, a wrong address, an unknown remote and an unreachable server', async () => {
    const list = async (address: string) => (await openCopies(address)).list('', signal);
    const [, address = ''] = places()[0] ?? [];
    const key = process.env['AWS_ACCESS_KEY_ID'];
    process.env['AWS_ACCESS_KEY_ID'] = 'another';
    await assert.rejects(list(address), code('copies.denied'));
    process.env['AWS_ACCESS_KEY_ID'] = key;
    await assert.rejects(list(`s3://nothing?endpoint=${s3.endpoint}`), code('copies.badAddress'));
    await assert.rejects(
      list(`s3://${s3.bucket}?endpoint=http://127.0.0.1:${await freePort()}`),
      code('copies.unreachable'),
    );
    await assert.rejects(list('rclone:nobody:x'), code('copies.badAddress'));
    await assert.rejects(list('ftp://x/y'), code('copies.badAddress'));
    const path = process.env['PATH'];
    process.env['PATH'] = '/nowhere';
    await assert.rejects(list('rclone:box:'), code('copies.noRclone'));
    process.env['PATH'] = path;
  });

  it('deletes abandoned partial files in a folder, but not one that is being written', async () => {
    const at = join(folder, 'killed');
    const left = join(at, 'prod', 'old.snap.partial');
    await mkdir(join(at, 'prod'), { recursive: true });
    await writeFile(left, 'half');
    const one = await openCopies(at);
    const other = await openCopies(at);
    const lock = await one.lock?.('prod');
    assert.ok(lock);
    assert.deepEqual(await plainFiles(at), []);
    await assert.rejects(other.lock?.('prod') ?? Promise.resolve(), code('vault.locked'));
    // Opening the folder as a backup folder also cleans up.
    await writeFile(left, 'being written');
    const backupFolder = openBackupFolder({ folder: at, clock: { now: () => new Date() } });
    assert.deepEqual(await backupFolder.cleanUp('prod'), []);
    assert.deepEqual(await plainFiles(at), ['old.snap.partial']);
    await lock.release();
    await (await other.lock?.('prod'))?.release();
    assert.deepEqual(await plainFiles(at), []);
  });

  it('leaves only finished files in a folder, readable only by their owner, and none outside it', async () => {
    const store = await openCopies(join(folder, 'own'));
    await store.put('prod/x', await fileOf(join(folder, 'x'), Buffer.from('x')), context);
    assert.deepEqual(await readdir(join(folder, 'own', 'prod')), ['x']);
    assert.equal(await readFile(join(folder, 'own', 'prod', 'x'), 'utf8'), 'x');
    await store.write('prod/y', 'y', signal);
    const modeOf = async (path: string) => (await stat(join(folder, path))).mode & 0o777;
    for (const path of ['own/prod/x', 'own/prod/y'])
      assert.equal(await modeOf(path), PRIVATE_FILE, path);
    for (const path of ['own', 'own/prod']) assert.equal(await modeOf(path), PRIVATE_FOLDER, path);
    await assert.rejects(store.write('../../escape', 'x', signal), code('vault.outside'));
  });
});
