import assert from 'node:assert/strict';
import { createServer, type RequestListener, type Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import { Readable } from 'node:stream';
import { setTimeout as delay } from 'node:timers/promises';
import { HttpClient, HttpStatusError } from '../../../../../../src/systems/shared/http/client';
import { isClusterBackupError } from '../../../../../../src/core/errors';
import { parseRetryAfter } from '../../../../../../src/systems/shared/http/retryPolicy';

const forever = new AbortController().signal;

describe('the HTTP client', () => {
  let server: Server;
  let answer: RequestListener;
  let client: HttpClient;
  let seen: string[];

  beforeEach(async () => {
    seen = [];
    server = createServer((request, response) => {
      seen.push(`${request.method ?? ''} ${request.url ?? ''}`);
      answer(request, response);
    });
    await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
    client = clientFor((server.address() as AddressInfo).port);
  });
  afterEach(async () => {
    await client.close();
    server.closeAllConnections();
    await new Promise((resolve) => server.close(resolve));
  });

  function clientFor(port: number, timeouts = { connect: 5000, headers: 300, idle: 300 }) {
    return new HttpClient({
      origin: `http://127.0.0.1:${port}`,
      pathPrefix: '/gate',
      headers: { 'x-token': 'very-secret' },
      timeouts,
      where: 'Server "a"',
    });
  }

  function fails(promise: Promise<unknown>, code: string): Promise<void> {
    return assert.rejects(promise, (error) => {
      assert.ok(isClusterBackupError(error), String(error));
      assert.equal(error.code, code, error.message);
      assert.doesNotMatch(`${error.message} ${error.next}`, /very-secret/);
      if (code !== 'core.cancelled') assert.match(error.message, /Server "a"/);
      return true;
    });
  }

  it('puts prefix, query and headers together', async () => {
    answer = (request, response) => response.end(JSON.stringify(request.headers['x-token']));
    const reply = await client.getText({
      path: '/v1/x',
      query: { dc: 'a b', stale: '', none: undefined },
      signal: forever,
    });
    assert.equal(reply.text, '"very-secret"');
    assert.deepEqual(seen, ['GET /gate/v1/x?dc=a%20b&stale']);
  });

  it('repeats a GET if the server is busy', async () => {
    answer = (_, response) => {
      response.statusCode = seen.length < 3 ? 503 : 200;
      response.end('done');
    };
    assert.equal((await client.getText({ path: '/', signal: forever })).text, 'done');
    assert.equal(seen.length, 3);
  });

  it('repeats a GET whose connection was reset, and one that was cut short', async () => {
    answer = (request, response) => {
      if (seen.length === 1) request.socket.resetAndDestroy();
      else if (seen.length === 2) {
        response.write('do');
        setTimeout(() => request.socket.destroy(), 20);
      } else response.end('done');
    };
    assert.equal((await client.getText({ path: '/', signal: forever })).text, 'done');
  });

  it('does not wait half an hour, even if Retry-After asks for it', async () => {
    answer = (_, response) => response.writeHead(429, { 'retry-after': '1800' }).end('slow down');
    await assert.rejects(client.get({ path: '/', signal: forever }), HttpStatusError);
    assert.equal(seen.length, 1);
  });

  it('does not repeat a request that the server refuses', async () => {
    answer = (_, response) => response.writeHead(403).end('no');
    await assert.rejects(
      client.get({ path: '/', signal: forever }),
      (error) => error instanceof HttpStatusError && error.status === 403 && error.text === 'no',
    );
    assert.equal(seen.length, 1);
  });

  it('follows no redirect', async () => {
    answer = (_, response) =>
      response.writeHead(307, { location: 'http://elsewhere.example/?token=very-secret' }).end();
    await fails(client.get({ path: '/', signal: forever }), 'http.redirected');
    assert.equal(seen.length, 1);
  });

  it('reports that nothing listens on the port', async () => {
    const port = (server.address() as AddressInfo).port;
    await new Promise((resolve) => server.close(resolve));
    const lonely = clientFor(port);
    await fails(lonely.get({ path: '/', signal: forever }), 'http.unreachable');
    await lonely.close();
  });

  it('reports an unknown host name', async () => {
    const lost = new HttpClient({
      origin: 'http://no-such-host.invalid',
      pathPrefix: '',
      headers: {},
      timeouts: { connect: 5000, headers: 300, idle: 300 },
      where: 'Server "a"',
    });
    await fails(lost.get({ path: '/', signal: forever }), 'http.unreachable');
    await lost.close();
  });

  it('times out if the server does not respond', async () => {
    answer = () => undefined;
    await fails(client.get({ path: '/', signal: forever }), 'http.timeout');
  });

  it('fails the body if the server stalls', async () => {
    answer = (_, response) => response.write('beginning');
    const { body } = await client.get({ path: '/', signal: forever });
    await fails(body.toArray(), 'http.stalled');
  });

  describe('with a server that trickles whitespace', () => {
    let dripping: NodeJS.Timeout;
    beforeEach(() => {
      answer = (_, response) => {
        response.write('[');
        dripping = setInterval(() => response.write(' '), 50);
      };
    });
    afterEach(() => clearInterval(dripping));

    it('times out on a small response', async () => {
      await fails(client.getText({ path: '/', signal: forever }), 'http.timeout');
      assert.equal(seen.length, 1);
    });

    it('times out on a transfer', async () => {
      const { body } = await client.get({ path: '/', signal: forever });
      await fails(body.toArray(), 'http.stalled');
    });

    it('keeps reading a live stream', async () => {
      const { body } = await client.get({ path: '/', signal: forever, isLive: true });
      const end = delay(1000).then(() => body.destroy());
      let bytes = 0;
      await assert.rejects(async () => {
        for await (const chunk of body as AsyncIterable<Buffer>) bytes += chunk.length;
      });
      await end;
      assert.ok(bytes > 10, `${bytes} bytes`);
    });
  });

  it('refuses a response above the size limit', async () => {
    answer = (_, response) => response.end(Buffer.alloc(3000));
    const most = async (mostBytes: number) =>
      (await client.get({ path: '/', signal: forever, maxBytes: mostBytes })).body.toArray();
    assert.equal(Buffer.concat((await most(3000)) as Buffer[]).length, 3000);
    await fails(most(2999), 'http.tooLarge');
  });

  it('reads a small response that arrives slowly but steadily', async () => {
    const part = Buffer.alloc(32 * 1024, 'ü');
    answer = (_, response) => {
      let left = 8;
      const timer = setInterval(() => {
        response.write(part);
        if (--left > 0) return;
        clearInterval(timer);
        response.end();
      }, 100);
    };
    const { text } = await client.getText({ path: '/', signal: forever });
    assert.equal(text, 'ü'.repeat(128 * 1024));
  });

  it('waits for a slow reader as long as it takes', async () => {
    answer = (_, response) => response.end(Buffer.alloc(4 << 20));
    const { body } = await client.get({ path: '/', signal: forever });
    let length = 0;
    for await (const chunk of body as AsyncIterable<Buffer>) {
      if (length === 0) await delay(1500);
      length += chunk.length;
    }
    assert.equal(length, 4 << 20);
  });

  it('gives a slow reader the whole body of a server that closes each connection', async () => {
    // With one of these sizes, the connection ends just when the buffers are full.
    for (let size = 256 * 1024; size <= 1024 * 1024; size += 32 * 1024) {
      answer = (_, response) => {
        response.writeHead(200, { connection: 'close', 'content-length': size });
        response.end(Buffer.alloc(size));
      };
      const { body } = await client.get({ path: '/', signal: forever, headersTimeout: 10_000 });
      await delay(20);
      assert.equal(Buffer.concat((await body.toArray()) as Buffer[]).length, size);
    }
  });

  it('uses up to six connections, and uses them again', async () => {
    let connections = 0;
    server.on('connection', () => connections++);
    answer = (_, response) => response.end('done');
    const request = { path: '/', signal: forever, headersTimeout: 10_000 };
    await Promise.all(Array.from({ length: 30 }, () => client.getText(request)));
    assert.equal(connections, 6);
  });

  for (const framed of [true, false]) {
    it(`fails the body that ends early, ${framed ? 'with' : 'without'} a length`, async () => {
      answer = (request, response) => {
        if (framed) response.setHeader('content-length', 100);
        response.write('beginning');
        setTimeout(() => request.socket.destroy(), 20);
      };
      const { body } = await client.get({ path: '/', signal: forever });
      await fails(body.toArray(), 'http.cut');
    });
  }

  it('names the server when a time limit ends at any stage', async () => {
    answer = (request, response) => {
      if (request.url?.endsWith('body')) response.write('beginning');
      if (request.url?.endsWith('busy')) response.writeHead(503, { 'retry-after': '20' }).end();
    };
    for (const path of ['/', '/busy', '/body']) {
      const reading = client
        .get({ path, signal: AbortSignal.timeout(200) })
        .then(({ body }) => body.toArray());
      await assert.rejects(reading, { code: 'core.timeout', message: / did not respond in time/ });
    }
  });

  it('can be cancelled at every stage', async () => {
    answer = (request, response) => {
      if (request.url?.endsWith('body')) response.write('beginning');
      if (request.url?.endsWith('busy')) response.writeHead(503, { 'retry-after': '20' }).end();
    };
    await fails(client.get({ path: '/', signal: AbortSignal.abort() }), 'core.cancelled');
    for (const path of ['/', '/busy']) {
      const soon = new AbortController();
      setTimeout(() => soon.abort(), 50);
      await fails(client.get({ path, signal: soon.signal }), 'core.cancelled');
    }
    const stop = new AbortController();
    const { body } = await client.get({ path: '/body', signal: stop.signal });
    setTimeout(() => stop.abort(), 100);
    await fails(body.toArray(), 'core.cancelled');
  });

  describe('with a request body', () => {
    const put = (body: Readable, size?: number, signal = forever) =>
      client.put({ path: '/', body, size, signal, contentType: 'application/octet-stream' });

    it('sends only once, even if the server is busy', async () => {
      answer = (request, response) => {
        request.resume().on('end', () => response.writeHead(503).end());
      };
      await assert.rejects(put(Readable.from(['abc'])), HttpStatusError);
      assert.equal(seen.length, 1);
    });

    it('sends only once, even if the connection is reset', async () => {
      answer = (request) => request.socket.resetAndDestroy();
      await fails(put(Readable.from(['abc'])), 'http.reset');
      assert.equal(seen.length, 1);
    });

    for (const size of [undefined, 10]) {
      it(`never completes a body that failed, size ${size ?? 'unknown'}`, async () => {
        let whole: boolean | undefined;
        const over = new Promise<void>((resolve) => {
          answer = (request) => {
            request.on('error', () => undefined);
            request.resume().on('close', () => {
              whole = request.complete;
              resolve();
            });
          };
        });
        async function* failing() {
          yield Buffer.from('abc');
          await delay(50);
          throw new Error('the disk is gone');
        }
        await assert.rejects(put(Readable.from(failing()), size), /the disk is gone/);
        await over;
        assert.equal(whole, false);
      });
    }

    it('fails if the body is shorter than its declared size', async () => {
      answer = (request, response) => {
        request.on('error', () => undefined);
        request.resume().on('end', () => response.end());
      };
      await assert.rejects(put(Readable.from(['abc']), 10));
    });

    it('gives up on a server that stops reading', async () => {
      answer = () => undefined;
      const chunk = Buffer.alloc(1 << 20);
      await fails(put(Readable.from(Array.from({ length: 100 }, () => chunk))), 'http.timeout');
    });

    it('waits for a slow body as long as it takes', async () => {
      answer = (request, response) => request.resume().on('end', () => response.end('ok'));
      async function* slow() {
        yield await delay(1000, Buffer.from('abc'));
      }
      assert.equal((await put(Readable.from(slow()))).text, 'ok');
    });

    it('reports no progress if there is no connection', async () => {
      await new Promise((resolve) => server.close(resolve));
      const reported: number[] = [];
      const upload = { path: '/', body: Buffer.from('abc'), contentType: 'text/plain' };
      const onProgress = (bytes: number) => reported.push(bytes);
      await fails(client.put({ ...upload, onProgress, signal: forever }), 'http.unreachable');
      assert.deepEqual(reported, []);
    });

    it('waits longer for the response than for a small request', async () => {
      answer = (request, response) => {
        request.resume().on('end', () => setTimeout(() => response.end('ok'), 1500));
      };
      const reply = await client.put({
        path: '/',
        body: Readable.from(['abc']),
        signal: forever,
        contentType: 'application/octet-stream',
        headersTimeout: 10_000,
      });
      assert.equal(reply.text, 'ok');
    });
  });
});

describe('Retry-After', () => {
  it('is seconds or a date', () => {
    const now = Date.parse('2024-01-01T00:00:00Z');
    assert.equal(parseRetryAfter('3', now), 3000);
    assert.equal(parseRetryAfter('Mon, 01 Jan 2024 00:00:10 GMT', now), 10_000);
    assert.equal(parseRetryAfter('Mon, 01 Jan 2020 00:00:10 GMT', now), 0);
    assert.equal(parseRetryAfter('soon', now), undefined);
    assert.equal(parseRetryAfter(undefined, now), undefined);
  });
});
