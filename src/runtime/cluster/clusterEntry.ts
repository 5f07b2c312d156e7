import type { JudgedCluster } from '../../core/verdict/verdict';
import type { UnopenedBackup } from '../../core/backups/observations';
import { locationsOf } from '../../core/copies/copyAddress';
import type { StoredBackup } from '../../core/backups/backup';
import type { BackupList } from '../../core/backups/backupList';
import type { BackupRef } from '../storage/sourceRef';
import type { ClusterConfig } from '../../core/config/parse';
import type { ErrorInfo } from '../../core/errors';
import type { ClusterStatus } from '../../core/model/model';
import type { SystemDefinition } from '../../core/ports';
import type { UnfinishedRestore } from '../../core/model/restoreRecord';

/** The last known health of a cluster. */
export type Health =
  | { state: 'unknown' }
  | { state: 'known'; status: ClusterStatus; at: Date }
  | { state: 'unreachable'; error: ErrorInfo; at: Date };

/** Says to which machine a cluster, a path or an ID belongs. The editor sets it, and never takes it from a reply. */
export interface OnMachine {
  /** The name of a server, or undefined for this machine. */
  readonly server: string | undefined;
}

export const THIS_MACHINE: OnMachine = { server: undefined };

/** The present state of a machine is not known. */
export interface Silence {
  /** When it last responded, in milliseconds since 1970. Undefined if it never has. */
  since: number | undefined;
  /** Absent while it is being connected to. */
  error?: ErrorInfo;
  /** The link has only just failed, and most often comes back by itself. */
  isBrief?: boolean;
}

/** A cluster as the views show it, with the list of its backups in the backup folder and at its locations. */
export interface ClusterEntry extends BackupList<StoredBackup>, OnMachine {
  /** Unique even if two files or machines use the same cluster name. */
  key: string;
  config: ClusterConfig;
  definition: SystemDefinition;
  /** What the verdict needs of the configuration. */
  judged: JudgedCluster;
  /** Backups on the platform count for the verdict. */
  dependsOnPlatform: boolean;
  health: Health;
  /** The result of the last test of its passphrase or key. */
  unopened?: UnopenedBackup | undefined;
  /** By location: the IDs of the backups whose recorded copy it lacked when it was last listed. */
  goneCopies?: ReadonlyMap<string, readonly string[]> | undefined;
  /** The locations that are on the disk of the backup folder. */
  sameDisk?: readonly string[] | undefined;
  /** The backup folder was read, or has failed. Before that, an empty list says nothing. */
  listed: boolean;
  /** The newest restorable backup may be at a location that has not responded yet. */
  awaitsCopies: boolean;
  warnings: string[];
  /** If set, all else is what was last known. */
  silence?: Silence | undefined;
  /** A mistake in the configuration file that affects this cluster. */
  mistake?: string | undefined;
  /** How far its machine's clock, which dates the backups, is ahead of this one. */
  clockOffsetMs?: number;
}

/** A backup and its cluster. */
export interface ListedBackup {
  entry: ClusterEntry;
  backup: StoredBackup;
}

/** The configured cluster types, and other code that the editor loads late. */
interface ClusterTypes {
  systems: readonly SystemDefinition[];
  judgedCluster: (config: ClusterConfig, definition: SystemDefinition) => JudgedCluster;
  dependsOnPlatform: (config: ClusterConfig, definition: SystemDefinition) => boolean;
}

/**
 * Returns the entry for a cluster's current configuration, or undefined if its cluster type is unknown.
 *
 * @param before the previous entries, whose health and backups are kept if they still apply
 */
export function createClusterEntry(
  config: ClusterConfig,
  { systems, judgedCluster, dependsOnPlatform }: ClusterTypes,
  before: readonly ClusterEntry[],
  { server }: OnMachine = THIS_MACHINE,
): ClusterEntry | undefined {
  const definition = systems.find((s) => s.id === config.system);
  if (definition === undefined) return undefined;
  const key = `${server === undefined ? '' : `server ${server} `}${config.file}#${config.name}`;
  const old = before.find((e) => e.key === key);
  const same = old !== undefined && isSameCluster(old, { key, config });
  return {
    key,
    server,
    silence: old?.silence,
    config,
    definition,
    judged: judgedCluster(config, definition),
    dependsOnPlatform: dependsOnPlatform(config, definition),
    health: same ? old.health : { state: 'unknown' },
    unopened: same ? old.unopened : undefined,
    goneCopies: same ? old.goneCopies : undefined,
    sameDisk: same ? old.sameDisk : undefined,
    ...listingOf(old?.config.backupFolder === config.backupFolder ? old : undefined),
    warnings: definition.warnings(config.connection),
  };
}

/** Returns a reference to a backup of a cluster, wherever its files are. */
export function backupSourceOf({ config }: Pick<ClusterEntry, 'config'>, id: string): BackupRef {
  const { backupFolder } = config;
  const locations = locationsOf(config);
  return { kind: 'backup', backupFolder, id, cluster: config.name, locations };
}

function listingOf(entry: Partial<ClusterEntry> = {}) {
  const { backups = [], vanished = [], unknown = [], listed = false, awaitsCopies = false } = entry;
  const { undelivered, observed } = entry;
  return { backups, vanished, undelivered, observed, unknown, listed, awaitsCopies };
}

/** Returns the unfinished restores that the last health check found. */
export function unfinishedRestoresOf({
  health,
}: Pick<ClusterEntry, 'health'>): UnfinishedRestore[] {
  return health.state === 'known' ? (health.status.unfinished ?? []) : [];
}

/** Returns why a cluster's backup folder can't be read, if it can't. */
export function backupFolderErrorOf({
  unknown,
}: Pick<BackupList, 'unknown'>): ErrorInfo | undefined {
  return unknown.find(({ what }) => what === 'backupFolder')?.error;
}

/** Returns the backups that have a file in the backup folder. Policies apply only to them. */
export function backupsInFolder({ backups }: Pick<ClusterEntry, 'backups'>): StoredBackup[] {
  return backups.filter(isInFolder);
}

export function isInFolder({ copyOnly }: StoredBackup): boolean {
  return copyOnly === undefined;
}

/** Whether both entries are the same cluster with the same configuration. */
export function isSameCluster(
  a: Pick<ClusterEntry, 'key' | 'config'>,
  b: Pick<ClusterEntry, 'key' | 'config'>,
): boolean {
  return a.key === b.key && JSON.stringify(a.config) === JSON.stringify(b.config);
}

/** `shop`, or `shop on web1`. */
export function entryTitle({ config, server }: Pick<ClusterEntry, 'config' | 'server'>): string {
  return withServer(config.name, { server });
}

export function withServer(text: string, { server }: OnMachine): string {
  return server === undefined ? text : `${text} on ${server}`;
}
