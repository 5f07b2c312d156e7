import { defined } from '../../../core/util/defined';
import { GO_PROXY_RULES, parseProxy, type ProxyRules } from '../../../host/network/proxy';
import {
  type Environment,
  httpSettings,
  type HttpSettings,
  type TlsSettings,
} from '../../shared/http/settings';
import { assertKeyPair, ConnectionFiles, parseCa } from '../../shared/http/tlsFiles';
import { kubeconfigErrors } from './errors';
import type { ConnectionEntry } from './fields';
import { serverOf, type Target } from './kubeconfig';
import type { UserSettings } from './kubeconfigFile';
import { clusterTitle } from '../../../core/model/clusterTitle';

const PROXY_RULES: ProxyRules = { ...GO_PROXY_RULES, allowsSocks: true };
const MAX_CONNECTIONS = 32;

/** @throws `kubeconfig.invalid`, `kubeconfig.badFile`, `http.badProxy` */
export async function settingsFor(
  name: string,
  target: Target,
  { timeouts }: ConnectionEntry,
  env: Environment,
): Promise<HttpSettings> {
  const { cluster, user } = target;
  const invalid = (problem: string) =>
    kubeconfigErrors.invalid({ message: `The kubeconfig of "${name}" has ${problem}.` });
  const server = serverOf(cluster);
  if (server === undefined) throw invalid('no valid address in `server`');
  const contradiction = findContradiction(target);
  if (contradiction !== undefined) throw invalid(contradiction);

  const where = `${clusterTitle('Kubernetes', name)} at ${server.origin}`;
  const tls = server.protocol === 'https:' ? await tlsFor(target, where) : undefined;
  const value = cluster['proxy-url'];
  const named = { variable: "the kubeconfig's proxy-url", bypass: 'remove it to connect directly' };
  const proxy =
    value === undefined
      ? undefined
      : parseProxy({ ...named, value }, server, PROXY_RULES, kubeconfigErrors.invalid);
  const endpoint = { address: server.href, where, tls, timeouts, proxyRules: PROXY_RULES };
  return {
    ...httpSettings(endpoint, proxy === undefined ? env : {}),
    // Go uses the server's TLS settings for the proxy too.
    ...defined({ proxy, proxyTls: tls }),
    connections: MAX_CONNECTIONS,
    sendsNoHtml: true,
    repeatedHeaders: impersonationHeaders(user),
    headers: {
      // The server also records this as the manager of the fields that a request changes.
      'user-agent': 'cluster-backup',
      ...(cluster['disable-compression'] !== true && { 'accept-encoding': 'gzip' }),
    },
  };
}

/** kubectl refuses these too. Guessing could connect with more rights or less protection than intended. */
function findContradiction({ cluster, user }: Target): string | undefined {
  const all = { ...cluster, ...user };
  const pair = (
    [
      ['certificate-authority', 'certificate-authority-data'],
      ['certificate-authority', 'insecure-skip-tls-verify'],
      ['certificate-authority-data', 'insecure-skip-tls-verify'],
      ['client-certificate', 'client-certificate-data'],
      ['client-key', 'client-key-data'],
      ['token', 'username'],
      ['exec', 'auth-provider'],
    ] as const
  ).find((fields) => fields.every((field) => Boolean(all[field])));
  if (pair !== undefined) return `both \`${pair[0]}\` and \`${pair[1]}\``;
  if (user.as === undefined && Object.keys(impersonationHeaders(user)).length > 0)
    return '`as-uid`, `as-groups` or `as-user-extra` without `as`';
  const hasCertificate =
    (user['client-certificate'] ?? user['client-certificate-data']) !== undefined;
  const hasKey = (user['client-key'] ?? user['client-key-data']) !== undefined;
  return hasCertificate && !hasKey ? 'a client certificate without `client-key`' : undefined;
}

async function tlsFor({ cluster, user }: Target, where: string): Promise<TlsSettings> {
  const files = new ConnectionFiles(where, kubeconfigErrors.badFile);
  const all = { ...cluster, ...user };
  const read = async (field: 'certificate-authority' | 'client-certificate' | 'client-key') => {
    const path = all[field];
    const data = all[`${field}-data`];
    if (path !== undefined) return files.bytes(path);
    return data === undefined ? undefined : Buffer.from(data, 'base64');
  };
  const ca = await read('certificate-authority');
  const caName = cluster['certificate-authority'] ?? "The kubeconfig's certificate-authority-data";
  const tls = {
    rejectUnauthorized: cluster['insecure-skip-tls-verify'] !== true,
    ...defined({ ca: ca && [parseCa(ca, caName, files)], servername: cluster['tls-server-name'] }),
  };
  const cert = await read('client-certificate');
  const key = cert && (await read('client-key'));
  if (cert === undefined || key === undefined) return tls;
  const client = { cert: cert.toString(), key: key.toString() };
  assertKeyPair(client, where, kubeconfigErrors.badFile);
  return { ...tls, ...client };
}

function impersonationHeaders(user: UserSettings): Record<string, string[]> {
  const headers: Record<string, string[]> = {};
  const add = (name: string, value: string | string[] | null | undefined) => {
    // Node writes headers as Latin-1, and the server reads them as UTF-8.
    const values = [value ?? []].flat().map((one) => Buffer.from(one).toString('latin1'));
    if (values.length > 0) headers[`impersonate-${name}`] = values;
  };
  add('user', user.as);
  add('uid', user['as-uid']);
  add('group', user['as-groups']);
  for (const [key, values] of Object.entries(user['as-user-extra'] ?? {}))
    add(`extra-${encodeURIComponent(key)}`, values);
  return headers;
}
