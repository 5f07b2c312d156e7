import type { ErrorInfo } from '../errors';
import { truncatedListText } from '../../text/figures';
import type { Manifest } from './manifest';
import type { UnfinishedRestore } from './restoreRecord';

const MAX_LABEL_LENGTH = 200;

/** Cluster names become folder names in a backup folder, so they must be valid on every file system. */
export const CLUSTER_NAME_PATTERN = /^[A-Za-z0-9][A-Za-z0-9_-]{0,62}$/;

export type { ChangeResult } from './changeResult';
export type { Manifest, Rehearsal, Verification } from './manifest';

/** One file in which a backup is stored. */
export interface BackupFile {
  manifest: Manifest;
  /** The absolute path of the backup's file. */
  path: string;
  /** `missing` if the manifest exists without its file. */
  state: 'present' | 'missing';
  /** The address of the location, if the file was listed as a copy. */
  location?: string;
  /** Since when a bucket has the copy only as hidden versions. `at` is in ISO 8601. */
  hidden?: { how: 'deleted' | 'overwritten'; at: string };
  /** Files of its repositories are hidden, so restic can't read them at the location itself. */
  hasHiddenData?: true;
  /** Its repository has lost files, and only a verification can tell whether this backup needs them. */
  mayLackData?: true;
  /** The IDs of the versions in a bucket that may contain the copy, unless only the current one may. */
  versions?: string[];
}

/** Returns a sentence that lists what an incomplete backup lacks. Long lists are shortened. */
export function missingObjectsText(incomplete: readonly string[]): string {
  return `Missing: ${truncatedListText(incomplete)}.`;
}

/**
 * Returns a sentence that lists what a consistent backup read while it may have been written to. Long lists are
 * shortened.
 */
export function readLiveText(ids: readonly string[]): string {
  return `Read while containers were running, so files may not match each other: ${truncatedListText(ids)}.`;
}

/** One server of a cluster, as the cluster itself reports it. */
export interface ServerStatus {
  name: string;
  address?: string;
  leader: boolean;
  voter: boolean;
  healthy: boolean;
}

/** The current status, as the cluster reports it. */
export interface ClusterStatus {
  /** The platform's name for the cluster, if it differs from ours: a project's title. */
  title?: string;
  version?: string;
  /** Where the cluster runs, in its type's own term: `{ kind: 'region', name: 'eu-2' }`. */
  site?: { kind: string; name: string };
  /** Address of the leader; absent when there is none. */
  leader?: string;
  /** `healthy`, `degraded` (works, but lost redundancy), `noLeader`; unreachable is an error instead. */
  health: 'healthy' | 'degraded' | 'noLeader';
  /** One sentence when the health is not `healthy`. */
  reason?: string;
  servers: ServerStatus[];
  /** The number of voters that are needed, alive and configured. */
  quorum?: { needed: number; alive: number; total: number };
  /** The size of its database, and the size at which it refuses writes. */
  storage?: { bytes: number; quota?: number };
  /** Shown in the tree, e.g. that TLS is not verified. */
  warnings: string[];
  /** Absent if none was found. */
  unfinished?: UnfinishedRestore[];
  /**
   * What a backup would now store as its `source`. If only `keys` differs from a backup's, that backup needs keys which
   * the cluster has replaced. `hasSameIdentity` compares the IDs in it.
   */
  origin?: Record<string, string>;
  /** The IDs of the volumes and namespaces that exist now. */
  existing?: string[];
  /** The nodes whose data can't be looked at. */
  unreachedNodes?: string[];
  /** The workloads that a backup or a restore has stopped, and not started again. Absent if there is none. */
  stopped?: string[];
}

/** The cluster's current object counts, by the record types of its format. */
export interface Inventory {
  index?: number;
  /** E.g. `KVS`, `Service`, `Node`; absent kinds could not be counted. */
  counts: Record<string, number>;
}

/**
 * Selects objects of a cluster by kind (`stack`, `service`, `volume` …) and name. A volume's name may be `node/name`.
 */
export interface ItemSelector {
  kind: string;
  name: string;
}

/** The parts and objects of a cluster to back up. */
export interface BackupScope {
  /** IDs of parts. Default: the parts with `byDefault`. */
  parts?: string[] | undefined;
  /** Parts to leave out even if the configuration adds them. Not stored in the manifest. */
  declined?: string[] | undefined;
  /** Only these objects and their dependencies. Default: all. */
  only?: ItemSelector[] | undefined;
  /** Files that count as secrets even if the cluster does not show it, as `NODE/PATH`. This selects nothing. */
  secretFiles?: string[] | undefined;
  /** For a safety backup: the only paths that it has of the places in `only`. The manifest stores them as `only`. */
  files?: string[] | undefined;
  /**
   * For a safety backup: the paths of its only objects, which `only` sums up. It records those that don't exist, so
   * restoring it deletes them. Not stored in the manifest.
   */
  objects?: string[] | undefined;
  /** For a safety backup: the paths that the restore writes, which `only` sums up. Not stored in the manifest. */
  writes?: { created: string[]; overwritten: string[] } | undefined;
}

