import type { ErrorInfo } from '../../core/errors';
import type { ProgressUpdate, SnapshotReport } from '../../core/ports';

/** From the caller to the process of the operations. */
export type WorkerRequest =
  /** The first. */
  | { type: 'start'; options: OperationsOptions }
  | {
      type: 'call';
      id: number;
      method: string;
      params: unknown;
      /** Names of parameters that are functions: they stay with the caller, who is asked to call them. */
      asks: string[];
    }
  | { type: 'cancel'; id: number }
  /** What was asked for is done, or failed. */
  | { type: 'answer'; ask: number; error?: ErrorInfo };

/** Back from it. */
export type WorkerReply =
  | { type: 'progress'; id: number; update: ProgressUpdate }
  | { type: 'log'; level: 'debug' | 'info' | 'warn' | 'error'; message: string }
  /** The caller is to call one of its functions, for the call of this id. */
  | { type: 'ask'; id: number; ask: number; name: string; given: unknown[] }
  | { type: 'result'; id: number; value: unknown }
  | { type: 'error'; id: number; error: ErrorInfo };

/** To the thread that checks. */
export type CheckerRequest =
  { type: 'push'; chunk: Uint8Array } | { type: 'finish' } | { type: 'partial' };

/** Back from it. */
export type CheckerReply =
  /** `chunk` comes back where its memory may be used again. */
  | { type: 'taken'; bytes: number; chunk?: Uint8Array }
  | { type: 'report'; report: SnapshotReport }
  /** What could be read so far. */
  | { type: 'partial'; partial: SnapshotReport }
  /** Nothing more is taken after this. */
  | { type: 'failed'; error: ErrorInfo; partial: SnapshotReport };

/** What a checker's thread is started with. */
export interface CheckerData {
  /** Id of the format. */
  format: string;
  /** The bytes decide, and the format is only assumed. */
  byBytes: boolean;
}

/** What the operations need to know of the place they run in. Plain data: it crosses processes. */
export interface OperationsOptions {
  /** Folder of the activity journal. */
  activities: string;
  /** Who runs them, for the journal. */
  by: string;
  /** Folder whose configuration they go by, for the journal. */
  from?: string | undefined;
  env: Readonly<Record<string, string | undefined>>;
  /** Folder of what adapters keep so that it outlives a crash. */
  state: string;
  /** Folder of the worker files, where a backup is checked in a thread of its own. */
  workers?: string | undefined;
}
