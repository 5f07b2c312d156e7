import type { BackupRef } from './createClusterDependencies';
import type { ClusterConfig } from '../core/config/parse';
import type { ErrorInfo } from '../core/errors';
import type { BackupFile, ClusterStatus } from '../core/model';
import type { SystemDefinition } from '../core/ports';

/** The last known health of a cluster. */
export type Health =
  | { state: 'unknown' }
  | { state: 'known'; status: ClusterStatus; at: Date }
  | { state: 'unreachable'; error: ErrorInfo; at: Date };

/** A cluster as the views show it. */
export interface ClusterEntry {
  /** Unique even if two files use the same cluster name. */
  key: string;
  config: ClusterConfig;
  definition: SystemDefinition;
  health: Health;
  /** Newest first. */
  backups: BackupFile[];
  /** The location that `backups` were listed from, if the backup folder is unreadable or empty. */
  copiesAt?: string;
  /** The backup folder was read, so an empty list really means that there are no backups. */
  listed?: boolean;
  /** Why the backup folder can't be read. */
  backupFolderError?: ErrorInfo;
  /** Backups whose manifest is unusable. They must not silently disappear. */
  backupFolderProblems: ErrorInfo[];
  warnings: string[];
}

/**
 * Returns the entry for a cluster's current configuration, or undefined if its cluster type is unknown.
 *
 * @param before the previous entries, whose health and backups are kept if they still apply
 */
export function createClusterEntry(
  config: ClusterConfig,
  systems: readonly SystemDefinition[],
  before: readonly ClusterEntry[],
): ClusterEntry | undefined {
  const definition = systems.find((s) => s.id === config.system);
  if (definition === undefined) return undefined;
  const key = `${config.file}#${config.name}`;
  const old = before.find((e) => e.key === key);
  const same = old !== undefined && isSameCluster(old, { key, config });
  return {
    key,
    config,
    definition,
    health: same ? old.health : { state: 'unknown' },
    ...(old?.config.backupFolder === config.backupFolder
      ? { backups: old.backups, listed: old.listed === true }
      : { backups: [] }),
    backupFolderProblems: [],
    warnings: definition.warnings(config.connection),
  };
}

/** Returns a reference to a backup of a cluster, wherever its files are. */
export function backupSourceOf(
  { config, copiesAt }: Pick<ClusterEntry, 'config' | 'copiesAt'>,
  id: string,
): BackupRef {
  const backupFolder = copiesAt ?? config.backupFolder;
  const locations = config.policy?.copies?.map(({ to }) => to) ?? [];
  return { kind: 'backup', backupFolder, id, cluster: config.name, locations };
}

/** Whether both entries are the same cluster with the same configuration. */
export function isSameCluster(
  a: Pick<ClusterEntry, 'key' | 'config'>,
  b: Pick<ClusterEntry, 'key' | 'config'>,
): boolean {
  return a.key === b.key && JSON.stringify(a.config) === JSON.stringify(b.config);
}
