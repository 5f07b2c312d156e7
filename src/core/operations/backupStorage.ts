import type { BackupFolder, HostedBackups, RunContext, ClusterDependencies } from '../ports';
import { coreErrors } from '../errors';
import type { HostedListing } from '../model';
import { isHostedMode } from '../backups/hostedPolicy';

/** Where the backups of a cluster are stored. Backups in a backup folder need no connection and no secret. */
export interface BackupStorage {
  /** Provides the cluster's lock, also for backups on the platform. */
  backupFolder: BackupFolder;
  cluster: string;
  /** Set if the backups are on the platform. */
  platform?: ClusterDependencies | undefined;
}

/** Where the backups of a mode are stored. */
export function backupStorageOf(
  deps: ClusterDependencies,
  mode: string | undefined,
): BackupStorage {
  const platform = isHostedMode(deps, mode) ? deps : undefined;
  return { backupFolder: deps.backupFolder, cluster: deps.name, platform };
}

/**
 * Returns an action on the backups of the cluster's platform.
 * @throws `core.unsupported` if the cluster type does not implement it
 */
export function hostedAction<K extends 'download' | 'restore' | 'remove'>(
  deps: ClusterDependencies,
  name: K,
): NonNullable<HostedBackups[K]> {
  const action = hostedBackupsOf(deps)[name];
  if (action === undefined) throw notSupportedError(deps);
  return action;
}

/** @throws `core.unsupported` if the cluster's platform stores no backups */
export function hostedBackupsOf(deps: ClusterDependencies): HostedBackups {
  const { hosted } = deps.definition.capabilities;
  if (hosted === undefined) throw notSupportedError(deps);
  return hosted;
}

/** @throws `core.unsupported` if the cluster's platform stores no backups */
export function listHosted(deps: ClusterDependencies, context: RunContext): Promise<HostedListing> {
  return hostedBackupsOf(deps).list(deps.adapter.connections, context);
}

function notSupportedError({ definition }: ClusterDependencies): Error {
  const message = `${definition.title} does not support this for its own backups.`;
  return coreErrors.unsupported({ message });
}
