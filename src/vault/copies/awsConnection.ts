import { Agent as HttpsAgent } from 'node:https';
import type { Agent } from 'node:http';
import { BlockList, isIP } from 'node:net';
import { createSecureContext, rootCertificates } from 'node:tls';
import type { SecureContext } from 'node:tls';
import { HttpProxyAgent } from 'http-proxy-agent';
import { HttpsProxyAgent } from 'https-proxy-agent';
import { messageOf } from '../../core/errors';
import { FileLimitError, readSmallFile } from '../smallFile';
import { copyErrors } from './errors';

export interface Connection {
  /** Undefined where Node's own do. */
  agents: { httpAgent?: Agent; httpsAgent?: Agent };
  /** Host and port of the proxy that is used. */
  proxy: string | undefined;
}

/**
 * How a server is reached: through the proxy that the environment sets, and with certificates of an own CA. AWS's tools follow
 * both settings, the SDK and Node 20 do not.
 *
 * @param caFile in PEM
 * @throws `copies.badAddress`
 */
export async function connectionTo(
  endpoint: string,
  env: NodeJS.ProcessEnv,
  caFile: string | undefined,
): Promise<Connection> {
  if (!/^https?:/i.test(endpoint) || !URL.canParse(endpoint)) {
    throw copyErrors.badAddress({
      message: `${JSON.stringify(endpoint)} is not the address of a storage service.`,
      next: 'Correct the endpoint or region in the location, in AWS_ENDPOINT_URL and AWS_REGION, or in the profile.',
    });
  }
  const address = new URL(endpoint);
  const isSecure = address.protocol === 'https:';
  const proxy = proxyFor(address, env);
  const context = isSecure && caFile !== undefined ? await trust(caFile, env) : undefined;
  const keepAlive = true;
  if (proxy === undefined) {
    if (context === undefined) return { agents: {}, proxy };
    return { agents: { httpsAgent: new HttpsAgent({ keepAlive, secureContext: context }) }, proxy };
  }
  if (!isSecure) {
    return { agents: { httpAgent: new HttpProxyAgent(proxy, { keepAlive }) }, proxy: proxy.host };
  }
  const httpsAgent = new HttpsProxyAgent(proxy, { keepAlive });
  // What its constructor takes is for the connection to the proxy only.
  if (context !== undefined) Object.assign(httpsAgent.options, { secureContext: context });
  return { agents: { httpsAgent }, proxy: proxy.host };
}

/** The certificates of a file, besides those that Node trusts anyway: other locations are reached by the same process. */
async function trust(caFile: string, env: NodeJS.ProcessEnv): Promise<SecureContext> {
  const read = async (file: string) => (await readSmallFile(file)).toString();
  const extra = env['NODE_EXTRA_CA_CERTS'];
  try {
    const own = await read(caFile);
    const added = extra === undefined ? '' : await read(extra).catch(() => '');
    const ca = [...rootCertificates, own, ...(added === '' ? [] : [added])];
    return createSecureContext({ ca });
  } catch (cause) {
    const why = messageOf(cause);
    throw copyErrors.badAddress({
      message: `The certificates in ${caFile} can't be used: ${cause instanceof FileLimitError ? `the file ${why}` : why}.`,
      next: 'Correct AWS_CA_BUNDLE, or "ca_bundle" in the profile: the path of a readable PEM file.',
      cause,
    });
  }
}

/**
 * The proxy for an address: HTTPS_PROXY or HTTP_PROXY, unless NO_PROXY covers the host. This machine itself is never asked
 * through a proxy.
 *
 * @throws `copies.badAddress` if it is of another kind, e.g. SOCKS
 */
export function proxyFor(address: URL, env: NodeJS.ProcessEnv): URL | undefined {
  const name = `${address.protocol.slice(0, -1)}_proxy`;
  const set = (env[name] || env[name.toUpperCase()] || '').trim();
  const host = address.hostname.replace(/^\[|\]$/g, '');
  if (set === '' || /^(.+\.)?localhost$|^127\.|^::1$/.test(host)) return undefined;
  const port = address.port || (address.protocol === 'https:' ? '443' : '80');
  const direct = (env['no_proxy'] || env['NO_PROXY'] || '').toLowerCase().split(/[\s,]+/);
  if (direct.some((entry) => covers(entry, host, port))) return undefined;
  const proxy = set.includes('://') ? set : `http://${set}`;
  if (/^https?:/i.test(proxy) && URL.canParse(proxy)) return new URL(proxy);
  throw copyErrors.badAddress({
    message: `The proxy in ${name.toUpperCase()} can't be used for copies.`,
    next: 'Set the address of an HTTP proxy, e.g. http://proxy.example:3128, or add the host of the location to NO_PROXY.',
  });
}

/** @param entry of NO_PROXY: `*`, a domain with all below it, an IP address or a subnet, perhaps with a port */
function covers(entry: string, host: string, port: string): boolean {
  if (entry === '*') return true;
  const [, network = '', bits] = /^([\da-f.:]+)\/(\d{1,3})$/.exec(entry) ?? [];
  const version = isIP(network);
  if (version !== 0 && version === isIP(host)) {
    const family = version === 6 ? 'ipv6' : 'ipv4';
    const subnet = new BlockList();
    subnet.addSubnet(network, Math.min(Number(bits), version === 6 ? 128 : 32), family);
    return subnet.check(host, family);
  }
  const [, domain = entry, only = port] = /^([^:]+):(\d+)$/.exec(entry) ?? [];
  const name = domain.replace(/^\*?\./, '');
  return name !== '' && only === port && (host === name || host.endsWith(`.${name}`));
}
