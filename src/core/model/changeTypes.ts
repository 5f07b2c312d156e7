/*
 * The kinds of change that a plan can have. `PlannedChange` is their union, and `changeGuards.ts` tells them apart.
 *
 * `restore --json` prints these members. `kind` is the kind of the object, such as `service`, and not one of these types.
 */

import type { RawName } from '../util/fileName';

/**
 * What happens to one object.
 *
 * - `leave`: nothing has to be written, usually because the existing object is identical.
 * - `conflict`: the existing object differs, and is kept until the user decides.
 * - `cannot`: the object can't be restored, and `reason` says why.
 * - `delete`: an undo deletes what the earlier backup lacks, and a restore what was added to a stack that it replaces.
 */
export type ChangeAction = 'create' | 'update' | 'delete' | 'leave' | 'conflict' | 'cannot';

/**
 * The change to an object that needs no members of its own: an object of Consul, etcd, Nomad or Vault, or a variable of
 * Upsun. All other kinds extend it, so code that handles any plan can read these members.
 */
export interface ObjectChange {
  /** The object's path in the backup: `service/web_api`, `volume/node1/data`. The user's choices refer to it. */
  id: string;
  /** The kind of the object, in the words of its cluster type: `service`, `volume`, `Deployment`. */
  kind: string;
  /** The object's name in the backup. */
  name: string;
  action: ChangeAction;
  /** The restore carries out only the changes that are chosen. */
  chosen: boolean;
  /** A sentence that explains `action`: "The image nginx:1 is not on this engine". */
  reason?: string;
  /** The reason for scripts, which stays the same between releases: `imageMissing`, `payloadMissing`, `inUse`. */
  code?: string;
  /** The user may restore the object despite its problem, by adding `code` to `RestoreChoices.accept`. */
  acceptable?: boolean;
  /** Existing data is lost. */
  destructive?: boolean;
  /** The name that the object gets, if that is not `name`. */
  target?: string;
  /** How the object in the backup differs from the existing object. */
  differences?: string[];
  /** The version of the existing object when the plan was made. The restore uses it to notice a later change. */
  version?: string;
  /** The size of the content that is written, if the object has content. */
  bytes?: number;
  /** The name of the group that the object belongs to. */
  group?: string;
  /** The kind of `group`, such as `stack` or `namespace`. A selector of this kind chooses the whole group. */
  groupKind?: string;
  /** Set if the user has renamed a stack: what the object is called in the backup. The other members are about the clone. */
  cloneOf?: { id: string; name: string; group: string };
}

/** The members of a change that stops programs while it is written. The restore starts them again afterwards. */
export interface Stops {
  /** The names of the services or workloads. */
  stops?: string[];
  /** The names of the containers that belong to no service. A container on another node is named `NODE/NAME`. */
  stopsContainers?: string[];
}

/** The members of a change that the user may give another name. */
interface Renamable {
  /** The user may set a name in `RestoreChoices.rename`, even if there is no conflict. */
  renamable?: boolean;
}

/** The members of a change whose previous state can be restored alone from the safety backup. */
interface SavedAlone {
  /** The path of the previous state in the safety backup. */
  savedAs?: string;
}

/**
 * How the user gets the previous state back: with an `undo`, or with a `restore` of the safety backup. `nothing`: the
 * previous state is not worth getting back.
 */
export type RevertedBy = 'undo' | 'restore' | 'nothing';

/** The members that Docker's objects, volumes and folders have in common. */
interface EngineChange extends ObjectChange, Stops, Renamable {
  /** The word for `group` in texts, if that is not `groupKind`: Compose calls a stack a `project`. */
  groupNoun?: string;
  /** The node that gets the object, if it replaces the node in `id`. Both nodes may have the same name. */
  targetNode?: string;
  /** The object's node was only renamed since the backup. So it is no replacement, and still has its data. */
  isSameNode?: boolean;
}

/** The change to an object of Docker that is no volume or folder. */
export interface EngineObjectChange extends EngineChange {
  kind: 'swarm' | 'node' | 'network' | 'secret' | 'config' | 'service' | 'container';
  /**
   * Set for a secret or a mounted file whose value must come from the user or from an encrypted backup. `given`: the
   * restore has the value. `stored`: the value comes from the backup.
   */
  asks?: { title: string; given: boolean; stored?: boolean };
}

/** The change to a volume or mounted folder of Docker, which is written as a whole. */
export interface EnginePlaceChange extends EngineChange {
  kind: 'volume' | 'folder';
  /**
   * Set if the existing data does not belong to the node in `id`.
   *
   * - `share`: the data is on a share, so it belongs to no node.
   * - `replacement`: the backup was restored to the node's replacement before, and the data was used there since.
   * - `unknown`: the data may be on a share, or may be the replacement's own.
   */
  owner?: 'share' | 'replacement' | 'unknown';
  /** Set for a volume on a share that was backed up through another node: the ID of the change that has its files. */
  shareId?: string;
}

