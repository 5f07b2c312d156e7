import assert from 'node:assert/strict';
import { once } from 'node:events';
import { type AddressInfo, createServer, type Server } from 'node:net';
import { inspect } from 'node:util';
import { HttpClient } from '../../../../../../src/systems/shared/http/client';
import { expectError } from '../../../../../support/expectError';

const WANTS_PASSWORD = Buffer.of(5, 2);
const loginReply = (status: number) => Buffer.of(1, status);
const connectReply = (status: number) => Buffer.of(5, status, 0, 1, 0, 0, 0, 0, 0, 0);

describe('a connection through a SOCKS proxy', () => {
  let proxy: Server;
  let client: HttpClient;
  let received: string[];

  /** The proxy answers each message with the next reply, and is then silent. */
  async function getThrough(replies: (Buffer | string)[], password = 'top%40secret') {
    received = [];
    proxy = createServer((socket) =>
      socket
        .on('error', () => undefined)
        .on('data', (message: Buffer) => {
          socket.write(replies[received.length] ?? '');
          received.push(message.toString('latin1'));
        }),
    );
    await once(proxy.listen(0, '127.0.0.1'), 'listening');
    const url = new URL(
      `socks5://ann:${password}@127.0.0.1:${(proxy.address() as AddressInfo).port}`,
    );
    client = new HttpClient({
      origin: 'http://server.test',
      pathPrefix: '',
      headers: {},
      proxy: { url, variable: 'proxy-url', advice: 'Correct it.' },
      timeouts: { connect: 1000, headers: 5000, idle: 5000 },
      where: 'Server "a"',
    });
    return client.getText({ path: '/', signal: new AbortController().signal });
  }

  afterEach(async () => {
    await client.close();
    await new Promise((resolve) => proxy.close(resolve));
  });

  it('logs in, and lets the proxy look up the name', async () => {
    const response = 'HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\nok';
    const { text } = await getThrough([WANTS_PASSWORD, loginReply(0), connectReply(0), response]);
    assert.equal(text, 'ok');
    assert.deepEqual(received.slice(1, 3), [
      '\x01\x03ann\x0atop@secret',
      '\x05\x01\0\x03\x0bserver.test\0\x50',
    ]);
  });

  for (const [fault, replies, code, reason] of [
    ['another protocol', ['HTTP/1.1 400'], 'http.proxyRefused', /socks version/],
    [
      'a wrong password',
      [WANTS_PASSWORD, loginReply(1)],
      'http.proxyRefused',
      /Authentication failed/,
    ],
    [
      'a closed port',
      [WANTS_PASSWORD, loginReply(0), connectReply(5)],
      'http.unreachable',
      /ConnectionRefused/,
    ],
    ['silence', [], 'http.unreachable', /within 1 second/],
  ] as const) {
    it(`reports ${fault}, without the password`, async () => {
      const error = await expectError(getThrough([...replies]), code);
      assert.match(error.message, reason);
      assert.doesNotMatch(inspect(error, { depth: 9 }), /secret/);
    });
  }

  it('refuses a password that is too long for the protocol', async () => {
    const error = await expectError(
      getThrough([WANTS_PASSWORD], 'x'.repeat(256)),
      'http.proxyRefused',
    );
    assert.match(error.message, /more than 255 bytes/);
  });
});
