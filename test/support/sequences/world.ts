import type { FolderRetention } from '../../../src/core/config/policy';
import type { UnfinishedRestore } from '../../../src/core/model/restoreRecord';
import type { Files } from './files';

export interface Fault {
  /** `error`: one call fails. `fullDisk`: no byte is free until the command ends. */
  kind: 'kill' | 'cancel' | 'error' | 'fullDisk';
  /** Calls are counted from the command's start, or from its first change to a place. */
  from: 'start' | 'writing';
  /** Which call, in percent of those that a restore usually makes from there. */
  percent: number;
}

export type Command = (
  | { kind: 'backup' | 'resume' | 'finish' | 'goBack' | 'prune' | 'acknowledge' }
  | { kind: 'restore'; backup: string; replaces: boolean }
) & {
  /** The arguments that the product has advised. */
  advised?: string[];
  /** How far the clock is off during this command. */
  clockOffsetMs?: number;
};

export interface Outcome {
  /** Set if the command fails or is killed. */
  error: string | undefined;
  /** The places that its plans have shown as replaced. */
  shown: string[];
}

/** What stays the same during a sequence. */
export interface Setting {
  policy: FolderRetention;
  /** The storage of the places outlasts their volumes, like a share or a retained volume. */
  hasShares: boolean;
  /** The application also writes during restores, for as long as it runs. */
  keepsWriting: boolean;
}

/** What the user deletes besides the application. Without `files`, the storage of a share stays. */
export type Removal = 'nothing' | 'volumes' | 'files';

export interface ListedBackup {
  id: string;
  isSafety: boolean;
  isHalfRestored: boolean;
  files: Files;
}

export interface Observation {
  files: Files;
  isRunning: boolean;
  /** The files that the application found at each of its starts so far. */
  starts: Files[];
  /** The writes that it has acknowledged by itself so far: at its stops, and during restores. */
  ownWrites: string[];
  backups: ListedBackup[];
  unfinished: UnfinishedRestore[];
}

/** One application with two places, and the product. It begins with no application, no files and no backups. */
export interface World {
  run(command: Command, fault?: Fault): Promise<Outcome>;
  /** Returns the arguments of each command that `repair` offers now. */
  advice(): Promise<string[][]>;
  /** The user starts the application, and creates what is missing. Resolves when it runs. */
  start(): Promise<void>;
  remove(removal: Removal): Promise<void>;
  /** The running application writes. */
  write(name: string): Promise<void>;
  /** A full disk has `SPARE_BYTES` left. */
  setDiskFull(isFull: boolean): Promise<void>;
  restartEngine(): Promise<void>;
  /** Gives the host a new name, and restarts its engine. */
  renameHost(): Promise<void>;
  /** Waits until nothing is starting or stopping. */
  observe(): Promise<Observation>;
}
