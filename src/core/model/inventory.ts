import * as z from 'zod';

const count = z.number().int().nonnegative();
const ids = z.array(z.string());

const serviceUseSchema = z.object({
  name: z.string(),
  /** The volume's own node if a task runs there, else a node on which a task uses a volume of the same name. */
  runsOn: z.string(),
  /** The command that moves the service to the volume's node. */
  moveBack: z.string().optional(),
  /** For one of several replicas: sentences that say how to move it. */
  moveSteps: z.string().optional(),
  /** The swarm's history shows that the task has come from the volume's node. */
  hasRunHere: z.boolean().optional(),
});

const amountSchema = z.object({
  /** Files and links. For a project, a namespace or `objects/KIND`, its objects. */
  files: count,
  bytes: count,
  /** For a folder: where its file system is mounted, if that is known. */
  mount: z.string().optional(),
  /** The mount points inside it, if they are known. */
  inner: ids.optional(),
  /** Changes if the place is deleted and created again. */
  instance: z.string().optional(),
  /** The node that was read, if each has other files for this place. */
  node: z.string().optional(),
  /** Set for a share: its IDs on the nodes that have not read it. */
  sharedAs: ids.optional(),
  /** For a volume or folder of one node of a swarm: the services that mount it. */
  services: z.array(serviceUseSchema).optional(),
  /** For a stack: the IDs of its data and secrets. Each includes the IDs below it. */
  needs: ids.optional(),
  /** It is deleted as a matter of course, like an old image. So it is not missed when it is gone. */
  isTransient: z.boolean().optional(),
  /** A server's files were left out, and its dump's tables are counted instead. */
  isDumped: z.boolean().optional(),
  /** A server's files were left out, and the copy that it has made of them counts as one file. */
  isCopied: z.boolean().optional(),
  /** It has a server's files, whose size swings with the server's log. Its databases are entries of their own. */
  hasDatabase: z.boolean().optional(),
  /** For a database: its tables. `bytes` is their size on disk. */
  tables: count.optional(),
  /** For a database: about how many rows it has. */
  rows: count.optional(),
  /** For a database: the ID of the place that has its files. */
  place: z.string().optional(),
  /** It is drained as a matter of course, like Redis. */
  isVolatile: z.boolean().optional(),
});

/** A field of the configuration that limits what is backed up. */
const selectionRuleSchema = z.object({
  field: z.string(),
  patterns: ids,
  /** Only what the patterns match is backed up. Otherwise, that is left out. */
  isInclude: z.boolean().optional(),
  /** It leaves nothing out. It is listed, because a pattern that matches nothing is reported. */
  isNeutral: z.boolean().optional(),
});

const lackSchema = z.object({
  id: z.string(),
  /** A `LackCause`. Later versions may have others. */
  cause: z.string(),
  /** Paths, or the name of a node. */
  detail: z.string().optional(),
  /** Sentences that say why, and what to do. */
  problem: z.string().optional(),
  /** Allowing the short pause would end it. */
  needsPause: z.boolean().optional(),
  /** For `noSecretValue`: the fields of the configuration that would end it. */
  needsFields: ids.optional(),
  /** For `dumpOnly`: the last rehearsal of such a dump. It is passed on, because the rehearsed backup may be pruned. */
  rehearsed: z.object({ at: z.iso.datetime({ offset: true }), isGood: z.boolean() }).optional(),
});

const databaseSchema = z.object({
  /** The place that has its files. */
  id: z.string(),
  title: z.string(),
  /** Its folder or file in the place, unless that is the top. */
  path: z.string().optional(),
  /** A `DatabaseState`. Later versions may have others. */
  state: z.string(),
  /** The backup has logged in to its server, so a rehearsal starts the server. */
  isFound: z.boolean().optional(),
});

const lossSchema = amountSchema.extend({
  id: z.string(),
  /** A `LossCause`. Later versions may have others. */
  cause: z.string(),
  /** When the last backup with its contents was made. The amounts are those of that backup. */
  at: z.iso.datetime({ offset: true }),
  /** The ID of that backup. */
  of: z.string().optional(),
  /** The bytes, or without any the files, that were left of it when the loss was first seen. */
  left: count.optional(),
  /** It was a single file, or had the files of a database, which can't be mixed with newer ones. */
  isIndivisible: z.boolean().optional(),
  /** A restore has brought back its missing files, and has kept those that were created again. */
  hasConflicts: z.boolean().optional(),
  /** The newest backup lacks it, but has not seen that it is gone. */
  isUnseen: z.boolean().optional(),
});

const nodeRenameSchema = z.object({
  from: z.string(),
  to: z.string(),
  /** When the first backup with the new name was made. */
  at: z.iso.datetime({ offset: true }),
});

