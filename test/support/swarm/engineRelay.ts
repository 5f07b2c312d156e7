import { once } from 'node:events';
import {
  createServer,
  type IncomingMessage,
  request,
  type Server,
  type ServerResponse,
} from 'node:http';
import { connect } from 'node:net';
import { text } from 'node:stream/consumers';
import { upgradeRequest } from '../upgradeRequest';

/** What makes a real engine stand in for another. */
interface Rewrites {
  /** The body of a request for a new container. */
  create(body: string, url: string): string;
  /** A description or an error. */
  reply(body: string, url: string): string;
  /** The version that is reported. Requests for it reach the engine's own version. */
  api?: string;
}

/** Listens on a socket in front of an engine's. */
export async function startEngineRelay(
  socket: string,
  host: string,
  rewrites: Rewrites,
): Promise<Server> {
  const socketPath = host.replace('unix://', '');
  const { api } = rewrites;
  const pathOf = (url = '') => (api ? url.replace(`/v${api}/`, '/') : url);
  async function relay(from: IncomingMessage, to: ServerResponse): Promise<void> {
    const { method, headers, url = '' } = from;
    const isCreate = url.includes('/containers/create');
    if (isCreate) delete headers['content-length'];
    const sent = request({ socketPath, path: pathOf(url), method, headers, agent: false });
    sent.on('error', () => to.destroy());
    to.on('close', () => sent.destroy());
    if (isCreate) sent.end(rewrites.create(await text(from), url));
    else from.pipe(sent);
    const [reply] = (await once(sent, 'response')) as [IncomingMessage];
    const isRewritten = isCreate || /\/(json|info)(\?|$)/.test(url);
    if (isRewritten) delete reply.headers['content-length'];
    to.writeHead(reply.statusCode ?? 500, {
      ...reply.headers,
      ...(api && { 'api-version': api }),
    }).flushHeaders();
    if (isRewritten) to.end(rewrites.reply(await text(reply), url));
    else reply.on('error', () => to.destroy()).pipe(to);
  }
  const server = createServer(
    { keepAliveTimeout: 0 },
    (from, to) => void relay(from, to).catch(() => to.destroy()),
  );
  server.on('upgrade', (asked, client, head) => {
    const engine = connect({ path: socketPath, allowHalfOpen: true });
    client.on('error', () => engine.destroy());
    engine.on('error', () => client.destroy()).pipe(client);
    upgradeRequest(asked, pathOf(asked.url)).then(
      (bytes) => {
        engine.write(Buffer.concat([bytes, head]));
        client.pipe(engine);
      },
      () => engine.destroy(),
    );
  });
  await once(server.listen(socket), 'listening');
  return server;
}
