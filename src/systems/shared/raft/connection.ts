import type { ErrorFactory } from '../../../core/errors';
import { tryParse } from '../../../core/util/catchErrors';
import { GO_PROXY_RULES } from '../../../host/network/proxy';
import { endpointOf, normalizeAddress } from '../http/address';
import { basicAuth } from '../http/basicAuth';
import type { TlsFields } from '../http/fields';
import { type Environment, httpSettings, type HttpSettings } from '../http/settings';
import { readTls } from '../http/tlsFiles';
import type { RaftProduct } from './product';
import { assertProduct } from './serverProduct';

/** How a vendor's tool gets its address. */
interface ToolAddress {
  variable: string;
  fallback: string;
  /** Returns the spelling in which addresses are compared. It may throw. */
  normalize?: (text: string) => string;
}

/**
 * Returns the variables that apply to a cluster. The environment describes only the server that the vendor's tool would
 * use, so its secrets, and whatever weakens TLS, apply only to a cluster that has no other address. Its TLS files also
 * apply if that address is one of several, or if the environment names none.
 *
 * @param addresses those of the cluster, normalized
 */
export function applicableEnvironment(
  env: Environment,
  { variable, fallback, normalize = normalizeAddress }: ToolAddress,
  addresses: readonly string[],
): { own: Environment; tlsFiles: Environment } {
  const named = tryParse(() => normalize(env[variable] || fallback));
  const isNamed = named !== undefined && addresses.includes(named);
  return {
    own: isNamed && addresses.length === 1 ? env : {},
    tlsFiles: isNamed || !env[variable] ? env : {},
  };
}

export function assertCompleteKeyPair(
  { clientCert, clientKey }: TlsFields,
  where: string,
  badConnection: ErrorFactory,
): void {
  if ((clientCert === undefined) === (clientKey === undefined)) return;
  throw badConnection({
    message: `${where} has a client certificate without a key, or a key without a certificate.`,
    next: 'Set both `clientCert` and `clientKey` (or their environment variables), or neither.',
  });
}

interface Server extends TlsFields {
  /** Normalized. */
  address: string;
  where: string;
  /** In seconds. */
  timeouts: HttpSettings['timeouts'];
  token?: string | undefined;
  /** `user:password`, for a proxy in front of the server. */
  httpAuth?: string | undefined;
  headers?: Record<string, string>;
}

/**
 * Reads the TLS files, and returns settings whose client refuses another product before it sends the token.
 *
 * @throws `errors.badConnection`, `http.badProxy`
 */
export async function loadServerSettings(
  product: RaftProduct,
  server: Server,
  env: Environment,
  errors: { badConnection: ErrorFactory; wrongProduct: ErrorFactory },
): Promise<HttpSettings> {
  const { address, where, timeouts, token, httpAuth: auth } = server;
  const tls = address.startsWith('https:')
    ? await readTls(server, where, errors.badConnection)
    : undefined;
  const withoutToken = {
    ...server.headers,
    ...(auth !== undefined && { authorization: basicAuth(auth.includes(':') ? auth : `${auth}:`) }),
  };
  const headers = {
    ...withoutToken,
    ...(token !== undefined && { [`x-${product}-token`]: token }),
  };
  const endpoint = { ...endpointOf(address), where, headers, tls, timeouts };
  return {
    ...httpSettings({ ...endpoint, proxyRules: GO_PROXY_RULES, sendsNoHtml: true }, env),
    preflight: {
      headers: withoutToken,
      check: (probe) => assertProduct(product, probe, where, errors.wrongProduct),
    },
  };
}
