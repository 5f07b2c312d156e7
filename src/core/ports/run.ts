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

/** The cancellation, progress, log and clock that every long step gets. */
export interface RunContext {
  signal: AbortSignal;
  progress: Progress;
  log: Log;
  clock: Clock;
}
