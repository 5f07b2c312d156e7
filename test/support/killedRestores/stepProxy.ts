/** Proxies that hold each request, so that a test can act at an exact step of a command. */
import { once } from 'node:events';
import { createServer, type IncomingMessage, request, type ServerResponse } from 'node:http';
import * as http2 from 'node:http2';
import { type AddressInfo, connect, type Server, type Socket } from 'node:net';
import type { Duplex } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import { upgradeRequest } from '../upgradeRequest';

/** A request is named by its line, such as `PUT /v1/kv/a`. If a hook throws, the request's connection is closed. */
export interface StepHooks {
  /** If it returns a body, that is sent as a successful response, and the server gets nothing. */
  before?: (line: string) => Promise<Buffer | string | undefined>;
  /** The server has responded, but the client does not have the response yet. */
  after?: (line: string) => Promise<unknown>;
}

export interface StepProxy {
  readonly address: string;
  hooks: StepHooks;
  close(): void;
}

/** @param target `http://HOST:PORT`, or `unix://PATH`. The proxy's socket is then beside that one */
export async function startStepProxy(target: string): Promise<StepProxy> {
  const socketPath = /^unix:\/\/(.*)/.exec(target)?.[1];
  const { hostname: host, port } = new URL(target);
  const open = () =>
    socketPath === undefined
      ? connect({ host, port: Number(port), allowHalfOpen: true })
      : connect({ path: socketPath, allowHalfOpen: true });

  async function forward(asked: IncomingMessage, response: ServerResponse): Promise<void> {
    const { method, url: path, headers } = asked;
    const { before, after } = proxy.hooks;
    const body = await before?.(`${method} ${path}`);
    if (body !== undefined) {
      asked.resume();
      response.writeHead(200, { 'content-type': 'application/json' }).end(body);
      return;
    }
    const socket = open();
    const sent = asked.pipe(request({ method, path, headers, createConnection: () => socket }));
    sent.on('error', () => response.destroy());
    response.on('close', () => socket.destroy());
    const [reply] = (await once(sent, 'response')) as [IncomingMessage];
    reply.on('error', () => response.destroy());
    await after?.(`${method} ${path}`);
    response.writeHead(reply.statusCode ?? 502, reply.headers).flushHeaders();
    await pipeline(reply, response);
  }

  async function upgrade(asked: IncomingMessage, client: Duplex, head: Buffer) {
    const { method, url } = asked;
    const bytes = await upgradeRequest(asked);
    const { before, after } = proxy.hooks;
    await before?.(`${method} ${url}`);
    const onward = open().on('error', () => client.destroy());
    client.on('close', () => onward.destroy());
    onward.write(Buffer.concat([bytes, head]));
    client.pipe(onward);
    await once(onward, 'readable');
    await after?.(`${method} ${url}`);
    onward.pipe(client);
  }

  const server = createServer({ keepAliveTimeout: 0 }, (asked, response) => {
    forward(asked, response).catch(() => response.destroy());
  });
  server.on('upgrade', (asked, client, head) => {
    client.on('error', () => undefined);
    upgrade(asked, client, head).catch(() => client.destroy());
  });
  const proxy = await listen(server, socketPath && `${socketPath}.steps`);
  return proxy;
}

/** The same for gRPC without TLS. */
export async function startGrpcStepProxy(target: string): Promise<StepProxy> {
  async function forward(stream: http2.ServerHttp2Stream, headers: http2.IncomingHttpHeaders) {
    const line = `POST ${headers[':path']}`;
    const { before, after } = proxy.hooks;
    let trailers: http2.OutgoingHttpHeaders = { 'grpc-status': '0' };
    stream.on('wantTrailers', () => stream.sendTrailers(trailers));
    const body = await before?.(line);
    if (body !== undefined) {
      stream.resume().respond({ 'content-type': 'application/grpc' }, { waitForTrailers: true });
      stream.end(body);
      return;
    }
    const session = http2.connect(target).on('error', () => stream.destroy());
    stream.on('close', () => session.destroy());
    const sent = stream.pipe(session.request(headers, { endStream: false }));
    sent.on('error', () => stream.destroy());
    sent.on('trailers', (received: http2.IncomingHttpHeaders) => (trailers = received));
    const [reply] = (await once(sent, 'response')) as [http2.IncomingHttpHeaders];
    await after?.(line);
    const hasOnlyStatus = 'grpc-status' in reply;
    stream.respond(reply, hasOnlyStatus ? { endStream: true } : { waitForTrailers: true });
    if (!hasOnlyStatus) sent.pipe(stream);
  }

  const server = http2.createServer().on('stream', (stream: http2.ServerHttp2Stream, headers) => {
    stream.on('error', () => undefined);
    forward(stream, headers).catch(() => stream.destroy());
  });
  const proxy = await listen(server);
  return proxy;
}

async function listen(server: Server, socketPath?: string): Promise<StepProxy> {
  const sockets = new Set<Socket>();
  server.on('connection', (socket) => {
    sockets.add(socket.on('close', () => sockets.delete(socket)));
  });
  await once(socketPath ? server.listen(socketPath) : server.listen(0, '127.0.0.1'), 'listening');
  return {
    address: socketPath
      ? `unix://${socketPath}`
      : `http://127.0.0.1:${(server.address() as AddressInfo).port}`,
    hooks: {},
    close() {
      server.close();
      for (const socket of sockets) socket.destroy();
    },
  };
}
