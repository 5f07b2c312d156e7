import type { ErrorInfo } from '../errors';
import type { BackupFile, Manifest, Verification } from '../model/model';
import type { Sheet } from '../model/sheet';
import type { FileKind, SnapshotReport } from '../model/snapshot';

/** What is known about a backup before it is read, and what will be shown of it. */
export interface InspectOptions {
  /** Detected from the first bytes. */
  kind: FileKind;
  /** Set for a plain file. */
  path?: string | undefined;
  /** The sheet is for the page, which does not show the vendor's text. */
  forPage?: boolean;
  /** How to add up the keys. */
  keys?: KeysQuery | undefined;
}

/** Keys that are added up by their first parts. */
export interface KeysQuery {
  /** How many parts of a key, split at `/`, make a row. */
  depth: number;
  /** A literal prefix. An empty one matches all keys. */
  filter: string;
}

/** A backup that was read to its end, or to where it is damaged. */
export interface ReadBackup extends InspectOptions {
  report: SnapshotReport;
  /** Set for a backup in a backup folder. */
  manifest?: Manifest | undefined;
  /** Set for a damaged backup. */
  error?: ErrorInfo | undefined;
  now: Date;
}

export interface Description {
  /** Its rows can have the actions `browse` (a folder), and `json`, `compose` and `compare` (an object). */
  sheet: Sheet;
  /** Whether its objects can be listed. */
  browsable: boolean;
  /** Why no cluster can be restored from it. Default: only if it is damaged. */
  notRestorable?: string | undefined;
  /** Ends the sentence "anyone who can read this file can read …". */
  exposes?: string;
  /** Added to the JSON of `show --contents`. Members may be added, never changed. */
  document?: object;
  /** Exactly what the product's own tool prints, if enough could be read. With a hint, the page offers to copy the JSON. */
  vendor?: { text?: string; json?: string; copyHint?: string | undefined };
}

/** A file that was read to its end, or to where it is damaged. */
export interface InspectedFile extends Description {
  path: string;
  /** Bytes as stored. */
  size: number;
  backup?: BackupFile | undefined;
  databases?: SnapshotReport['databases'];
  tables?: SnapshotReport['tables'];
  encryption: Manifest['encryption'];
  /** Absent for a file that is no backup, or has a newer format. */
  verification?: Verification | undefined;
  error?: ErrorInfo | undefined;
}

/** The documents that a backup has of its objects. */
export interface BackupTexts {
  /** Whether all texts were read, so that the rest of the backup can be skipped. */
  hasAll: boolean;
  /** When the backup was made. */
  created: string;
  /**
   * @param id omit it to get the whole backup, if that is one text
   * @param as `portable` gives the form of `liveText`, for comparing; the others give the exact bytes
   */
  text(id: string | undefined, as: TextForm): string | undefined;
}

export type TextForm = 'json' | 'compose' | 'portable';
