import { once } from 'node:events';
import { createServer, type IncomingMessage, request, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import type { ClusterSite } from '../clusterSite';

/** Returns makers of sites and relays, which are removed after the suite. */
export function useSites<Args extends unknown[], Site extends ClusterSite>(
  make: (...args: Args) => Promise<Site>,
) {
  const cleanUps: (() => unknown)[] = [];
  after(() => Promise.all(cleanUps.map((cleanUp) => cleanUp())));
  const siteOf = async (...args: Args) => {
    const site = await make(...args);
    cleanUps.push(() => site.remove());
    return site;
  };
  /** Passes requests on to the server, unless `intercept` returns a truthy value. */
  const relayTo = async (
    { address, token }: { address: string; token: string },
    intercept: (from: IncomingMessage, to: ServerResponse) => unknown,
  ) => {
    const server = createServer((from, to) => {
      if (intercept(from, to)) return;
      const { method, headers, url = '' } = from;
      const onward = request(address + url, { method, headers }, (reply) =>
        reply.pipe(to.writeHead(reply.statusCode ?? 502, reply.headers)),
      );
      from.pipe(onward).on('error', () => to.destroy());
    }).listen(0, '127.0.0.1');
    await once(server, 'listening');
    cleanUps.push(() => server.close().closeAllConnections());
    return { address: `http://127.0.0.1:${(server.address() as AddressInfo).port}`, token };
  };
  return { siteOf, relayTo };
}
