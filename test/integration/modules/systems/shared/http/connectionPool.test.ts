import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer, type Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import { text } from 'node:stream/consumers';
import { toErrorInfo } from '../../../../../../src/core/errors';
import { defined } from '../../../../../../src/core/util/defined';
import { GO_PROXY_RULES, proxyFor } from '../../../../../../src/host/network/proxy';
import { HttpClient, HttpStatusError } from '../../../../../../src/systems/shared/http/client';
import { httpErrors } from '../../../../../../src/systems/shared/http/httpErrors';
import { expectError } from '../../../../../support/expectError';
import { startProxy, type TestProxy } from '../../../../../support/httpProxy';

describe('the HTTP client behind a proxy', function () {
  this.timeout(20_000);
  const request = { path: '/x', signal: new AbortController().signal };
  const clients: HttpClient[] = [];
  let proxy: TestProxy;
  let server: Server;
  let host: string;

  beforeEach(async () => {
    proxy = await startProxy();
    server = createServer((incoming, response) => {
      void text(incoming).then((body) => response.end(`${incoming.headers.host ?? ''} ${body}`));
    });
    await once(server.listen(0, '127.0.0.1'), 'listening');
    host = `server.test:${(server.address() as AddressInfo).port}`;
  });
  afterEach(async () => {
    await Promise.all(clients.splice(0).map((client) => client.close()));
    await proxy.close();
    await new Promise((resolve) => server.close(resolve));
  });

  function clientFor(scheme: string, { login = 'ann:top%40secret@', connect = 5000 } = {}) {
    const origin = `${scheme}://${host}`;
    const env = { [`${scheme.toUpperCase()}_PROXY`]: `http://${login}${proxy.host}` };
    const client = new HttpClient({
      origin,
      pathPrefix: '/gate',
      headers: {},
      ...defined({ proxy: proxyFor(new URL(origin), env, GO_PROXY_RULES, httpErrors.badProxy) }),
      timeouts: { connect, headers: 5000, idle: 5000 },
      where: 'Server "a"',
    });
    clients.push(client);
    return client;
  }

  async function assertNamesProxy(client: HttpClient, code: string, reason: RegExp) {
    const error = await expectError(client.getText(request), code);
    assert.match(error.message, /Server "a"/);
    assert.match(error.message, reason);
    assert.ok(error.message.includes(`proxy http://${proxy.host}`), error.message);
    assert.match(error.next, /HTTPS?_PROXY, or add server\.test to NO_PROXY/);
    assert.doesNotMatch(JSON.stringify(toErrorInfo(error)), /secret/);
  }

  it('hands requests for an http:// server to the proxy, with the login of the proxy', async () => {
    const client = clientFor('http');
    assert.equal((await client.getText(request)).text, `${host} `);
    const upload = { ...request, body: Buffer.from('data'), contentType: 'text/plain' };
    assert.equal((await client.put(upload)).text, `${host} data`);
    assert.deepEqual(proxy.requests, [`GET http://${host}/gate/x`, `PUT http://${host}/gate/x`]);
    assert.deepEqual(proxy.logins, ['ann:top@secret', 'ann:top@secret']);
  });

  it('opens a tunnel to an https:// server, and names the proxy if TLS fails in it', async () => {
    await assertNamesProxy(
      clientFor('https'),
      'http.tls',
      /No TLS connection .*: it does not use HTTPS on this port/,
    );
    assert.deepEqual(proxy.requests, [`CONNECT ${host}`]);
    assert.deepEqual(proxy.logins, ['ann:top@secret']);
  });

  for (const scheme of ['http', 'https']) {
    it(`reports a proxy for ${scheme}:// that is not running`, async () => {
      await proxy.close();
      await assertNamesProxy(clientFor(scheme), 'http.unreachable', /nothing is listening/);
    });

    it(`reports a proxy for ${scheme}:// that requires a login, or another one`, async () => {
      proxy.refusal = 407;
      await assertNamesProxy(clientFor(scheme), 'http.proxyRefused', /does not accept the user/);
      const anonymous = clientFor(scheme, { login: '' });
      await assertNamesProxy(anonymous, 'http.proxyRefused', /requires a user/);
    });
  }

  for (const [status, code] of [
    [403, 'http.proxyRefused'],
    [502, 'http.unreachable'],
    [503, 'http.unreachable'],
  ] as const) {
    it(`reports a tunnel that is refused with status ${status} as ${code}`, async () => {
      proxy.refusal = status;
      await assertNamesProxy(clientFor('https'), code, new RegExp(`status ${status}`));
    });
  }

  it('gives up a tunnel that the proxy does not confirm in time', async () => {
    proxy.refusal = 'silence';
    const client = clientFor('https', { connect: 1000 });
    await assertNamesProxy(client, 'http.unreachable', /within 1 second/);
  });

  it('says that an error status for an http:// server may come from the proxy', async () => {
    proxy.refusal = 502;
    const upload = { ...request, body: Buffer.from('data'), contentType: 'text/plain' };
    await assert.rejects(clientFor('http').put(upload), (error) => {
      assert.ok(error instanceof HttpStatusError);
      assert.match(
        error.serverMessage([]),
        new RegExp(`^a page of HTML.* may .*proxy http://${proxy.host}\\b.* HTTP_PROXY .*NO_PROXY`),
      );
      return true;
    });
  });
});
