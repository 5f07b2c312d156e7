import type { BackupScope, RestoreChoices } from '../model/model';
import type { PlanLine } from '../model/plan';
import type { Contents, ContentsObject } from './contents';
import type { RunContext } from '../model/run';
import type { SnapshotReport } from '../model/snapshot';
import type { PlannedData } from './places';

/** A cluster type's part of an undo. The core compares the versions, and decides what is a conflict. */
export interface Undoer {
  /** A restored object is `same` as in its backup, so a difference proves a later write. */
  restoresExactly?: boolean;
  /**
   * Identifies the state of an object in the cluster, e.g. its index. It is printed with the plan, so it must not be
   * derived from a secret. An object is written only if it still has the version of the confirmed plan.
   */
  version(now: ContentsObject): string;
  /** Whether two versions of an object are equal. Default: their fingerprints are. */
  same?(one: ContentsObject, other: ContentsObject): Promise<boolean>;
  /** Whether an object was written since a backup of the same cluster, although both are equal. Default: no. */
  wasRewritten?(to: ContentsObject, now: ContentsObject): boolean;
  /** Says why an object of a kind that can't be undone is kept, if there is more to say than that. */
  otherKindReason?(versions: UndoWrite): string | undefined;
  /** Says why a difference needs no undo, e.g. because the cluster makes the object by itself. */
  leaveReason?(versions: UndoWrite): string | undefined;
  /** Whether an interrupted run of this undo, or a slow deletion, explains the object's state. That is no conflict. */
  isUnfinished?(versions: UndoWrite): boolean;
  /** Returns the stack or other group that selects an object besides its folders, as in a restore: `stack/web`. */
  partOf?(versions: UndoWrite): string | undefined;
  /** Backups may be partial, so a plan only counts the objects that the earlier one does not cover. */
  countsUncovered?: boolean;
  /** Throws if a chosen path has a spelling that only other commands accept. */
  assertPath?(text: string): void;
  /**
   * Makes the checks of a restore of single objects, with the same functions. Changes nothing. It is called for the
   * plan, and again under the lock.
   */
  prepare(request: UndoRequest, context: RunContext): Promise<PreparedUndo>;
}

export interface UndoRequest {
  /** The objects to write, in path order: the chosen ones, without conflicts that are kept. */
  writes: readonly UndoWrite[];
  from: Contents;
  to: Contents;
  now: Contents;
  /** The reports of the backups, the earlier one first. There is only one if `to` is the cluster itself. */
  reports: readonly SnapshotReport[];
  /** Whether a safety backup would be encrypted. */
  isEncrypted: boolean;
  choices: Pick<RestoreChoices, 'accept' | 'answers'>;
}

/**
 * An object that gets its version in `from`. A version is undefined if the object does not exist in it. The versions
 * may be getters that load them, so do not spread a write, and do not keep the versions of many.
 */
export interface UndoWrite {
  path: string;
  kind: string;
  from: ContentsObject | undefined;
  to: ContentsObject | undefined;
  now: ContentsObject | undefined;
}

export interface PreparedUndo {
  /** A blocker stops the whole undo. */
  items: PlanLine[];
  /** By path. */
  notes: ReadonlyMap<string, UndoNote>;
  /** Identifies the cluster, if a connection can lead to another one later. */
  clusterId?: string;
  /** What the backups before and after the undo contain. Default: `Capabilities.undo.scope`. */
  safetyScopes?: { before: BackupScope; after: BackupScope };
  /** Data that is deleted with an object, and that the undo's usual safety backups lack. */
  deletedData?: BackupScope | undefined;
  /** The places of `deletedData`. Their users are held from its backup until the undo has written everything. */
  data?: PlannedData | undefined;
  /**
   * Writes the objects that have no `cannot`, each only if it is still as in `now`, and reports each at once. One
   * failure does not stop the others.
   *
   * @param stop no further object is started. Only the context's signal ends a running request, whose result is then
   *   unknown
   */
  write(
    report: (outcome: UndoOutcome) => void,
    context: RunContext,
    stop: AbortSignal,
  ): Promise<void>;
  /**
   * After `write`: whether the object at a written path is still as it was written. Default: it equals the one in
   * `from`.
   */
  isAsWritten?(path: string, after: ContentsObject | undefined): Promise<boolean>;
}

/** What a cluster type adds to one change of the plan. */
export interface UndoNote {
  /** A sentence about what will happen, or why it can't. */
  reason?: string;
  /** The object is not written. */
  cannot?: boolean;
  /** The code that a restore has for the same problem: `imageMissing`, `portTaken`. */
  blocker?: string;
  /** The user may accept `blocker`, or has accepted it. */
  acceptable?: boolean;
  /** The previous value is added under this name. */
  target?: string;
  /** The paths of other objects that are written for this change. */
  affects?: string[];
  /** The paths of running workloads that are kept, but no longer run. */
  stops?: string[];
  /** The paths of the workloads whose running programs are replaced by new ones. */
  restarts?: string[];
  /** What is deleted with the object, besides other changes of the plan. If that grows, the undo does not start. */
  deletes?: string[];
}

export interface UndoOutcome {
  path: string;
  /** `conflict`: the object was changed after the plan was made, and was not written. */
  result: 'done' | 'conflict' | 'failed' | 'notReached';
  message?: string;
  /** As in `ChangeResult`. */
  isUnknown?: true;
  /** The paths that were written for this change. Default: `path` if it is done or not known, or else none. */
  written?: string[];
}
