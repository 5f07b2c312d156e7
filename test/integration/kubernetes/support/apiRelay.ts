import { once } from 'node:events';
import { readFile, writeFile } from 'node:fs/promises';
import { createServer, type IncomingMessage, ServerResponse } from 'node:http';
import { Agent, request } from 'node:https';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import type { Duplex } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import { connect } from 'node:tls';
import type { RunningKubernetes } from '../../../programs/kubernetes/cluster';
import { kubeconfigText } from '../../../support/kubernetes/kubeconfigText';

/** Forwards requests as the administrator, so that a test can act at an exact point of an operation. */
export interface ApiRelay {
  readonly address: string;
  readonly kubeconfig: string;
  /** `GET /api`. */
  readonly requests: string[];
  /** May change the URL, or respond in place of the cluster. */
  before: ((url: URL, response: ServerResponse) => unknown) | undefined;
  close(): void;
}

export async function startApiRelay(cluster: RunningKubernetes): Promise<ApiRelay> {
  const [ca, cert, key] = await Promise.all(
    [cluster.caFile, cluster.certFile, cluster.keyFile].map((file) => readFile(file)),
  );
  const agent = new Agent({ ca, cert, key, keepAlive: true, timeout: 20_000 });
  async function forward(asked: IncomingMessage, response: ServerResponse): Promise<void> {
    const { method = '', url: path = '', headers } = asked;
    relay.requests.push(`${method} ${path}`);
    const url = new URL(cluster.address + path);
    await relay.before?.(url, response);
    if (response.headersSent) return;
    const sent = asked.pipe(request(url, { method, headers, agent }));
    sent.on('error', () => response.destroy());
    const [reply] = (await once(sent, 'response')) as [IncomingMessage];
    await pipeline(reply, response.writeHead(reply.statusCode ?? 502, reply.headers));
  }
  async function upgrade(asked: IncomingMessage, socket: Duplex): Promise<void> {
    const { url: path = '', headers } = asked;
    relay.requests.push(`GET ${path}`);
    const url = new URL(cluster.address + path);
    await relay.before?.(url, new ServerResponse(asked));
    const onward = connect({ host: url.hostname, port: Number(url.port), ca, cert, key });
    const lines = Object.entries(headers).map(([name, value]) => `${name}: ${String(value)}\r\n`);
    onward.write(`GET ${path} HTTP/1.1\r\n${lines.join('')}\r\n`);
    await Promise.all([pipeline(socket, onward), pipeline(onward, socket)]);
  }
  const server = createServer({ keepAliveTimeout: 0 }, (asked, response) => {
    forward(asked, response).catch(() => response.destroy());
  });
  server.on('upgrade', (asked, socket) => {
    socket.on('error', () => undefined);
    upgrade(asked, socket).catch(() => socket.destroy());
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const { port } = server.address() as AddressInfo;
  const relay: ApiRelay = {
    address: `http://127.0.0.1:${port}`,
    kubeconfig: join(cluster.folder, `relay-${port}.json`),
    requests: [],
    before: undefined,
    close() {
      server.close().closeAllConnections();
      agent.destroy();
    },
  };
  await writeFile(relay.kubeconfig, kubeconfigText(relay.address));
  return relay;
}
