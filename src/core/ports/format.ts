import type { ContentsReader, PlainBytes, Scratch } from './contents';
import type { Inspector, KeysQuery, KnownFile, TextsReader } from './inspect';
import type { SnapshotChecker } from './snapshot';

export interface SnapshotFormat {
  id: string;
  title: string;
  /** Its checker keeps nothing of a chunk once `push` has resolved: the memory may be used again. */
  borrows?: boolean;
  /** The bytes say which format they are of; this one is only assumed. */
  byBytes?: boolean;
  checker(): SnapshotChecker;
  /**
   * For bytes that are compared with a sum taken when they passed the whole check: the sums that stand in them are
   * believed. Left out where that saves nothing.
   */
  unchangedChecker?: () => SnapshotChecker;
  /** Reads a backup for its page and for `inspect`. Without it, they show what the checker counts. */
  inspector?(file: KnownFile, keys?: KeysQuery): Promise<Inspector>;
  /** It has keys that `inspect` can add up. */
  keyed?: boolean;
  /** Reads texts of its objects, where it has some. */
  texts?(): Promise<TextsReader>;
  /** Reads a backup so that one can look inside; left out where that can't be. @param plain for what stays there */
  reader?(scratch: Scratch, plain: PlainBytes): Promise<ContentsReader>;
}
