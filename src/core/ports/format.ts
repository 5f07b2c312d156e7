import type { Readable } from 'node:stream';
import type { EncryptedTempFile } from './contents';
import type { BackupTexts, Description, InspectOptions, ReadBackup } from './inspect';
import type { DataReader } from './repositories';
import type { RunContext } from '../model/run';
import type {} from '../model/snapshot';
import type { SnapshotChecker } from './checker';
import type { ObjectVisitor, ObjectWalker } from './walk';

/** A format has two readers: a checker, which verifies a backup, and a walker, which finds its objects. */
export interface SnapshotFormat<Checker extends SnapshotChecker = SnapshotChecker> {
  id: string;
  title: string;
  /** This format is only a default. The real one is detected from the bytes. */
  byBytes?: boolean;
  /** The format has keys that `show --contents` can add up. */
  keyed?: boolean;
  /** @param inspect set if `describe` or `texts` will follow, so that the checker keeps the details they need */
  checker(inspect?: InspectOptions): Checker;
  /** Browsing, searching, comparing and the index are built on it. */
  walker?(visitor: ObjectVisitor, settings?: WalkSettings): ObjectWalker;
  /** For a format without a walker: a checker that reports each entry, so that a restore can tell what it replaces. */
  entryChecker?: (onEntry: (entry: StoredEntry) => void) => SnapshotChecker;
  /** The walker needs `settings`, for a temporary copy. So making or verifying a backup does not index it. */
  walksCopy?: true;
  /** Turns what a checker has found into the page and the output of `show --contents`. Default: the counts of its report. */
  describe?(checker: Checker, read: ReadBackup): Description;
  /** Returns the documents that a checker has found, or undefined if it has none to show yet. */
  texts?(checker: Checker): BackupTexts | undefined;
  /** Streams an incremental backup as a backup in one file. The stream ends only if all of it was read. */
  selfContained?: (request: SelfContainedRequest, context: RunContext) => Promise<Readable>;
}

/** An entry whose value can't be read, but shows whether it was written. */
export interface StoredEntry {
  id: string;
  /** For people. It may be shortened. */
  path: string;
  kind: string;
  digest: string;
}

export interface WalkSettings {
  /** The walker closes the file. */
  openTempFile: () => EncryptedTempFile;
  env: Readonly<Record<string, string | undefined>>;
}

export interface SelfContainedRequest {
  /** Returns the plain bytes of the backup's file. */
  open: () => Promise<Readable>;
  data: DataReader | undefined;
  compresses: boolean;
}
