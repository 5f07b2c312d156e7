/** The progress of a step. `total` is set only if it is known. */
export interface ProgressUpdate {
  /** A few words for the user: "Reading from the cluster". */
  phase: string;
  done?: number;
  total?: number;
  /** `percent`: `done` of 100. */
  unit?: 'bytes' | 'records' | 'percent';
}

export type Progress = (update: ProgressUpdate) => void;

export interface Log {
  debug(message: string): void;
  info(message: string): void;
  warn(message: string): void;
  error(message: string): void;
}

/** Lets tests control the time. */
export interface Clock {
  now(): Date;
}

/** A request for one of several keys, such as the unseal keys of a cluster. */
export interface KeyRequest {
  /** "Unseal key 2 of 3". */
  title: string;
  /** How many keys were asked for before. A script answers with the key at this position of its list. */
  index: number;
}

/** Resolves to undefined if there are no more keys. A key stays in memory, and only while the operation runs. */
export type AskKey = (request: KeyRequest) => Promise<string | undefined>;

/** The process that has a cluster's lock. */
export interface LockHolder {
  /** Such as `backup` or `restore`. */
  purpose: string;
  host: string;
  pid: number;
  /** ISO 8601. */
  since: string;
}

/** The cancellation, progress, log and clock that every long step gets. */
export interface RunContext {
  signal: AbortSignal;
  progress: Progress;
  log: Log;
  clock: Clock;
  /** Absent if nobody can answer, e.g. on a schedule. */
  askKey?: AskKey;
  /** How many different keys a script has given for `askKey`. Absent if a person answers. */
  givenKeyCount?: number;
  /** Makes a backup or a restore wait for a running backup instead of failing. It is called again while that lasts. */
  onWait?: (holder: LockHolder) => void;
}