/** What a cluster had when it was backed up, by IDs such as `volume/node1/data`. */
export const inventorySchema = z.object({
  stored: z.record(z.string(), amountSchema),
  /** What is left out on purpose. */
  excluded: ids.optional(),
  /** What the backup could not store. `incomplete`, `gaps` and `folders` of the manifest name more. */
  lacking: z.array(lackSchema).optional(),
  /** For each node that makes the backup incomplete: sentences that say why, and what to do. */
  nodeProblems: z.array(z.string()).optional(),
  /** The databases in these places, and how each was backed up. */
  databases: z.array(databaseSchema).optional(),
  selection: z.array(selectionRuleSchema).optional(),
  /** What an earlier backup has, and this one does not. Each backup passes these on, until they are back or acknowledged. */
  lost: z.array(lossSchema).optional(),
  /** The causes that the user has accepted. Each backup passes on those that still apply. */
  acknowledged: z.array(lackSchema.pick({ id: true, cause: true })).optional(),
  /** The IDs of the nodes, by their names. */
  nodes: z.record(z.string(), z.string()).optional(),
  /** Oldest first. Each backup passes these on, and has today's names in all its IDs, also in `lost`. */
  renames: z.array(nodeRenameSchema).optional(),
});

export type Inventory = z.infer<typeof inventorySchema>;
export type Amount = z.infer<typeof amountSchema>;
export type ServiceUse = z.infer<typeof serviceUseSchema>;
export type SelectionRule = z.infer<typeof selectionRuleSchema>;
export type Lack = z.infer<typeof lackSchema>;
export type DatabaseEntry = z.infer<typeof databaseSchema>;
export type NodeRename = z.infer<typeof nodeRenameSchema>;
export type Loss = z.infer<typeof lossSchema>;

/**
 * - `logged`: its files and its log were read by the server's backup protocol.
 * - `paused`: its files were read in our pause, or under the server's own lock.
 * - `dumped`: a restore loads our dump. `ownDump`: a command of the user has dumped it.
 * - `quiet`: its files were read while no program could write to them.
 * - `live`: they were read while one could. `declined`: the same, and the user has set `dump: false`.
 */
export type DatabaseState =
  'logged' | 'paused' | 'dumped' | 'ownDump' | 'quiet' | 'live' | 'declined';

/**
 * - `databaseNotDumped`: there are neither safe files nor a dump.
 * - `dumpOnly`: the server's files were not read safely, so a restore would load the dump.
 * - `rewritten`: the files of an unknown store were rewritten while they were read.
 */
export type LackCause =
  | 'dumpOnly'
  | 'rewritten'
  | 'liveDatabase'
  | 'databaseNotDumped'
  | 'databaseCrashed'
  | 'dumpInexact'
  | 'notReached'
  | 'writtenOutside'
  | 'mountedOver'
  | 'staleMount'
  | 'noFiles'
  | 'folderSkipped'
  | 'projectFilesMissing'
  | 'imageNotSaved'
  | 'imageGone'
  | 'notExported'
  | 'secretNotStored'
  | 'noSecretValue'
  | 'changedWhileRead'
  | 'unusedExclusion';

export interface FoundNode {
  name: string;
  /** It stays when the node is renamed. Clones may share it. */
  id?: string | undefined;
  /** When it joined its swarm. */
  joined?: string | undefined;
  /** Another name than before is not taken for a rename. */
  isInDoubt?: boolean;
  /** False if its places were not looked at. */
  isReached?: boolean;
}

/** All nodes of a cluster, also those that are down, and as many of their places as are known. */
export interface FoundNodes {
  nodes?: readonly FoundNode[];
  stored: Record<string, Pick<Amount, 'instance'>>;
}

/** The part of an inventory that a cluster type reports. */
export interface FoundInventory extends Pick<
  Inventory,
  'stored' | 'excluded' | 'selection' | 'databases' | 'nodeProblems'
> {
  nodes?: readonly FoundNode[];
  lacking?: (Lack & { cause: LackCause })[];
  /** Returns what a backup without an inventory has stored, from the `counts` of its manifest. */
  amountsOf?: (counts: Record<string, number>) => Inventory['stored'];
  /** Whether the configuration leaves something out, also if it no longer exists. */
  isExcluded(id: string): boolean;
  /** Returns today's ID of a place that earlier backups have under another name. */
  currentId?: (id: string) => string;
  /** Whether something exists, but could not be read, or only in part. For a database: whether its server was not asked. */
  isUnread?(id: string): boolean;
  /** For a place that was not looked for, although its node is up: the services that mount its name. */
  unseenUses?: (id: string) => ServiceUse[] | undefined;
  /** For what is left out only because of its labels: the field of `selection` that they do not match. */
  unmatchedField?(id: string): string | undefined;
}
