import type { RestoreRecord, PlaceUser } from '../model/restoreRecord';
import type { RunContext } from '../model/run';
import type { ProgramAnswer } from '../model/snapshot';

/** The answer to a question that could not be answered. */
export interface Unknown {
  /** Completes "not known, because". */
  because: string;
}

/** In bytes. */
export interface Space {
  /** Equal for places that share their free space. */
  disk: string;
  free: number;
  /** How much more than now the place takes at the worst moment of the restore. */
  growth: number;
  /** Undefined if the file system has no such limit. */
  freeInodes?: number | undefined;
  /** As `growth`. */
  inodeGrowth?: number | undefined;
}

/**
 * Data that a restore writes: a volume, mounted folder or claim, as a whole or in part, or a dump that a program loads.
 * While it is written, a `Mark` in the restore's record says that it is half restored.
 */
export interface Place {
  /** Its path, as `ls` would print it for a backup of this cluster: `volume/node1/data`. */
  id: string;
  /** The files and folders in it that are written. Undefined if all of it is. */
  paths?: string[] | undefined;
  /** The ID of the plan's change that writes the whole place. */
  change?: string | undefined;
  /** The ID of a half-restored place on a lost machine. Its programs use this place instead, so writing this one ends that mark. */
  supersedes?: string | undefined;
  /** True if the plan says that its files are replaced. If false, the place is written only if it has no files. */
  isReplaced: boolean;
  /** The plan could not tell whether it has files: other machines write to its storage, or its volume or claim does not exist yet. */
  isUnseen?: boolean | undefined;
  /** Its path in the safety backup. A place that is replaced must have one, unless it is `live`. */
  savedAs?: string | undefined;
  /** The paths of its written files in the safety backup. If set, undoing the restore writes only these, and not the whole place. */
  savedFiles?: string[];
  /** Set if only one database in it is written. Undoing the restore then loads only that database, from `path` in the safety backup. */
  savedDatabase?: { path: string; dump: StoppedDump };
  /** The names of applications that will use it, but have no program yet. Places with a common name are marked and cleared together. */
  applications?: string[] | undefined;
  space?: Space | Unknown | undefined;
  /** Its programs may start although it is half restored, because only one of a server's databases is affected, or a load needs the server. */
  letsUsersRun?: boolean | undefined;
  /** Set for a dump that a running program loads, so nothing is stopped for it. `storedIn` has the places in which that program stores the data. */
  live?: { storedIn: string[] };
}

/** The dump of a stopped database server, which a safety backup stores beside the server's files. */
export interface StoppedDump {
  id: string;
  /** Returns what the safety backup's format records about the dump. That is complete only after `read` has ended. */
  record(): unknown;
  /** Returns the dump's bytes. The server must be stopped by then. */
  read(context: RunContext): AsyncIterable<Buffer>;
}

/** The data that a plan writes. */
export interface PlannedData {
  places: Place[];
  /** The programs that use these places, in the order in which they are stopped. Those that an earlier restore has stopped are included. */
  users: PlaceUser[];
  /** The cluster's records when the plan was made. */
  records: RestoreRecord[];
  /** The choices have a command, which may contain a password. So no record stores them as the way to finish. */
  hasSecretChoices?: boolean;
  /** Whether a program must run after the restore, by its ID. A program without an entry must run if it was working before. */
  mustRun?: Record<string, boolean>;
  /** The programs that failed their health checks in the backup. */
  unhealthy?: string[];
}

/** Looks at the storage and the running programs themselves, never at records. */
export interface PlaceAccess {
  /** For a part of a place: whether one of the files that are written exists. */
  look(): Promise<'missing' | 'empty' | 'hasData' | Unknown>;
  /** The names of the programs that run on the place now, although they should not. */
  runningUsers(): Promise<string[]>;
}

export interface RecordStore {
  /** Oldest first. Throws if it is not known whether there are any. */
  list(signal: AbortSignal): Promise<RestoreRecord[]>;
  /** Replaces the record with the same ID. After a crash, `list` returns the old one or the new one. */
  save(record: RestoreRecord, signal: AbortSignal): Promise<void>;
  delete(id: string, signal: AbortSignal): Promise<void>;
}

/** The restores of this machine. It needs no connection to the cluster. */
export interface LocalRuns {
  /** A run that is killed, or ends with `false`, counts as interrupted. */
  begin(context: RunContext): Promise<{ id: string; end(isClean: boolean): Promise<void> }>;
  interrupted(): Promise<string[]>;
  forget(id: string): Promise<void>;
}

/** What a cluster type supplies to have data replaced. Each call can be repeated. */
export interface DataSite {
  records: RecordStore;
  runs: LocalRuns;
  /** Stops them, so that no restart of an engine or machine starts them, and waits until they have ended. */
  hold(users: readonly PlaceUser[], context: RunContext): Promise<void>;
  /**
   * Starts them as they were before, which `PlaceUser.state` has recorded. A program that is gone, was never stopped or
   * was replaced meanwhile is left alone.
   *
   * @returns why a user could not be released, by its ID
   */
  release(users: readonly PlaceUser[], context: RunContext): Promise<Map<string, string>>;
  /**
   * Notes before the restore which programs work. Returns a function, which is called after they were started again.
   * Absent if the plan's `apply` checks the programs itself.
   */
  watchStarts?(data: PlannedData, context: RunContext): Promise<AskPrograms>;
}

/**
 * Watches the started programs for a while, and returns whether each works.
 *
 * @param answered resolves with the database servers, if they answer a query during the call. Their programs need no further watch
 */
export type AskPrograms = (answered?: Promise<readonly string[]>) => Promise<ProgramAnswer[]>;

/** Lets a safety backup read ahead while the programs still run. */
export interface Standstill {
  /** The places that the backup must contain, also if the configuration excludes them. */
  places: readonly string[];
  /** The backup fails without any of them. */
  dumps?: readonly StoppedDump[];
  /** Stops the programs. What the backup stores of a place must be read after this. It can be called repeatedly. */
  begin(): Promise<void>;
}

/** The writing of one place. If neither function is called, the place stays half restored. */
export interface PlaceWrite {
  /** Call it when the data is written and verified. @throws `core.placeInUse` */
  complete(): Promise<void>;
  /** Call it if the place is provably as it was, for example because a new volume was deleted again. */
  revert(): void;
}

/** What an adapter gets to write data with. The users are held by then, and the safety backup is complete. */
export interface Replacement {
  /**
   * Call it before the first change to a place. If the place has `isUnseen`, call it again when its storage can be looked at.
   *
   * @throws `core.placeInUse`; `core.placeHasFiles` if the plan does not replace the place, but it has or may have files
   */
  begin(place: string, access: PlaceAccess): Promise<PlaceWrite>;
  /** Holds further users, for changes that write no data. */
  hold(users: readonly PlaceUser[]): Promise<void>;
  /** Removes the marks of what is complete. Call it after writing, and before `waitsFor`. */
  settle(): Promise<void>;
  /** Returns the half-restored places that keep a program from being created or started. */
  waitsFor(user: Pick<PlaceUser, 'id' | 'places'>): string[];
  /** Releases these users before the restore ends, unless they wait. @returns as `DataSite.release` */
  release(ids: readonly string[]): Promise<Map<string, string>>;
  /** The restore has given this user its final state, so it is not released. */
  forget(id: string): Promise<void>;
}
