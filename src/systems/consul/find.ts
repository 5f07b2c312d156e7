import type { FoundCluster } from '../../core/ports';
import { type Environment, parseGoBool } from '../shared/http/settings';
import { findServer, type ServerProbe } from '../shared/raft/find';
import { addressText, parseAddress } from './api/address';
import { TLS_VARIABLES } from './definition';

/** Finds the agent that the Consul CLI would use. */
export function findConsul(env: Environment, probe?: ServerProbe): Promise<FoundCluster[]> {
  const toUrl = (text: string) => {
    const address = parseAddress(text);
    return addressText(address, address.tls ?? parseGoBool(env['CONSUL_HTTP_SSL']) ?? false);
  };
  return findServer(
    {
      product: 'consul',
      addressVariable: 'CONSUL_HTTP_ADDR',
      port: 8500,
      tlsVariables: TLS_VARIABLES,
      tokenVariable: 'CONSUL_HTTP_TOKEN',
      tokenFileVariable: 'CONSUL_HTTP_TOKEN_FILE',
      toUrl,
    },
    env,
    probe,
  );
}
