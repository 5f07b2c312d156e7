import { createServer, type IncomingMessage, type RequestListener } from 'node:http';
import { createServer as createTlsServer, type ServerOptions } from 'node:https';
import type { AddressInfo } from 'node:net';
import { waitFor } from '../../../programs/wait';
import { AGENT_WAIT } from './runningAgent';

export interface ReceivedWebhook {
  path: string;
  body: Record<string, unknown>;
}

/** A server that webhooks are sent to. */
export interface WebhookReceiver {
  origin: string;
  received: ReceivedWebhook[];
  /** Waits for an event of that kind at that path, and returns its body. */
  event(path: string, kind: string): Promise<Record<string, unknown>>;
  close(): Promise<void>;
}

/**
 * `/slow` never responds, `/failing` responds with 500, and `/redirect` redirects to `/elsewhere`. All other paths
 * succeed.
 *
 * @param tls certificate and key
 */
export async function startWebhookReceiver(tls?: ServerOptions): Promise<WebhookReceiver> {
  const told: ReceivedWebhook[] = [];
  const listener: RequestListener = (request: IncomingMessage, response) => {
    let text = '';
    request.setEncoding('utf8').on('data', (chunk: string) => (text += chunk));
    request.on('end', () => {
      const path = request.url ?? '';
      told.push({ path, body: JSON.parse(text) as Record<string, unknown> });
      if (path.startsWith('/slow')) return;
      if (path.startsWith('/redirect')) response.writeHead(307, { location: '/elsewhere' }).end();
      else response.writeHead(path.startsWith('/failing') ? 500 : 204).end();
    });
  };
  const server = tls === undefined ? createServer(listener) : createTlsServer(tls, listener);
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  const { port } = server.address() as AddressInfo;
  return {
    origin: `${tls === undefined ? 'http' : 'https'}://127.0.0.1:${port}`,
    received: told,
    event: (path, kind) =>
      waitFor(
        `"${kind}" at ${path}`,
        () => told.find((one) => one.path === path && one.body['event'] === kind)?.body,
        AGENT_WAIT,
      ),
    close: () =>
      new Promise((resolve) => {
        server.close(() => resolve());
        server.closeAllConnections();
      }),
  };
}
