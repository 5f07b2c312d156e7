import assert from 'node:assert/strict';
import { createHash, randomBytes } from 'node:crypto';
import dns from 'node:dns';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { buffer } from 'node:stream/consumers';
import type { CopyStore, LocalFile, ProgressUpdate } from '../../../src/core/ports';
import { temporaryFolder } from '../../programs/folders';
import { openS3Store } from '../../../src/backupFolder/copies/s3/s3Store';
import { type Behaviour, type MockS3, startMockS3 } from '../../mocks/s3';
import { expectError } from '../../support/expectError';

type Found = (error: null, ...found: unknown[]) => void;

const MB = 1 << 20;
const NAME = 'prod/x.snap';

describe('a mocked storage service', function () {
  this.timeout(30_000);
  const { signal } = new AbortController();
  const context = { signal, progress: () => undefined };
  const environment = { ...process.env };
  const { lookup } = dns;
  let folder: Awaited<ReturnType<typeof temporaryFolder>>;
  let mock: MockS3;
  let small: LocalFile;
  let large: LocalFile;

  const fileOf = async (name: string, bytes: Buffer): Promise<LocalFile> => {
    const path = join(folder.path, name);
    await writeFile(path, bytes);
    return { path, bytes: bytes.length, sha256: createHash('sha256').update(bytes).digest('hex') };
  };
  const open = (options = {}, limits = {}): Promise<CopyStore> =>
    openS3Store(
      {
        kind: 's3',
        bucket: 'backups',
        prefix: '',
        options: { endpoint: mock.address, ...options },
      },
      limits,
    );
  const count = (what: string) => mock.requests.filter((one) => one.startsWith(what)).length;

  before(async () => {
    folder = await temporaryFolder('s3-mock');
    small = await fileOf('small', Buffer.from('hello'));
    large = await fileOf('large', randomBytes(30 * MB));
    // Resolves every name to this machine.
    Object.assign(dns, {
      lookup: (_: string, ...[options, callback]: (Found | { all?: boolean })[]) => {
        const done = (callback ?? options) as Found;
        const isAll = typeof options === 'object' && options.all === true;
        process.nextTick(() =>
          isAll ? done(null, [{ address: '127.0.0.1', family: 4 }]) : done(null, '127.0.0.1', 4),
        );
      },
    });
  });
  beforeEach(async () => {
    mock = await startMockS3();
    for (const name of Object.keys(process.env))
      if (/^AWS_|_proxy$/i.test(name)) Reflect.deleteProperty(process.env, name);
    Object.assign(process.env, {
      AWS_ACCESS_KEY_ID: 'ONE',
      AWS_SECRET_ACCESS_KEY: 'secret',
      AWS_EC2_METADATA_DISABLED: 'true',
      AWS_CONFIG_FILE: join(folder.path, 'config'),
      AWS_SHARED_CREDENTIALS_FILE: join(folder.path, 'credentials'),
    });
  });
  afterEach(async () => {
    await mock.close();
  });
  after(async () => {
    Object.assign(dns, { lookup });
    for (const name of Object.keys(process.env)) Reflect.deleteProperty(process.env, name);
    Object.assign(process.env, environment);
    await folder.remove();
  });

  const read = async (store: CopyStore) => buffer(await store.read(NAME, signal));
  const list = (store: CopyStore) => store.list('prod', signal);
  const failures: [string, Behaviour, (store: CopyStore) => Promise<unknown>, string, RegExp][] = [
    ['archived a file', { isArchived: true }, read, 'archived', /storage class/],
    ['cuts a listing off', { list: 'cut' }, list, 'incompleteList', /no token/],
    ['repeats a page', { list: 'repeated' }, list, 'incompleteList', /same page/],
    ['sends a page without an end', { list: 'endless' }, list, 'failed', /more than 16 MB/],
    ['sends a page byte by byte', { list: 'dripping' }, list, 'unreachable', /not complete/],
  ];
  for (const [title, behaviour, run, code, message] of failures) {
    it(`that ${title} is reported with its reason`, async () => {
      const store = await open({}, { longest: 1_000 });
      await store.put(NAME, small, context);
      await store.put('prod/y.snap', small, context);
      mock.behaviour = behaviour;
      assert.match((await expectError(run(store), `copies.${code}`)).message, message);
      store.close();
    });
  }

  it('that is briefly busy or silent gets the request again', async () => {
    mock.behaviour = { slowDown: 1, silent: 1 };
    const store = await open({}, { silence: 300 });
    assert.equal(await store.put(NAME, small, context), 'checksum');
    store.close();
  });

  const SHA256 = { AWS_REQUEST_CHECKSUM_CALCULATION: 'when_supported' };
  const checks: [string, Behaviour, Record<string, string>, string][] = [
    ['knows only MD5', { hasOnlyMd5: true }, {}, 'checksum'],
    ['encrypts, and reports SHA-256,', { hasOpaqueTags: true }, SHA256, 'checksum'],
    ['encrypts, and reports no checksum,', { hasOpaqueTags: true }, {}, 'readBack'],
  ];
  for (const [title, behaviour, env, check] of checks) {
    it(`that ${title} verifies copies (${check}), and resumes an interrupted upload`, async () => {
      Object.assign(process.env, env);
      mock.behaviour = behaviour;
      const store = await open();
      assert.equal(await store.put(NAME, small, context), check);
      const stop = new AbortController();
      const progress = ({ done = 0 }: ProgressUpdate) => done >= 16 * MB && stop.abort();
      await assert.rejects(store.put(NAME, large, { signal: stop.signal, progress }));
      const before = count('s3:PutObject prod/x.snap 200');
      assert.equal(await store.put(NAME, large, context), check);
      // At least two of four parts were already uploaded. One more upload tests the service's checksums.
      const sent = count('s3:PutObject prod/x.snap 200') - before - 1;
      assert.ok(sent <= 3, `${sent} parts were sent again`);
      assert.equal(
        createHash('sha256')
          .update(await read(store))
          .digest('hex'),
        large.sha256,
      );
      store.close();
    });
  }

  it('that corrupts a copy is detected, and the copy is deleted', async () => {
    mock.behaviour = { isCorrupting: true, hasOpaqueTags: true };
    const store = await open();
    await expectError(store.put(NAME, small, context), 'copies.mismatch');
    assert.deepEqual(await list(store), []);
    store.close();
  });

  it('without versions is not said to keep them, and may refuse to delete what is gone', async () => {
    const store = await open();
    await store.put(NAME, small, context);
    assert.deepEqual(await store.listVersions?.('prod', signal), []);
    await store.remove(NAME, signal);
    await store.remove(NAME, signal);
    assert.deepEqual([await list(store), await store.rule?.(signal)], [[], undefined]);
    store.close();
  });

  it('behind a proxy is reached through that proxy', async () => {
    process.env['HTTP_PROXY'] = mock.address;
    const store = await open({ endpoint: 'http://s3.invalid:9000' });
    assert.equal(await store.put(NAME, large, context), 'checksum');
    assert.ok(mock.urls.every((url) => url.startsWith('http://s3.invalid:9000/backups/')));
    await mock.close();
    const { next } = await expectError(list(store), 'copies.unreachable');
    assert.match(next, /HTTP_PROXY/);
    store.close();
    mock = await startMockS3();
  });
});