/** The choices for a backup. They keep this form from the question to the adapter and the manifest. */
export interface BackupChoices {
  /** Default: the first mode of the cluster type. */
  mode?: string | undefined;
  label?: string | undefined;
  /** Default: all default parts. */
  scope?: BackupScope | undefined;
  /** The server or environment, where that can be chosen (`Capabilities.takenOn`). Default: the adapter picks. */
  on?: string | undefined;
  /** For a safety backup on a platform: the ID of the backup to restore, which must not make room for it. */
  restoring?: string | undefined;
  /** Answers to the questions of the backup's plan (`PlanLine.questions`). */
  answers?: Readonly<Record<string, string>> | undefined;
}

/** What to do with an object that already exists and differs. `add` gives a table the rows that it lacks. */
export type ConflictPolicy = 'skip' | 'replace' | 'rename' | 'add';

/** The user's choices for a restore of single objects. */
export interface RestoreChoices {
  /** Only these objects or groups (`PlannedChange.groupKind`). Default: all. */
  only?: ItemSelector[] | undefined;
  /** `only` names objects, so the key of a folder does not select the keys in it. */
  isExact?: boolean | undefined;
  /** For going back: the paths of the services and containers that the restore has added to a stack. They are deleted. */
  added?: string[] | undefined;
  /** IDs of changes to skip. */
  except?: string[] | undefined;
  /** Default: the first of the plan's `conflictPolicies`, or `skip`. */
  conflict?: ConflictPolicy | undefined;
  /** Overrides `conflict` for single changes, by ID. */
  conflicts?: Readonly<Record<string, ConflictPolicy>> | undefined;
  /** New names, by id of the change. */
  rename?: Readonly<Record<string, string>> | undefined;
  /** Codes of blockers that the user accepts, e.g. `imageMissing`. */
  accept?: string[] | undefined;
  /** Further answers a system asks for, e.g. `initSwarm: "10.0.0.1"`. */
  answers?: Readonly<Record<string, string>> | undefined;
  /**
   * The absolute path of a file whose patches change the objects. The plan adds their fingerprint, and other patches
   * are then refused. The record of an unfinished restore has only the fingerprint.
   */
  patch?: { file?: string | undefined; fingerprint?: string | undefined } | undefined;
}

/** `unknown`: the platform reported a state that we don't know. It is shown unchanged. */
export type HostedState = 'inProgress' | 'ready' | 'failed' | 'restoring' | 'deleting' | 'unknown';

/** A component of a hosted backup that has its own state. */
export interface HostedPart {
  name: string;
  state: HostedState;
  /** The platform's name for the state. */
  stateText: string;
  /** The platform's error message. */
  error?: string;
}

/** A restore of a hosted backup, if the platform reports it with the backup. */
export interface HostedRestore {
  state: HostedState;
  stateText: string;
  /** ISO 8601. */
  at?: string;
  parts: HostedPart[];
  error?: string;
}

/** Identifies a hosted backup. With the group, no search is needed. */
export interface HostedRef {
  id: string;
  /** As in `HostedBackup`. */
  group?: string | undefined;
}

/** A backup that is stored on the platform. */
export interface HostedBackup {
  /** Unique in its cluster. */
  id: string;
  /** The platform's name for the backup: its label or its file. */
  name: string;
  /** The part of the cluster that was backed up, if it has several: an environment. A heading in the tree. */
  group?: string;
  state: HostedState;
  /** The platform's name for the state. */
  stateText: string;
  /** The components, if each has its own state. */
  parts?: HostedPart[];
  /** The restores that the platform reports, newest first. */
  restores?: HostedRestore[];
  /** Made by the platform's own schedule, not by a person. */
  automated?: boolean;
  /** Why Cluster Backup made it. Absent if somebody else did. */
  origin?: 'manual' | 'schedule' | 'safety';
  pinned?: true;
  /** When we last restored it, in milliseconds since 1970. */
  restoredAt?: number;
  /** It has the state from before a restore that is not finished. */
  isNeeded?: true;
  /** The platform's limit deletes it once so many more manual backups are made. */
  pushedOutAfter?: number;
  /** A limit applies to it, but the platform does not report the number. */
  isLimitUnknown?: true;
  /** When one of our schedules started it, in milliseconds since 1970. */
  scheduledAt?: number;
  /** The platform did not say which backup it has just made, so this may be somebody else's. */
  isGuessed?: true;
  /** The places that were half restored when it was made. */
  halfRestored?: string[];
  /** The ID of the backup mode. */
  mode?: string;
  /** When the platform deletes the backup, in ISO 8601. Absent if unknown or never. */
  expires?: string;
  /** True if the backup can be restored now, or else the reason. Absent if the system does not support restores. */
  restore?: true | string;
  /** ISO 8601. */
  created?: string;
  /** ISO 8601; absent while it is not finished. */
  finished?: string;
  bytes?: number;
  encrypted?: boolean;
  /** The storage location: "manager1:/var/backups". */
  where?: string;
  /** The platform's error message. */
  error?: string;
  /** True if the backup can be downloaded to the backup folder now, or else the reason. */
  fetch?: true | string;
  /** All other details that the platform reports. */
  facts: [name: string, value: string][];
}

