import type { BackupFolder, HostedBackups, RunContext, ClusterDependencies } from '../ports';
import { coreErrors, fromErrorInfo, toErrorInfo } from '../errors';
import type { HostedBackup, HostedListing } from '../model/model';
import { isHostedMode } from '../backups/hostedPolicy';
import { withRecord } from '../backups/platformBackups';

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
export async function listHosted(
  deps: ClusterDependencies,
  context: RunContext,
): Promise<HostedListing> {
  const listing = await hostedBackupsOf(deps).list(deps.adapter.connections, context);
  const record = await readRecord(deps, context);
  return { ...listing, backups: listing.backups.map((backup) => withRecord(backup, record)) };
}

/** Never fails, because a restore from the platform must work without the backup folder. */
export async function readRecord({ backupFolder, name }: ClusterDependencies, { log }: RunContext) {
  try {
    return await backupFolder.records.platformBackups.read(name);
  } catch (error) {
    log.warn(`${toErrorInfo(error).message} Pins and safety backups may not be marked.`);
    return [];
  }
}

/**
 * Lists the backups on the platform that protect the cluster.
 * @throws if they could not be listed
 */
export async function listMainGroup(
  deps: ClusterDependencies,
  context: RunContext,
): Promise<HostedBackup[]> {
  const listing = await listHosted(deps, context);
  if (listing.mainGroup?.error) throw fromErrorInfo(listing.mainGroup.error);
  return listing.backups.filter((backup) => isOfMainGroup(backup, listing));
}

function isOfMainGroup({ group }: HostedBackup, { mainGroup }: HostedListing): boolean {
  return mainGroup === undefined || group === mainGroup.id;
}

function notSupportedError({ definition }: ClusterDependencies): Error {
  const message = `${definition.title} does not support this for its own backups.`;
  return coreErrors.unsupported({ message });
}
