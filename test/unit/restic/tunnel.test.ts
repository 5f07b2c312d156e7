import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { once } from 'node:events';
import { mkdir, mkdtemp, readdir, rm, writeFile } from 'node:fs/promises';
import { connect, type ClientHttp2Session } from 'node:http2';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Duplex, PassThrough, Readable, Writable } from 'node:stream';
import { text } from 'node:stream/consumers';
import { serveRepository } from '../../../src/restic/helper/tunnel';

const ID = createHash('sha256').update('content').digest('hex');

describe('The tunnel from a helper to its repository', () => {
  let root: string;
  let client: ClientHttp2Session;
  let cleanUp: () => Promise<void>;
  let failures: Error[];

  async function send(method: string, path: string, body?: string, more = {}): Promise<string> {
    const request = client.request({
      ':method': method,
      ':path': path,
      'content-length': body?.length,
      ...more,
    });
    if (body !== undefined) request.end(body);
    const [headers] = await once(request, 'response');
    return `${headers[':status']} ${await text(request)}`.trim();
  }

  beforeEach(async () => {
    root = await mkdtemp(join(tmpdir(), 'cluster-backup-tunnel-'));
    failures = [];
    const up = new PassThrough();
    const down = new PassThrough();
    const side = (readable: Duplex, writable: Duplex) =>
      Duplex.from({ readable: Readable.toWeb(readable), writable: Writable.toWeb(writable) });
    cleanUp = serveRepository(
      root,
      side(up, down),
      (error) => failures.push(error),
      new AbortController().signal,
    );
    client = connect('http://localhost', { createConnection: () => side(down, up) });
  });
  afterEach(() => rm(root, { recursive: true }));

  it('adds, lists and reads files', async () => {
    assert.equal(await send('POST', `/data/${ID}`, 'content'), '200');
    assert.equal(await send('GET', '/data/'), `200 [{"name":"${ID}","size":7}]`);
    assert.equal(await send('GET', `/data/${ID}`, undefined, { range: 'bytes=1-3' }), '206 ont');
  });

  it('changes no file, and deletes only locks', async () => {
    for (const type of ['data', 'index', 'snapshots', 'locks']) {
      const path = `/${type}/${ID}`;
      await send('POST', path, 'content');
      assert.equal(await send('POST', path, 'other'), '400');
      await send('DELETE', path);
      assert.equal(await send('GET', path), type === 'locks' ? '404' : '200 content');
    }
    for (const path of ['/config', `/keys/${ID}`, `/passwords/${ID}`, `/data/../${ID}`])
      assert.equal(await send('POST', path, 'content'), '403');
    assert.deepEqual(await readdir(join(root, 'incoming')), []);
  });

  it('deletes only its new packs without an index after a failure, also in the middle of an upload', async () => {
    const idOf = (body: string) => createHash('sha256').update(body).digest('hex');
    const post = (type: string, body: string) => send('POST', `/${type}/${idOf(body)}`, body);
    client.on('error', () => undefined);
    const cut = client.request({
      ':method': 'POST',
      ':path': `/data/${idOf('cut')}`,
      'content-length': 3,
    });
    cut.on('error', () => undefined).write('c');
    await post('data', 'content');
    await post('index', 'index');
    await post('data', 'content');
    await post('data', 'unindexed');

    await cleanUp();

    const found = await readdir(root, { recursive: true, withFileTypes: true });
    assert.deepEqual(
      found.flatMap((one) => (one.isFile() ? one.name : [])).sort(),
      [ID, idOf('index')].sort(),
    );
  });

  it('hides the encrypted passwords', async () => {
    await mkdir(join(root, 'passwords'));
    await writeFile(join(root, 'passwords', ID), 'content');
    for (const path of ['/passwords/', `/passwords/${ID}`, `/keys/../passwords/${ID}`])
      assert.equal(await send('GET', path), '404');
  });

  it('reports a folder that can’t be written', async () => {
    await writeFile(join(root, 'data'), '');
    assert.equal(await send('POST', `/data/${ID}`, 'content'), '500');
    assert.match(String(failures), /ENOTDIR/);
  });
});
