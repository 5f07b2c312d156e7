import assert from 'node:assert/strict';
import { once } from 'node:events';
import { writeFile } from 'node:fs/promises';
import { createServer, type RequestListener } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { gzipSync } from 'node:zlib';
import type { KubernetesClient } from '../../../src/systems/kubernetes/connection/client';
import { temporaryFolder } from '../../programs/folders';
import { expectError } from '../../support/expectError';
import { withClient } from './support/whoAmI';

const get = { path: '/', signal: new AbortController().signal };
const post = { ...get, method: 'POST', body: '"ä"' } as const;

/** Returns how many requests and connections the mock has got. */
async function withMock(
  respond: RequestListener,
  work: (client: KubernetesClient) => Promise<unknown>,
) {
  const counts = { requests: 0, connections: 0 };
  const mock = createServer(respond)
    .on('request', () => counts.requests++)
    .on('connection', () => counts.connections++);
  await once(mock.listen(0, '127.0.0.1'), 'listening');
  const folder = await temporaryFolder('requests');
  const kubeconfig = join(folder.path, 'config');
  const clusters = [
    { name: 'a', cluster: { server: `127.0.0.1:${(mock.address() as AddressInfo).port}` } },
  ];
  await writeFile(
    kubeconfig,
    JSON.stringify({ clusters, contexts: [{ name: 'a', context: { cluster: 'a' } }] }),
  );
  try {
    await withClient({ kubeconfig, context: 'a' }, {}, work);
    return counts;
  } finally {
    mock.close();
    await folder.remove();
  }
}

describe('Requests to a mock of Kubernetes', function () {
  this.timeout(120_000);

  it('repeat a write after status 429, and return its warnings', async () => {
    const statuses = [429, 429, 201];
    const headers = { 'retry-after': '0', Warning: ['299 - "a, \\"b\\""', '299 - "c"'] };
    await withMock(
      (request, response) => request.pipe(response.writeHead(statuses.shift() ?? 500, headers)),
      async (client) =>
        assert.deepEqual(await client.send(post), {
          status: 201,
          text: post.body,
          warnings: ['a, "b"', 'c'],
        }),
    );
  });

  it('all wait while the server asks for a pause, and can be cancelled', async () => {
    const first = new AbortController();
    const { requests } = await withMock(
      ({ socket }, response) => {
        // The client closes its side only after it has read the response.
        socket.once('end', () => first.abort());
        response.socket?.write(
          'HTTP/1.1 429 Busy\r\nretry-after: 400\r\nconnection: close\r\ncontent-length: 0\r\n\r\n',
        );
      },
      async (client) => {
        await expectError(client.send({ ...post, signal: first.signal }), 'core.cancelled');
        await expectError(
          client.open({ ...get, signal: AbortSignal.timeout(400) }),
          'core.timeout',
        );
      },
    );
    assert.equal(requests, 1);
  });

  it('fail if the pause is too long', () =>
    withMock(
      (_, response) => response.writeHead(429, { 'retry-after': '3600' }).end(),
      (client) => expectError(client.send(get), 'kubeconfig.throttled'),
    ));

  it('return other errors at once, and share connections', async () => {
    const { requests, connections } = await withMock(
      (_, response) => response.writeHead(503).end('no'),
      async (client) => {
        for (let round = 0; round < 50; round++) {
          assert.equal((await client.send(post)).status, 503);
          assert.equal((await client.open(get)).status, 503);
        }
      },
    );
    assert.equal(requests, 100);
    assert.ok(connections < 10, `${connections} connections`);
  });

  it('repeat a read after a broken connection, but no write', async () => {
    let failures = 2;
    const { requests } = await withMock(
      (_, response) => (failures-- > 0 ? response.destroy() : response.end()),
      async (client) => {
        await expectError(client.send(post), 'http.reset');
        assert.equal((await client.send(get)).status, 200);
      },
    );
    assert.equal(requests, 3);
  });

  it('unpack gzip, and notice if its end is missing', () =>
    withMock(
      ({ url, headers }, response) =>
        response
          .writeHead(200, { 'content-encoding': headers['accept-encoding'] })
          .end(gzipSync('content').subarray(0, url === '/cut' ? -4 : undefined)),
      async (client) => {
        assert.equal(await text((await client.open(get)).body), 'content');
        await expectError(text((await client.open({ ...get, path: '/cut' })).body), 'http.cut');
      },
    ));

  it('follow no redirect', () =>
    withMock(
      (_, response) => response.writeHead(302, { location: '/login' }).end(),
      (client) => expectError(client.send(get), 'http.redirected'),
    ));
});
