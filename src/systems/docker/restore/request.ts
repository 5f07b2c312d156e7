import type { Readable } from 'node:stream';
import type { PlannedChange } from '../../../core/model/plan';
import type { ItemisedRequest, Replacement, WriteAccess } from '../../../core/ports';
import type { RestoreSource } from '../changes/model';
import type { SavedBackup } from '../data/incremental/restore/walkBackup';
import type { KeptSelections } from '../data/keptSelections';

/** What `openRestore` has resolved. The verification, the planner and the writer all work from this. */
export interface ResolvedRequest extends ItemisedRequest {
  backup: SavedBackup;
  kept: KeptSelections;
  /** The backup's objects, with the paths that the target uses for them. */
  saved: RestoreSource;
  /** `saved`, after the moves that the user has chosen. */
  source: RestoreSource;
}

export interface WriteRequest extends ResolvedRequest, WriteAccess {
  changes: readonly PlannedChange[];
  /** The backup's bytes. The writer compares what it reads with `content`. */
  stream: Readable;
}

export type ApplyRequest = WriteRequest & { replacement: Replacement };