/** A backup that was just made: in the backup folder, or on the platform. */
export type MadeBackup =
  { backup: BackupFile; hosted?: undefined } | { hosted: HostedBackup; backup?: undefined };

/** The backups on a platform. */
export interface HostedListing {
  /** Newest first. */
  backups: HostedBackup[];
  /** Why backups may be missing from the list, e.g. an environment that could not be queried. */
  warnings: string[];
  /** Any backup may be pinned, so none is pruned. A warning says why. */
  hasUnknownPins?: true;
  /** The groups whose backups were listed, also those without any. */
  groups?: { id: string; description: string }[];
  /** Of several groups, the one whose backups protect the cluster, and why they could not be listed. */
  mainGroup?: {
    id: string;
    error?: ErrorInfo;
    /** The shortest interval of the platform's own schedules: `1d`. */
    schedule?: string;
  };
}

/** One object of a cluster, for the tree. */
export interface ContentsItem {
  /** As in plans and backups: `service/web_api`. */
  id: string;
  kind: string;
  name: string;
  /** A few words next to the name: "3 of 3 running", "1.2 GB on node1". */
  description?: string;
  /** `idle`: intentionally not running. */
  state: 'good' | 'warning' | 'bad' | 'idle' | 'unknown';
  /** The object exists but is unreachable, so it has no actions. */
  outOfReach?: boolean;
  /** For the tooltip. */
  facts: [name: string, value: string][];
  children?: ContentsItem[];
  /** Its children are loaded on demand, with `ClusterContents.listBelow`. */
  hasMore?: boolean;
  /** Its path in backups, by which it is opened, compared and followed through its history. */
  path?: string;
  /** These override what `ClusterContents` has for its kind. */
  kindTitle?: string;
  icon?: string;
}

/** Objects under one heading: nodes, stacks and services, volumes. */
export interface ContentsGroup {
  id: string;
  title: string;
  items: ContentsItem[];
  /** Why the list may be incomplete, e.g. no configured engine reaches a node's volumes. */
  warning?: string;
}

/** Parses a path in a backup, `kind/name`. A path that ends with `/` is a folder. */
export function parseSelector(text: string): ItemSelector | undefined {
  const match = /^([a-z]+)\/(.+)$/.exec(text);
  return match?.[1] === undefined || match[2] === undefined
    ? undefined
    : { kind: match[1], name: match[2] };
}

/**
 * Returns why a label is invalid. It is used both while the user types and before a backup starts.
 *
 * @param system the cluster type, which may have a stricter rule
 */
export function labelProblem(
  label: string,
  system?: { labelProblem?(label: string): string | undefined },
): string | undefined {
  if (label === '') return undefined;
  if (label.length > MAX_LABEL_LENGTH) return `A label has up to ${MAX_LABEL_LENGTH} characters.`;
  if (/\p{Cc}/u.test(label) || label.trim() === '') return 'A label is one line of text.';
  return system?.labelProblem?.(label);
}

/** Returns why a name can't be used for a new cluster, or undefined if it can. */
export function clusterNameProblem(name: string, taken: readonly string[]): string | undefined {
  if (!CLUSTER_NAME_PATTERN.test(name)) {
    return 'Use up to 63 letters, digits, "_" and "-". Start with a letter or digit.';
  }
  return taken.includes(name) ? `A cluster named "${name}" already exists.` : undefined;
}

/** Returns up to 25 characters of a label that are safe in any file name. It is empty if the label has none. */
export function labelForFileName(label = ''): string {
  return label
    .normalize('NFKD')
    .replace(/\p{M}/gu, '')
    .split(/(?:[^\w.-]|\.{2,})+/)
    .filter((word) => word !== '')
    .join('-')
    .slice(0, 25);
}

/** How many objects of one kind were added, removed and changed. */
export type Differences = Record<'added' | 'removed' | 'changed', number>;

/** Differences by kind. Kinds without differences are absent. */
export type DifferenceCounts = Readonly<Record<string, Differences>>;
