import type {
  Adapter,
  DecryptionSecrets,
  EncryptionRequest,
  Encryptor,
  SnapshotFormat,
  SystemDefinition,
  Vault,
  HostedBackups,
} from '../ports';
import { coreErrors } from '../errors';
import { isHostedMode } from '../policy/hosted';

/** What an operation on one cluster works with; the callers put it together. */
export interface ClusterParts {
  name: string;
  definition: SystemDefinition;
  adapter: Adapter;
  vault: Vault;
  format: SnapshotFormat;
  encryptor: Encryptor;
  encryption: EncryptionRequest;
  decryption: DecryptionSecrets;
}

/** Where backups of a cluster are stored. Those in a vault need no connection and no secret. */
export interface Side {
  /** Has the cluster's lock in both cases. */
  vault: Vault;
  cluster: string;
  /** Set if the backups are on the platform. */
  platform?: ClusterParts | undefined;
}

/** Where the backups of a mode are stored. */
export function sideOf(parts: ClusterParts, mode: string | undefined): Side {
  const platform = isHostedMode(parts, mode) ? parts : undefined;
  return { vault: parts.vault, cluster: parts.name, platform };
}

/** The backups on the cluster's platform. @throws `core.unsupported` if it has none, or lacks what is needed */
export function hostedOf<K extends keyof HostedBackups = 'list'>(
  { adapter, definition }: ClusterParts,
  needed?: K,
) {
  const hosted = adapter.hosted?.();
  if (hosted?.[needed ?? 'list'] !== undefined)
    return hosted as HostedBackups & Required<Pick<HostedBackups, K>>;
  const message = `${definition.title} does not support this for its own backups.`;
  throw coreErrors.unsupported({ message });
}
