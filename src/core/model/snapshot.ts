import type { Manifest } from './model';
import type { Inventory } from './inventory';

/** A table row: record type, how many, how many bytes. */
export interface RecordStat {
  name: string;
  count: number;
  /** Bytes. */
  sum: number;
}

/** What the complete dump of a database server contains. */
export interface DumpTables {
  databases: string[];
  /** `bytes` is a table's size in the dump. */
  tables: { database: string; name: string; rows: number; bytes: number }[];
  /** The number of further, smaller tables. */
  unlisted?: number | undefined;
  /** Rows can expire, or were not counted in the dump itself. */
  isEstimate?: boolean | undefined;
}

export interface RowCount {
  rows: number;
  isEstimate?: true | undefined;
}

/** A database server as people see it, in a backup or now. */
export interface ServerTables {
  /** The ID of the place that has its files. */
  place: string;
  /** Set if its dump is of one database. The dump's ID is then that database's path, and does not name the type. */
  single?: { type: string; database: string } | undefined;
  tables: (RowCount & {
    database: string;
    name: string;
    bytes: number;
    /** Differs if a value does. */
    checksum?: string | undefined;
    /** A restore of the server's files empties it. */
    isUnlogged?: true | undefined;
    /** The partitioned tables above it. They have no rows of their own, so this list lacks them. */
    partitionOf?: string[] | undefined;
  })[];
  /** The number of further, smaller tables. */
  unlisted?: number | undefined;
  /** Only some tables were read, so the server may have any others. */
  isSelection?: true | undefined;
  /** The names that a running server's databases may have, also those without tables. Absent if not known. */
  takenNames?: string[] | undefined;
  /** Of the definitions and rows in its dump. */
  digest?: string | undefined;
  /** The server has data that its dump lacks, so equal digests prove nothing. */
  isPartial?: true | undefined;
  /** Whether it followed a primary, and who got its log. A restore has to bring that back. */
  replication?: Replication | undefined;
  /** As in `ServerAnswer`, when the backup was made. */
  acceptsClients?: boolean | undefined;
  /** A restore of its place loads the dump in which these rows were counted. */
  isLoaded?: true | undefined;
  /** Equal if all else in the place is, such as the settings. Absent unless all of that was read. */
  otherFiles?: string | undefined;
  /** The paths of a running server's files, as in `CoverageRule`. A safety backup can't ask the stopped server. */
  files?: { prefix: string; patterns?: string[] | undefined }[] | undefined;
}

/** By the ID of each server's dump, also if it has none. */
export type TablesByServer = Record<string, ServerTables>;

/** A side is absent if it lacks the table. */
export interface TableChange {
  database: string;
  name: string;
  before?: RowCount;
  after?: RowCount;
  /** It has the same number of rows. */
  hasOtherValues?: true;
  /** It is unlogged, and empty afterwards. */
  isEmptied?: true;
}

/** How a database server differs between two states. */
export interface DatabaseChange {
  /** The ID of its dump. */
  id: string;
  place: string;
  /** `sameCounts`: the rows were only counted, so their values may differ. `unknown`: one side was not read. */
  state: 'same' | 'changed' | 'sameCounts' | 'unknown';
  /** Those that differ, the greatest difference first. If the state is unknown, those of the side that was read. */
  tables: TableChange[];
  /** The number of small tables that were not compared. */
  unlisted?: number;
  /** As in `ServerTables`. */
  isPartial?: true;
  /** After a restore: the number of further tables that the server has, whose rows were not counted. */
  uncounted?: number;
  /** After a restore: what the server has said, or why that is not known. */
  answer?: RestoredAnswer;
  /** After a restore: all that the server has. `rows` is absent unless each table has a figure. */
  found?: { tables: number; rows?: RowCount };
}

/** Whether something works after a restore. */
export interface RestoredAnswer {
  works: 'yes' | 'no' | 'unknown';
  /** Whole sentences. With `no`, they have the reason and the next step. */
  text: string;
}

/** What was seen of a container, a service or a workload. */
export interface ProgramAnswer extends RestoredAnswer {
  /** Its path, which ends with its name. */
  id: string;
}

export interface Replication extends Pick<
  ServerAnswer,
  'replicas' | 'subscribers' | 'position' | 'archives'
> {
  /** Set for a replica. */
  follows?: boolean | undefined;
  /** Its replicas fetch all data again by themselves when it goes back. */
  resyncs?: boolean | undefined;
}

/** Whether a running database server works at one moment. */
export interface ServerAnswer {
  /** `detached`: a replica tries in vain to follow its primary. */
  state: 'yes' | 'no' | 'unknown' | 'starting' | 'detached';
  /** Whole sentences. With `no`, they have the next step. */
  text: string;
  /** It does not come from the container's main program, which may still be starting, and then crash. */
  isIndirect?: true;
  /** Such as `primary` or `replica`. */
  role?: string | undefined;
  /** How many follow it. */
  replicas?: number | undefined;
  /** How many get the changes of one of its databases. */
  subscribers?: number | undefined;
  /** The number of the last transaction of each source, from a server whose replicas connect although they are ahead. */
  position?: Readonly<Record<string, number>> | undefined;
  /** Whether it accepts the password in the environment of its container, which its clients usually have too. */
  acceptsClients?: boolean | undefined;
  /** False if its last attempt to archive its log has failed. */
  archives?: boolean | undefined;
  /** Of all tables, from a server whose list of tables has no figures after a restore. 0 if it has no estimate. */
  estimatedRows?: number | undefined;
}

/** The contents of a snapshot, as far as it could be read. */
export interface SnapshotReport {
  /** Format id, e.g. `consul`. */
  format: string;
  identity: NonNullable<Manifest['snapshot']>;
  /** The version for its manifest; default 1. See `featuresOf`. */
  manifestVersion?: Manifest['version'];
  /** What a partial or incomplete backup says about itself, for the manifest of an imported file. */
  leftOut?: Pick<Manifest, 'scope' | 'incomplete' | 'gaps' | 'folders' | 'halfRestored'>;
  /** What a complete restore needs besides the snapshot. */
  needs?: NonNullable<Manifest['needs']>;
  /** How much each completely stored place has, by its ID. */
  amounts?: Inventory['stored'];
  /** The data that is in repositories. The checker has not read it. */
  incremental?: Manifest['incremental'];
  /** By the ID of each complete dump: `dump/NAME/TYPE`. Empty if the backup has databases, but no such dump. */
  databases?: Record<string, DumpTables> | undefined;
  tables?: TablesByServer | undefined;
  /** The servers of the cluster, if the snapshot names them. */
  servers?: { id: string; address: string; voter: boolean }[];
  /** Set if the snapshot consists of records. */
  stats?: RecordStat[];
  /** Bytes of the contents, once unpacked. */
  totalSize: number;
  /** Records by name, plus what a restore check compares (e.g. `Service`, `Node`, `Check`). */
  counts: Record<string, number>;
  /** Format-specific facts a restore plan needs (e.g. the CA's cluster id). No secret in them. */
  facts: Record<string, string | number | boolean | string[]>;
  /** Plain, unencrypted bytes that were read. */
  contentBytes: number;
  /**
   * What this version does not understand in the snapshot, as a sentence. That is no damage, but its objects can't be
   * listed, and `counts` is empty.
   */
  notUnderstood?: string;
}

/** The type of a file, detected from its first bytes. */
export interface FileKind {
  id: string;
  /** For people: "Swarm backup". */
  title: string;
}
