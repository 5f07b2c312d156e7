import assert from 'node:assert/strict';
import { once } from 'node:events';
import { mkdtemp, rm } from 'node:fs/promises';
import { createServer, type Socket } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { buffer } from 'node:stream/consumers';
import { POOL_BUFFER_BYTES } from '../../../../../../src/core/util/bufferPool';
import { BulkResponse } from '../../../../../../src/systems/shared/docker/engine/bulkResponse';

const HEAD = 'HTTP/1.0 200 OK\r\nContent-Type: application/x-tar\r\n\r\n';

describe('an answer read in blocks', () => {
  let folder: string;
  let path: string;
  let close: () => Promise<unknown>;
  let answer: (socket: Socket, request: string) => void;
  const ask = async (signal = new AbortController().signal) => {
    const got = await BulkResponse.open(path, '/archive?path=%2Fv', { Host: 'docker' }, signal);
    assert.ok(got);
    return got;
  };

  before(async () => {
    folder = await mkdtemp(join(tmpdir(), 'cluster-backup-'));
    path = join(folder, 'engine.sock');
    const server = createServer((socket) => {
      socket.on('error', () => undefined);
      socket.once('data', (request) => answer(socket, request.toString()));
    });
    server.listen(path);
    await once(server, 'listening');
    close = () => new Promise((resolve) => server.close(resolve));
  });
  after(async () => {
    await close();
    await rm(folder, { recursive: true });
  });

  it('has all bytes behind the head, wherever the head was cut', async () => {
    const body = Buffer.from(
      Array.from({ length: 3 * POOL_BUFFER_BYTES + 7 }, (_, at) => at % 251),
    );
    for (const cut of [5, HEAD.length - 2, HEAD.length, HEAD.length + 3]) {
      let asked = '';
      answer = (socket, request) => {
        asked = request;
        const all = Buffer.concat([Buffer.from(HEAD), body]);
        socket.write(all.subarray(0, cut));
        setTimeout(() => socket.end(all.subarray(cut)), 5);
      };
      const got = await ask();
      assert.equal(got.statusCode, 200);
      assert.ok((await buffer(got)).equals(body), `cut after ${cut}`);
      assert.ok(got.complete);
      assert.equal(asked, 'GET /archive?path=%2Fv HTTP/1.0\r\nHost: docker\r\n\r\n');
    }
  });

  it('passes on what came of a slow one before its block is full', async () => {
    answer = (socket) => {
      socket.write(`${HEAD}one`);
      setTimeout(() => socket.write('two'), 1100);
    };
    const got = await ask();
    const [first] = (await once(got, 'data')) as [Buffer];
    assert.equal(first.toString(), 'onetwo');
    got.destroy();
  });

  it('is none where the engine says no, and where a proxy sends chunks or wants a newer HTTP', async () => {
    const { signal } = new AbortController();
    for (const head of [
      'HTTP/1.0 404 Not Found',
      'HTTP/1.1 200 OK\r\ntransfer-encoding: chunked',
      'HTTP/1.1 426 Upgrade Required',
    ]) {
      answer = (socket) => socket.end(`${head}\r\n\r\n3\r\none\r\n0\r\n\r\n`);
      assert.equal(await BulkResponse.open(path, '/archive', {}, signal), undefined, head);
    }
  });

  it('fails where the connection ends before the answer begins, and when it is cancelled', async () => {
    answer = (socket) => socket.end('HTTP/1.0 200');
    await assert.rejects(ask(), { code: 'ECONNRESET' });
    answer = () => undefined;
    await assert.rejects(ask(AbortSignal.timeout(20)), { code: 'ABORT_ERR' });
    await assert.rejects(ask(AbortSignal.abort()), { code: 'ABORT_ERR' });
  });
});
