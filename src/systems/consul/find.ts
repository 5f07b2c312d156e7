import { text as readText } from 'node:stream/consumers';
import { tryParse } from '../../core/util/catchErrors';
import type { FoundCluster } from '../../core/ports';
import { GO_PROXY_RULES } from '../../network/proxy';
import { HttpClient } from '../shared/http/client';
import { httpSettings } from '../shared/http/settings';
import type { Environment } from '../shared/http/settings';
import { addressText, DEFAULT_ADDRESS, endpointOf, parseAddress } from './api/address';
import type { ConsulAddress } from './api/address';

/** Short, because a nearby agent responds immediately. */
const PROBE_SECONDS = 0.7;
/** A valid response contains only the address of the leader. */
const MAX_RESPONSE_BYTES = 200;

/**
 * Finds the agent that the Consul CLI would use: at CONSUL_HTTP_ADDR, or else at the default address. Sends one
 * request, which needs no token.
 *
 * @param probe checks whether an agent responds at the address
 */
export async function findConsul(env: Environment, probe = probeAgent): Promise<FoundCluster[]> {
  const named = env['CONSUL_HTTP_ADDR'];
  const isNamed = named !== undefined && named !== '';
  const address = tryParse(() => parseAddress(isNamed ? named : DEFAULT_ADDRESS));
  if (address === undefined) return [];
  const tls = address.tls ?? /^(1|t|true)$/i.test(env['CONSUL_HTTP_SSL'] ?? '');
  if (!(await probe(address, tls, env))) return [];
  const text = addressText(address, tls);
  const from = isNamed ? 'CONSUL_HTTP_ADDR' : 'running on this machine';
  return [{ label: `Consul at ${text}`, from, fields: { address: text } }];
}

async function probeAgent(
  address: ConsulAddress,
  tls: boolean,
  env: Environment,
): Promise<boolean> {
  const endpoint = {
    ...endpointOf(address, tls),
    where: 'Consul',
    // The CA is chosen later in the setup, and this request contains no secret.
    tls: { rejectUnauthorized: false },
    timeouts: { connect: PROBE_SECONDS, headers: PROBE_SECONDS, idle: PROBE_SECONDS },
    proxyRules: GO_PROXY_RULES,
  };
  let http: HttpClient | undefined;
  try {
    http = new HttpClient(httpSettings(endpoint, env));
    const signal = AbortSignal.timeout(PROBE_SECONDS * 1000);
    const reply = await http.get({
      path: '/v1/status/leader',
      maxBytes: MAX_RESPONSE_BYTES,
      signal,
    });
    return /^"[^"]*"\s*$/.test(await readText(reply.body));
  } catch {
    return false;
  } finally {
    await http?.close();
  }
}
