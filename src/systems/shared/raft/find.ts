import { resolve } from 'node:path';
import { coreErrors } from '../../../core/errors';
import type { FoundCluster } from '../../../core/ports';
import { tryParse } from '../../../core/util/catchErrors';
import { GO_PROXY_RULES } from '../../../host/network/proxy';
import { addressProblem, endpointOf, normalizeAddress } from '../http/address';
import { HttpClient } from '../http/client';
import type { TlsVariables } from '../http/fields';
import { type Environment, httpSettings } from '../http/settings';
import { readTls, tlsWithEnvironment } from '../http/tlsFiles';
import { PRODUCT_TITLES, type RaftProduct } from './product';
import { respondsLike } from './serverProduct';
import { defined } from '../../../core/util/defined';

/** Short, because a nearby server responds immediately. */
const PROBE_SECONDS = 2;

/** Where a product's own tool looks for its server. */
export interface ServerSearch {
  product: RaftProduct;
  addressVariable: string;
  /** The product's default port. */
  port: number;
  tlsVariables: TlsVariables;
  tokenVariable: string;
  tokenFileVariable?: string;
  /** For a tool that accepts more than URLs. It may throw. */
  toUrl?: (address: string) => string;
}

export type ServerProbe = (
  address: string,
  search: ServerSearch,
  env: Environment,
) => Promise<boolean>;

/** Finds the server that the environment names, or else the one on this machine. Sends no token. */
export async function findServer(
  search: ServerSearch,
  env: Environment,
  probe: ServerProbe = probeServer,
): Promise<FoundCluster[]> {
  const { product, addressVariable, port, toUrl = (text: string) => text } = search;
  const named = env[addressVariable];
  const candidates = named ? [named] : [`http://127.0.0.1:${port}`, `https://127.0.0.1:${port}`];
  for (const candidate of candidates) {
    const url = tryParse(() => toUrl(candidate));
    if (url === undefined || addressProblem(url) !== undefined) continue;
    const address = normalizeAddress(url);
    if (!(await probe(address, search, env))) continue;
    const from = named ? addressVariable : 'running on this machine';
    const tls = address.startsWith('https:') ? tlsFieldsFrom(search.tlsVariables, env) : {};
    const label = `${PRODUCT_TITLES[product]} at ${address}`;
    const settings = { ...tls, ...tokenFieldsFrom(search, env) };
    const explicit = Object.keys(settings).length > 0 && {
      explicitFields: { address, ...settings },
    };
    return [{ label, from, fields: { address }, ...explicit }];
  }
  return [];
}

/** Without a reference, the environment's token would be dropped as soon as the cluster has a second address. */
function tokenFieldsFrom({ tokenVariable, tokenFileVariable }: ServerSearch, env: Environment) {
  const file = tokenFileVariable && env[tokenFileVariable];
  return {
    ...(env[tokenVariable] && { token: { env: tokenVariable } }),
    ...(file && { tokenFile: resolve(file) }),
  };
}

/** Cron and the agent lack the shell's variables. Skipping verification is never made permanent. */
function tlsFieldsFrom(variables: TlsVariables, env: Environment) {
  const { tlsServerName, ...files } = tlsWithEnvironment({}, variables, env);
  const paths = Object.entries(files).flatMap(([field, path]) =>
    path === undefined ? [] : [[field, resolve(path)] as const],
  );
  return { ...Object.fromEntries(paths), ...defined({ tlsServerName }) };
}

async function probeServer(
  address: string,
  { product, tlsVariables }: ServerSearch,
  env: Environment,
): Promise<boolean> {
  const where = PRODUCT_TITLES[product];
  // The server may require a client certificate. Unreadable files are reported by the connection test.
  const files = await readTls(
    tlsWithEnvironment({}, tlsVariables, env),
    where,
    coreErrors.unsupported,
  ).catch(() => undefined);
  const endpoint = {
    ...endpointOf(address),
    where,
    // The CA is chosen later in the setup, and this request contains no secret.
    tls: { ...files, rejectUnauthorized: false },
    timeouts: { connect: PROBE_SECONDS, headers: PROBE_SECONDS, idle: PROBE_SECONDS },
    proxyRules: GO_PROXY_RULES,
  };
  const http = tryParse(() => new HttpClient(httpSettings(endpoint, env)));
  if (http === undefined) return false;
  const signal = AbortSignal.timeout(PROBE_SECONDS * 1000);
  return respondsLike(product, (path) => http.probe(path, signal))
    .catch(() => false)
    .finally(() => http.close());
}
