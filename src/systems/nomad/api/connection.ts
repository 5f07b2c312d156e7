import type { ConnectedCluster } from '../../../core/ports';
import { type Environment, type HttpSettings, parseGoBool } from '../../shared/http/settings';
import { tlsWithEnvironment } from '../../shared/http/tlsFiles';
import {
  applicableEnvironment,
  assertCompleteKeyPair,
  loadServerSettings,
} from '../../shared/raft/connection';
import { nomadErrors } from '../errors';
import { addressProblem, normalizeAddress } from '../../shared/http/address';
import { DEFAULT_ADDRESS } from './address';
import { type NomadConnection, nomadConnectionSchema, TLS_VARIABLES } from './fields';
import { clusterTitle } from '../../../core/model/clusterTitle';

/** The connection settings merged with the environment, before any file is read. */
export interface NomadTarget extends Omit<NomadConnection, 'token' | 'httpAuth'> {
  name: string;
  address: string;
  /** Names the cluster in messages. */
  where: string;
  token: string | undefined;
  httpAuth: string | undefined;
}

/**
 * Fills in missing settings from the environment, like Nomad's tool (hashicorp/nomad api/api.go, `DefaultConfig`).
 * NOMAD_NAMESPACE is not read, because a snapshot contains all namespaces.
 *
 * @throws `nomad.badConnection`
 */
export function resolveTarget(
  { name, connection, secrets }: ConnectedCluster,
  env: Environment,
): NomadTarget {
  const entry = nomadConnectionSchema.parse(connection);
  const named = env['NOMAD_ADDR'] || DEFAULT_ADDRESS;
  const problem = addressProblem(entry.address ?? named);
  if (problem !== undefined)
    throw nomadErrors.badConnection({ message: `NOMAD_ADDR can't be used. ${problem}` });
  const address = normalizeAddress(entry.address ?? named);
  const { own, tlsFiles } = applicableEnvironment(
    env,
    { variable: 'NOMAD_ADDR', fallback: DEFAULT_ADDRESS },
    [address],
  );
  const secret = (field: 'token' | 'httpAuth', variable: string) =>
    (secrets[field] ?? (entry[field] === undefined ? own[variable] : undefined)) || undefined;
  return {
    ...entry,
    name,
    address,
    where: `${clusterTitle('Nomad', name)} at ${address}`,
    region: entry.region ?? (own['NOMAD_REGION'] || undefined),
    token: secret('token', 'NOMAD_TOKEN')?.trim(),
    httpAuth: secret('httpAuth', 'NOMAD_HTTP_AUTH'),
    ...tlsWithEnvironment(entry, TLS_VARIABLES, tlsFiles),
    insecureSkipVerify:
      entry.insecureSkipVerify ?? parseGoBool(own[TLS_VARIABLES.insecureSkipVerify]),
  };
}

/** @throws `nomad.badConnection` if a TLS file can't be used; `http.badProxy` */
export async function loadHttpSettings(
  target: NomadTarget,
  env: Environment,
): Promise<HttpSettings> {
  const { badConnection, notNomad: wrongProduct } = nomadErrors;
  assertCompleteKeyPair(target, target.where, badConnection);
  return loadServerSettings('nomad', target, env, { badConnection, wrongProduct });
}
