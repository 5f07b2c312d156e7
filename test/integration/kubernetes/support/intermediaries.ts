import { once } from 'node:events';
import * as http from 'node:http';
import * as https from 'node:https';
import { type AddressInfo, connect, type Server } from 'node:net';
import { pipeline } from 'node:stream';
import * as tls from 'node:tls';
import { ensureDebianPackage } from '../../../programs/debian';
import { listensOnPort } from '../../../programs/listening';
import { noLog } from '../../../programs/log';
import { freePort } from '../../../programs/ports';
import { startProcess } from '../../../programs/processes';
import { waitFor } from '../../../programs/wait';
import { startProxy } from '../../../support/httpProxy';
import type { Lab } from './connectionCases';

const PASSWORD = `Basic ${Buffer.from('me:pä:ss').toString('base64')}`;

/** Starts proxies of each kind, and gateways like Rancher and "kubectl proxy". */
export async function startIntermediaries({
  server,
  ca,
  cert,
  key,
}: Pick<Lab, 'server' | 'ca' | 'cert' | 'key'>) {
  const servers: Server[] = [];
  const listen = async (one: Server) => {
    servers.push(one);
    await once(one.listen(0, '127.0.0.1'), 'listening');
    return `127.0.0.1:${(one.address() as AddressInfo).port}`;
  };
  /** Requests with the header `ofAdmin` are passed on with the administrator's certificate. */
  const gateway =
    (prefix: string, ofAdmin: string | undefined): http.RequestListener =>
    (request, response) => {
      const { method, headers, url = '' } = request;
      const login = headers.authorization === ofAdmin && { cert, key };
      const path = url.startsWith(prefix) ? url.slice(prefix.length) : '/unknown';
      const onward = https.request(server, { method, path, headers, ca, agent: false, ...login });
      onward.on('response', (reply) =>
        reply.pipe(response.writeHead(reply.statusCode ?? 502, reply.headers)),
      );
      request.pipe(onward).on('error', () => response.destroy());
    };

  const program = await ensureDebianPackage('microsocks', 'microsocks', noLog);
  const port = await freePort();
  const socks = startProcess(program, `-i 127.0.0.1 -p ${port} -u me -P p@ss`.split(' '));
  await waitFor('microsocks', async () => (await listensOnPort(port)) || undefined, {
    timeoutMs: 60_000,
  });
  const proxy = await startProxy();
  const toProxy = (socket: tls.TLSSocket) =>
    pipeline(
      socket,
      connect(Number(proxy.host.split(':')[1]), '127.0.0.1'),
      socket,
      () => undefined,
    );
  return {
    hosts: {
      http: proxy.host,
      https: await listen(tls.createServer({ cert, key }, toProxy)),
      socks: `127.0.0.1:${port}`,
      gateway: await listen(
        https.createServer({ cert, key }, gateway('/k8s/clusters/one', PASSWORD)),
      ),
      plainGateway: await listen(http.createServer(gateway('', undefined))),
    },
    async stop() {
      for (const one of servers) one.close();
      await Promise.all([proxy.close(), socks.stop()]);
    },
  };
}
