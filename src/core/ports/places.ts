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

/** A volume, mounted folder or claim that a restore writes, as a whole or in part, or a dump that a program loads. */
export interface Place {
  /** As `Mark.id`. */
  id: string;
  /** As `Mark.paths`. */
  paths?: string[] | undefined;
  /** The ID of the change that writes all of it. */
  change?: string | undefined;
  /** The half-restored place on a lost machine that its users leave for this one. */
  supersedes?: string | undefined;
  /** The plan says that its files are replaced. Otherwise it is written only if it has none. */
  isReplaced: boolean;
  /** Its storage may have files that the plan has not seen: others write to it, or its volume or claim is missing. */
  isUnseen?: boolean | undefined;
  /** Its ID in the safety backup. Only a place that is not replaced, or is live, may lack one. */
  savedAs?: string | undefined;
  /** The IDs of its `paths` in the safety backup, if they can go back without its other files. */
  savedFiles?: string[];
  /** Set if only one database in it is written, which can go back alone from this path in the safety backup. */
  savedDatabase?: { path: string; dump: StoppedDump };
  /** Names what will use it, for programs that do not exist yet. Places that share a name or a user belong together. */
  applications?: string[] | undefined;
  space?: Space | Unknown | undefined;
  /** As `Mark.letsUsersRun`. */
  letsUsersRun?: boolean | undefined;
  /** Set if a running program writes it, so that nothing is stopped for it. See `Mark.storedIn`. */
  live?: { storedIn: string[] };
}

/** The dump of a stopped database server, which a safety backup stores beside the server's files. */
export interface StoppedDump {
  id: string;
  /** What the cluster type's format records about it. Its `contents` are complete after `read`. */
  record(): unknown;
  /** Call it after the stop. */
  read(context: RunContext): AsyncIterable<Buffer>;
}

/** The data that a plan writes. */
export interface PlannedData {
  places: Place[];
  /** In the order in which they are stopped. It includes those that an earlier restore holds. */
  users: PlaceUser[];
  /** The cluster's records when the plan was made. */
  records: RestoreRecord[];
  /** The choices have a command, which may contain a password. So no record stores them as the way to finish. */
  hasSecretChoices?: boolean;
  /** Whether a program must run afterwards, by its ID. Any other user must if it has run well before. */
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
   * Returns them to their `state`. One that is gone, was never held or was replaced meanwhile is left alone.
   *
   * @returns why a user could not be released, by its ID
   */
  release(users: readonly PlaceUser[], context: RunContext): Promise<Map<string, string>>;
  /**
   * Call it before the restore, and its result after all users are released. That returns what the programs do.
   * Absent if `applyChanges` reports this.
   */
  watchStarts?(data: PlannedData, context: RunContext): Promise<AskPrograms>;
}

/** @param answered gets the IDs of the database servers that have answered, whose programs need no further watch */
export type AskPrograms = (answered: ReadonlySet<string>) => Promise<ProgramAnswer[]>;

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
   * Call it before the first change to a place. For an unseen place, call it again when its storage can be looked at.
   *
   * @throws `core.placeInUse`; `core.placeHasFiles`, after which no other place waits for it, unless "replace" was chosen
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
