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
import { isHostedMode } from '../policy/hostedPolicy';

/** Everything that an operation on one cluster needs. The caller assembles it. */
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

/** Where the backups of a cluster are stored. Backups in a vault need no connection and no secret. */
export interface BackupStorage {
  /** Provides the cluster's lock, also for backups on the platform. */
  vault: Vault;
  cluster: string;
  /** Set if the backups are on the platform. */
  platform?: ClusterParts | undefined;
}

/** Where the backups of a mode are stored. */
export function backupStorageOf(parts: ClusterParts, mode: string | undefined): BackupStorage {
  const platform = isHostedMode(parts, mode) ? parts : undefined;
  return { vault: parts.vault, cluster: parts.name, platform };
}

/**
 * Returns the backups on the cluster's platform.
 * @throws `core.unsupported` if it has none, or lacks the needed method
 */
export function hostedBackupsOf<K extends keyof HostedBackups = 'list'>(
  { adapter, definition }: ClusterParts,
  needed?: K,
) {
  const hosted = adapter.hosted?.();
  if (hosted?.[needed ?? 'list'] !== undefined)
    return hosted as HostedBackups & Required<Pick<HostedBackups, K>>;
  const message = `${definition.title} does not support this for its own backups.`;
  throw coreErrors.unsupported({ message });
}
