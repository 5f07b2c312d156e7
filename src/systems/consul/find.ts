import { get } from 'node:http';
import { get as getOverTls } from 'node:https';
import { tryParse } from '../../core/util/catchErrors';
import type { FoundCluster } from '../../core/ports';
import { addressText, DEFAULT_ADDRESS, originOf, parseAddress } from './api/address';
import type { ConsulAddress } from './api/address';

/** Short, because a nearby agent responds immediately. */
const PROBE_TIMEOUT_MS = 700;
/** A valid response contains only the address of the leader. */
const MAX_RESPONSE_LENGTH = 200;

/**
 * Finds the agent that the Consul CLI would use: at CONSUL_HTTP_ADDR, or else at the default address. Sends one
 * request, which needs no token.
 *
 * @param probe checks whether an agent responds at the address
 */
export async function findConsul(
  env: Readonly<Record<string, string | undefined>>,
  probe: (address: ConsulAddress, tls: boolean) => Promise<boolean> = probeAgent,
): Promise<FoundCluster[]> {
  const named = env['CONSUL_HTTP_ADDR'];
  const isNamed = named !== undefined && named !== '';
  const address = tryParse(() => parseAddress(isNamed ? named : DEFAULT_ADDRESS));
  if (address === undefined) return [];
  const tls = address.tls ?? /^(1|t|true)$/i.test(env['CONSUL_HTTP_SSL'] ?? '');
  if (!(await probe(address, tls))) return [];
  const text = addressText(address, tls);
  const from = isNamed ? 'CONSUL_HTTP_ADDR' : 'running on this machine';
  return [{ label: `Consul at ${text}`, from, fields: { address: text } }];
}

function probeAgent(address: ConsulAddress, tls: boolean): Promise<boolean> {
  const url = `${originOf(address, tls)}${address.prefix}/v1/status/leader`;
  const socket = address.kind === 'unix' ? { socketPath: address.socket } : {};
  return new Promise((resolve) => {
    const options = { ...socket, signal: AbortSignal.timeout(PROBE_TIMEOUT_MS) };
    const request = tls
      ? // The CA is chosen later in the setup, and this request contains no secret.
        getOverTls(url, { ...options, rejectUnauthorized: false })
      : get(url, options);
    request.on('error', () => resolve(false));
    request.on('response', (response) => {
      let body = '';
      response.setEncoding('utf8');
      response.on('data', (text: string) => {
        body += text;
        if (body.length > MAX_RESPONSE_LENGTH) request.destroy();
      });
      response.on('end', () => resolve(response.statusCode === 200 && /^"[^"]*"\s*$/.test(body)));
      response.on('close', () => resolve(false));
    });
  });
}
