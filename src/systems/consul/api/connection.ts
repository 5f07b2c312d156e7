import type { ConnectedCluster } from '../../../core/ports';
import type { TlsFields } from '../../shared/http/fields';
import { type Environment, type HttpSettings, parseGoBool } from '../../shared/http/settings';
import { ConnectionFiles, tlsWithEnvironment } from '../../shared/http/tlsFiles';
import {
  applicableEnvironment,
  assertCompleteKeyPair,
  loadServerSettings,
} from '../../shared/raft/connection';
import { addressText, type ConsulAddress, DEFAULT_ADDRESS, parseAddress } from './address';
import {
  configuredAddresses,
  connectionWarnings,
  type ConsulConnection,
  consulConnectionSchema,
  TLS_VARIABLES,
} from '../definition';
import { consulErrors } from '../errors';
import { clusterTitle } from '../../../core/model/clusterTitle';

export type { Environment };

const SCOPE_VARIABLES = ['CONSUL_NAMESPACE', 'CONSUL_PARTITION'];

/** The connection settings merged with the environment, before any file is read. */
export interface ConsulTarget extends TlsFields {
  name: string;
  address: ConsulAddress;
  tls: boolean;
  /** Names the cluster in messages. Contains no secret. */
  where: string;
  datacenter: string | undefined;
  /** The variables that select another namespace or partition for the Consul CLI, as `NAME=value`. */
  scopeVariables?: string[];
  token: string | undefined;
  tokenFile: string | undefined;
  /** `user:password`. */
  auth: string | undefined;
  /** Milliseconds. */
  staleLimit: number;
  /** Seconds. */
  timeouts: ConsulConnection['timeouts'];
}

/** Returns a target for each address of the cluster. @throws `consul.badConnection` */
export function resolveTargets(cluster: ConnectedCluster, env: Environment): ConsulTarget[] {
  const addresses = configuredAddresses(consulConnectionSchema.parse(cluster.connection));
  if (addresses.length === 0) return [resolveTarget(cluster, env)];
  return addresses.map((_, position) => resolveTarget(cluster, env, position));
}

/**
 * Fills in missing settings from the environment, like the Consul CLI (hashicorp/consul api/api.go, `defaultConfig` and
 * `NewClient`). The configuration takes precedence.
 *
 * @throws `consul.badConnection`
 */
export function resolveTarget(
  cluster: ConnectedCluster,
  env: Environment,
  position = 0,
): ConsulTarget {
  const entry = consulConnectionSchema.parse(cluster.connection);
  const addresses = configuredAddresses(entry);
  const text = addresses[position] ?? nonEmpty(env['CONSUL_HTTP_ADDR']) ?? DEFAULT_ADDRESS;
  const address = parseAddress(text);
  const { own: envSecrets, tlsFiles: envTls } =
    entry.address === undefined
      ? { own: env, tlsFiles: env }
      : environmentFor(addresses.map(parseAddress), env);
  // A configured scheme is final. The environment can only turn TLS on.
  const envWantsTls = parseGoBool(envSecrets['CONSUL_HTTP_SSL']) ?? false;
  const tls =
    address.kind === 'tcp' &&
    (entry.address !== undefined && address.tls !== undefined
      ? address.tls
      : (address.tls ?? false) || envWantsTls);

  const target: ConsulTarget = {
    name: cluster.name,
    address,
    tls,
    where: `${clusterTitle('Consul', cluster.name)} at ${addressText(address, tls)}`,
    datacenter: entry.datacenter,
    token: nonEmpty(cluster.secrets['token']),
    tokenFile: entry.tokenFile,
    auth: nonEmpty(cluster.secrets['httpAuth']),
    ...tlsWithEnvironment(entry, TLS_VARIABLES, envTls),
    insecureSkipVerify:
      entry.insecureSkipVerify ??
      parseGoBool(envSecrets[TLS_VARIABLES.insecureSkipVerify]) === false,
    staleLimit: entry.staleLimit * 1000,
    timeouts: entry.timeouts,
  };
  if (entry.token === undefined && entry.tokenFile === undefined) {
    target.token ??= nonEmpty(envSecrets['CONSUL_HTTP_TOKEN']);
    target.tokenFile = nonEmpty(envSecrets['CONSUL_HTTP_TOKEN_FILE']);
  }
  if (entry.httpAuth === undefined) target.auth ??= nonEmpty(envSecrets['CONSUL_HTTP_AUTH']);
  const scopeVariables = SCOPE_VARIABLES.flatMap((name) => {
    const value = nonEmpty(envTls[name]) ?? 'default';
    return value === 'default' ? [] : `${name}=${value}`;
  });
  if (scopeVariables.length > 0) target.scopeVariables = scopeVariables;
  assertCompleteKeyPair(target, target.where, consulErrors.badConnection);
  return target;
}

/**
 * Reads the token and TLS files of a target, and returns the settings for the HTTP client.
 *
 * @throws `consul.badConnection` if a file can't be read; `http.badProxy`
 */
export async function loadHttpSettings(
  target: ConsulTarget,
  env: Environment,
): Promise<HttpSettings> {
  const address = addressText(target.address, target.tls);
  const server = { ...target, address, token: await readToken(target), httpAuth: target.auth };
  const { badConnection, notConsul: wrongProduct } = consulErrors;
  return loadServerSettings('consul', server, env, { badConnection, wrongProduct });
}

/** Returns warnings about the merged settings, e.g. if the environment disables certificate verification. */
export function targetWarnings(target: ConsulTarget): string[] {
  return connectionWarnings({
    addresses: [addressText(target.address, target.tls)],
    isUnverified: target.tls && target.insecureSkipVerify === true,
    sendsSecret: (target.token ?? target.tokenFile ?? target.auth) !== undefined,
  });
}

function environmentFor(addresses: readonly ConsulAddress[], env: Environment) {
  const variable = 'CONSUL_HTTP_ADDR';
  const tls =
    /^\s*https:\/\//i.test(env[variable] ?? '') || parseGoBool(env['CONSUL_HTTP_SSL']) === true;
  const normalize = (text: string) => addressText(parseAddress(text), tls);
  return applicableEnvironment(
    env,
    { variable, fallback: DEFAULT_ADDRESS, normalize },
    addresses.map((address) => addressText(address, address.tls ?? tls)),
  );
}

async function readToken({ token, tokenFile, where }: ConsulTarget): Promise<string | undefined> {
  if (tokenFile === undefined) return token;
  const files = new ConnectionFiles(where, consulErrors.badConnection);
  return (await files.text(tokenFile)).trim() || token;
}

function nonEmpty(text: string | undefined): string | undefined {
  return text === '' ? undefined : text;
}
