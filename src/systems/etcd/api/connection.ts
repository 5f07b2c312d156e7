import type { ConnectedCluster } from '../../../core/ports';
import { GO_PROXY_RULES } from '../../../host/network/proxy';
import { addressProblem, endpointOf } from '../../shared/http/address';
import {
  type Environment,
  httpSettings,
  type HttpSettings,
  parseGoBool,
} from '../../shared/http/settings';
import { readTls, tlsWithEnvironment } from '../../shared/http/tlsFiles';
import { assertCompleteKeyPair } from '../../shared/raft/connection';
import { etcdErrors } from '../errors';
import {
  configuredAddresses,
  environmentAddresses,
  etcdConnectionSchema,
  TLS_VARIABLES,
} from './fields';
import { clusterTitle } from '../../../core/model/clusterTitle';

export interface Connection {
  members: HttpSettings[];
  login: { user: string; password: string } | undefined;
}

/** The variables of etcdctl apply only to the addresses that etcdctl would use. @throws `etcd.badConnection` */
export async function loadConnection(
  { name, connection, secrets }: ConnectedCluster,
  env: Environment,
): Promise<Connection> {
  const { badConnection } = etcdErrors;
  const entry = etcdConnectionSchema.parse(connection);
  const named = environmentAddresses(env, (entry.caFile ?? entry.clientCert) !== undefined);
  const addresses = entry.address === undefined ? named : configuredAddresses(entry);
  const own = addresses.every((address) => named.includes(address)) ? env : {};
  const files = {
    ...tlsWithEnvironment(entry, TLS_VARIABLES, env['ETCDCTL_ENDPOINTS'] ? own : env),
    insecureSkipVerify:
      entry.insecureSkipVerify ?? parseGoBool(own[TLS_VARIABLES.insecureSkipVerify]),
  };
  const members = [];
  for (const address of addresses) {
    const problem = addressProblem(address);
    if (problem !== undefined) throw badConnection({ message: `ETCDCTL_ENDPOINTS: ${problem}` });
    const where = `${clusterTitle('etcd', name)} at ${address}`;
    assertCompleteKeyPair(files, where, badConnection);
    const tls = address.startsWith('https:')
      ? await readTls(files, where, badConnection)
      : undefined;
    const endpoint = {
      ...endpointOf(address),
      where,
      tls,
      timeouts: entry.timeouts,
      proxyRules: GO_PROXY_RULES,
    };
    // A proxy can pass on gRPC only in a tunnel.
    members.push(httpSettings(endpoint, tls === undefined ? {} : env));
  }
  const [ownUser = '', ...rest] = (own['ETCDCTL_USER'] ?? '').split(':');
  const user = entry.user ?? ownUser;
  const password = secrets['password'] ?? own['ETCDCTL_PASSWORD'] ?? rest.join(':');
  if (user !== '' && password === '')
    throw badConnection({ message: `The user of etcd "${name}" has no password.` });
  return { members, login: user === '' ? undefined : { user, password } };
}
