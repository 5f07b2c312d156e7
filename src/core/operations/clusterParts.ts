import type {
  Adapter,
  DecryptionSecrets,
  EncryptionRequest,
  Encryptor,
  SnapshotFormat,
  SystemDefinition,
  Vault,
  HostedBackups,
  RunContext,
} from '../ports';
import { coreErrors } from '../errors';
import type { HostedListing } from '../model';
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
 * Returns an action on the backups of the cluster's platform.
 * @throws `core.unsupported` if the cluster type does not implement it
 */
export function hostedAction<K extends 'download' | 'restore' | 'remove'>(
  parts: ClusterParts,
  name: K,
): NonNullable<HostedBackups[K]> {
  const action = hostedBackupsOf(parts)[name];
  if (action === undefined) throw notSupportedError(parts);
  return action;
}

/** @throws `core.unsupported` if the cluster's platform stores no backups */
export function hostedBackupsOf(parts: ClusterParts): HostedBackups {
  const { hosted } = parts.definition.capabilities;
  if (hosted === undefined) throw notSupportedError(parts);
  return hosted;
}

/** @throws `core.unsupported` if the cluster's platform stores no backups */
export function listHosted(parts: ClusterParts, context: RunContext): Promise<HostedListing> {
  return hostedBackupsOf(parts).list(parts.adapter.connections, context);
}

function notSupportedError({ definition }: ClusterParts): Error {
  const message = `${definition.title} does not support this for its own backups.`;
  return coreErrors.unsupported({ message });
}