/**
 * The change to one file or subfolder in a volume or mounted folder of Docker. Its `kind` is that of the volume or
 * folder, and the `id` of a subfolder ends with a slash.
 */
export interface EngineFileChange extends ObjectChange, Stops, SavedAlone {
  /** Set for a hard link to a file that is not restored: the ID of that file, whose saved content the link gets. */
  contentOf?: string;
  /** Set instead of `contentOf` if that file exists unchanged: the ID of the existing file, which is linked again. */
  linkTo?: string;
  /** Set for a new file if the safety backup records that it was missing. Restoring that backup deletes the file. */
  revertedBy?: 'restore';
}

/**
 * The change that loads a dump on Docker: a whole dump, or one database of a dump while its server is stopped. Only a
 * single database has `renamable` and `savedAs`.
 */
export interface EngineDumpChange extends ObjectChange, Stops, Renamable, SavedAlone {}

/** The members of a change whose `id` is a path that is not made of `kind` and `name`. Selectors name that path. */
interface PathChange extends ObjectChange {
  /** The path that is written. It differs from `id` if the object or its group gets another name. */
  path: string;
  /** Another selector that chooses this object, as `KIND/NAME`, such as its Helm release. */
  partOf?: string;
}

/** The change to an object of the Kubernetes API. */
export interface ResourceChange extends PathChange, Renamable {
  /** Set for a Namespace. Its new name moves all objects in it, so it may be renamed even if it is unchanged. */
  renamesGroup?: boolean;
  /** The fields of the saved object that the user's patches change. */
  patched?: string[];
  /** Set if the object is written. */
  revertedBy?: RevertedBy;
}

/**
 * The change that writes data on Kubernetes: all files of a claim, one path in a claim, a whole dump, or one database
 * of a dump while its server is stopped. Only a single database has `renamable` and `savedAs`.
 */
export interface ClaimDataChange
  extends Omit<PathChange, 'partOf'>, Pick<Stops, 'stops'>, Renamable, SavedAlone {
  /** The namespace in the backup. */
  group: string;
  groupKind: string;
  revertedBy: 'restore';
}

/** The change to a database, a mount, or one path in a mount of Upsun. */
export interface EnvironmentDataChange extends ObjectChange {
  /**
   * Set for a path with hard links to files outside of it, which are not restored. Each pair has such a file, and the
   * link that gets its content. Both are named as in the export's tar.
   */
  linkedContents?: [firstName: RawName, link: RawName][];
}

/** How the rows of a table or a database in a backup differ from the rows in the cluster. */
export interface RowChanges {
  /** The number of rows in the backup. */
  saved: number;
  /** The number of rows in the cluster. */
  now: number;
  /**
   * The rows that only the backup has. Rows are matched by their key, or by all values if they have no key. Absent,
   * like `changed` and `newer`, if the rows were only counted.
   */
  missing?: number;
  /** The rows that both have, but with other values. */
  changed?: number;
  /** The rows that only the cluster has. */
  newer?: number;
}

/**
 * The change that loads a table or a database into a running server, on any cluster type. If the server was not asked,
 * because it does not run or the table is not chosen, the plan has an `ObjectChange` instead.
 */
export interface LiveLoadChange extends ObjectChange {
  rows: RowChanges;
  /** The name of the table or database alone. It may contain a slash, so it can't be cut from `id`. */
  shortName: string;
  /** False for a table that only gets back the rows that were deleted together with the rows of another table. */
  renamable: boolean;
  /** The path on the server that gets the table or database, if that is not `id`. */
  targetId?: string;
  /** Set only in a rehearsal on Kubernetes: `id` with the rehearsal's namespace. */
  path?: string;
}

/** One version of an object, with secrets masked. */
export interface UndoVersion {
  /** Bytes. */
  size: number;
  /** Absent for binary content, and for the conflicts after the first 1,000. */
  text?: string;
  /** `text` is only the beginning of the value. */
  truncated?: boolean;
  /** Secrets in `text` were masked. */
  masked?: boolean;
  facts: Readonly<Record<string, string | number>>;
}

/** The change that an undo makes to one object, on any cluster type. */
export interface UndoChange extends PathChange {
  /** What happened to the object between `UndoPlan.from` and `UndoPlan.to`. The undo reverses that. */
  change: 'added' | 'removed' | 'changed';
  /**
   * The three versions of an object that was changed again after `UndoPlan.to`. They stay here if the user chooses to
   * overwrite the object. A version is absent if the object did not exist then.
   */
  conflict?: { from?: UndoVersion; to?: UndoVersion; now?: UndoVersion };
  /** The paths of other objects that are written for this change. */
  affects?: string[];
  /** What is deleted with the object, besides other changes of the plan. */
  deletes?: string[];
  /** The paths of the running workloads that are kept, but no longer run afterwards. */
  stops?: string[];
  /** The paths of the workloads whose running programs are replaced by new ones. */
  restarts?: string[];
}
