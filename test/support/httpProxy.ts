import { once } from 'node:events';
import { createServer, type IncomingMessage, request as sendRequest } from 'node:http';
import { type AddressInfo, connect, type Socket } from 'node:net';

export interface TestProxy {
  /** `127.0.0.1:PORT`. */
  host: string;
  /** The method and target of each request, e.g. `CONNECT consul.test:8501`. */
  requests: string[];
  /** The `user:password` of each request that had one. */
  logins: string[];
  /** Responds to every request with this status, or never, instead of passing it on. */
  refusal: number | 'silence' | undefined;
  close(): Promise<void>;
}

/** Starts an HTTP proxy for which every host is 127.0.0.1, so that tests can use names that exist nowhere. */
export async function startProxy(): Promise<TestProxy> {
  const sockets = new Set<Socket>();
  const server = createServer();
  const record = ({ method = '', url = '', headers }: IncomingMessage) => {
    proxy.requests.push(`${method} ${url}`);
    const login = headers['proxy-authorization']?.replace('Basic ', '');
    if (login !== undefined) proxy.logins.push(Buffer.from(login, 'base64').toString());
  };
  server.on('connection', (socket) => sockets.add(socket));
  server.on('request', (request, response) => {
    record(request);
    if (proxy.refusal === 'silence') return;
    if (proxy.refusal !== undefined) {
      response
        .writeHead(proxy.refusal, { 'content-type': 'text/html' })
        .end('<html>Refused</html>');
      return;
    }
    const { port, pathname, search } = new URL(request.url ?? '');
    const { 'proxy-authorization': _, ...headers } = request.headers;
    const { method } = request;
    const onward = sendRequest(
      { host: '127.0.0.1', port, path: pathname + search, method, headers, agent: false },
      (reply) => reply.pipe(response.writeHead(reply.statusCode ?? 502, reply.headers)),
    );
    request.pipe(onward).on('error', () => response.destroy());
  });
  server.on('connect', (request: IncomingMessage, client: Socket) => {
    record(request);
    client.on('error', () => client.destroy());
    if (proxy.refusal === 'silence') return;
    if (proxy.refusal !== undefined) {
      client.end(`HTTP/1.1 ${proxy.refusal} Refused\r\n\r\n`);
      return;
    }
    const onward = connect(Number(request.url?.split(':').at(-1)), '127.0.0.1', () => {
      client.write('HTTP/1.1 200 Connection established\r\n\r\n');
      client.pipe(onward).pipe(client);
    });
    sockets.add(onward.on('error', () => client.end()));
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const proxy: TestProxy = {
    host: `127.0.0.1:${(server.address() as AddressInfo).port}`,
    requests: [],
    logins: [],
    refusal: undefined,
    async close() {
      for (const socket of sockets) socket.destroy();
      await new Promise((resolve) => server.close(resolve));
    },
  };
  return proxy;
}
