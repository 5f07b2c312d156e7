import type { ConnectedCluster } from '../../../core/ports';
import type { TlsFields } from '../../shared/http/fields';
import { type Environment, parseGoBool } from '../../shared/http/settings';
import { tlsWithEnvironment } from '../../shared/http/tlsFiles';
import { applicableEnvironment, assertCompleteKeyPair } from '../../shared/raft/connection';
import { vaultErrors } from '../errors';
import { type VaultConnection, vaultConnectionSchema } from '../fields';
import { productOf, settingsFrom, TLS_SETTINGS, type VaultProduct } from '../products';
import { addressProblem, normalizeAddress } from '../../shared/http/address';
import { addressList, DEFAULT_ADDRESS } from './address';
import { clusterTitle } from '../../../core/model/clusterTitle';

export type VaultLogin =
  | { kind: 'token'; token: string }
  | { kind: 'file'; path: string }
  | { kind: 'appRole'; mount: string; roleId: string; secretId: string | undefined }
  | { kind: 'none' };

/** The connection settings merged with the environment, before any file is read. */
export interface VaultTarget extends TlsFields {
  name: string;
  product: VaultProduct;
  /** For messages: `Vault "prod"`. */
  title: string;
  addresses: string[];
  login: VaultLogin;
  /** The login of Vault's own tool, which a restore uses for a cluster that lacks the AppRole. */
  toolLogin: { address: string; token: string } | undefined;
  /** CA certificates from the environment (PEM). */
  caText: string | undefined;
  /** Seconds. */
  timeouts: VaultConnection['timeouts'];
}

/**
 * Fills in missing settings from the variables of Vault's tool.
 *
 * @throws `hashicorpVault.badConnection`
 */
export function resolveTarget(cluster: ConnectedCluster, env: Environment): VaultTarget {
  const entry = vaultConnectionSchema.parse(cluster.connection);
  const product = productOf(cluster.system);
  const title = clusterTitle(product.name, cluster.name);
  const settings = settingsFrom(env, product);
  const named = settings['ADDR'] ?? DEFAULT_ADDRESS;
  const problem = addressProblem(named);
  if (entry.address === undefined && problem !== undefined) {
    throw vaultErrors.badConnection({
      message: `${title} uses ${product.prefix}_ADDR, which is not valid.`,
      next: problem,
    });
  }
  const addresses = addressList(entry.address ?? named);
  const { own, tlsFiles: tlsSettings } = applicableEnvironment(
    settings,
    { variable: 'ADDR', fallback: DEFAULT_ADDRESS },
    addresses,
  );
  const tls = tlsWithEnvironment(entry, TLS_SETTINGS, tlsSettings);
  assertCompleteKeyPair(tls, title, vaultErrors.badConnection);
  const toolToken = problem === undefined && settings['TOKEN']?.trim();
  return {
    name: cluster.name,
    product,
    title,
    addresses,
    login: loginOf(
      entry,
      { ...(entry.token === undefined && { token: own['TOKEN'] }), ...cluster.secrets },
      title,
    ),
    toolLogin: toolToken ? { address: normalizeAddress(named), token: toolToken } : undefined,
    ...tls,
    caText: (tls.caFile ?? entry.caPath) === undefined ? tlsSettings['CACERT_BYTES'] : undefined,
    insecureSkipVerify:
      entry.insecureSkipVerify ?? parseGoBool(own[TLS_SETTINGS.insecureSkipVerify]),
    timeouts: entry.timeouts,
  };
}

function loginOf(
  entry: VaultConnection,
  { token, secretId }: Environment,
  title: string,
): VaultLogin {
  const { tokenFile, roleId, appRoleMount: mount } = entry;
  const next = 'Set either `token`, or `tokenFile`, or `roleId` with `secretId`.';
  if ([entry.token, tokenFile, roleId].filter(Boolean).length > 1) {
    throw vaultErrors.badConnection({ message: `${title} has more than one way to log in.`, next });
  }
  if (roleId !== undefined) return { kind: 'appRole', mount, roleId, secretId };
  if (entry.secretId !== undefined) {
    throw vaultErrors.badConnection({
      message: `${title} has a secret ID without a role ID.`,
      next,
    });
  }
  if (tokenFile !== undefined) return { kind: 'file', path: tokenFile };
  return token ? { kind: 'token', token } : { kind: 'none' };
}
