import type { SkippedFiles } from '../../core/search/searchFiles';
import type { ErrorInfo } from '../../core/errors';
import type { BackupFile } from '../../core/model/model';
import type { ContentsEntry, ContentsSort, InspectedFile, ProgressUpdate } from '../../core/ports';
import type { Section } from '../../core/model/sheet';

/** An error for display, without the details that are only for the log. */
export type ShownError = Omit<ErrorInfo, 'detail'>;

/** The state of reading a file. */
export type FileState =
  | { kind: 'reading'; progress?: ProgressUpdate }
  /** `wrong`: the last attempt did not decrypt the file. */
  | { kind: 'locked'; by: 'passphrase' | 'openpgp'; wrong: boolean }
  | { kind: 'cancelled' }
  /** A copy that is downloaded only on request. */
  | { kind: 'remote'; bytes: number }
  | { kind: 'failed'; error: ShownError }
  | { kind: 'shown'; shown: InspectedFile };

/** All that the page of a backup shows, except for its contents. */
export interface FilePage {
  name: string;
  state: FileState;
  /** What happened to the file since it was read. */
  file: 'same' | 'changed' | 'deleted';
  /** The file as its cluster lists it now. */
  listed?: BackupFile | undefined;
  /** Where the file's backup has an intact copy. */
  intactCopy?: string | undefined;
  /** The backup is damaged, and a copy can replace it. */
  canReplace?: boolean | undefined;
  /** What its cluster adds to the first screen: the retention, and the changes. */
  summary?: Section[] | undefined;
  /** A slow action is running. */
  busy?: boolean;
}

/** Selects rows of the contents. */
export interface RowsQuery {
  /** Ends with `/`; `''` is the top. */
  folder: string;
  /** The text to search for in paths and values below the folder. `''` lists the folder. */
  text: string;
  /** How a folder is sorted. Search results stay in the order in which they were found. */
  sort: ContentsSort;
  /** `ContentsRows.next` of the previous page. */
  from?: string;
  /** Searches inside files, which reads the backup again. Otherwise only what was already read is searched. */
  files?: true;
}

export interface ContentsRow extends ContentsEntry {
  /** Which part matched the search. */
  by?: 'path' | 'value';
  /** It can be restored alone. */
  canRestore?: true;
}

export interface ContentsRows {
  entries: ContentsRow[];
  next?: string;
  /** The bytes of files that have not been searched yet. Set on the last page before the file search. */
  files?: number;
  /** The files of this page that are not searched. */
  left?: SkippedFiles;
  /** How many objects of this page have secrets that are not searched. */
  secretsLeft?: number;
  /** As in `Contents`. */
  undecoded?: string[];
}

/** From the page to the editor. */
export type FileRequest =
  /** `ready`: the page's script is listening. Also sent when a hidden page is shown again. */
  | { type: 'ready' | 'read' | 'cancel' | 'unlock' | 'showLog' | 'verify' | 'restore' | 'copyJson' }
  | { type: 'openDatabase' | 'replace' | 'pin' | 'unpin' | 'editPolicy' | 'comparePrevious' }
  /** `on` is the ID of a definition for the first three, and a path in the contents for the others. */
  | {
      type: 'json' | 'compose' | 'compare' | 'open' | 'history' | 'objectActions' | 'folderActions';
      on: string;
    }
  /** `on` is a selector, such as `stack/shop`. */
  | { type: 'restoreOnly' | 'rollBack'; on: string }
  | { type: 'restoreTable' | 'saveTable'; on: string }
  | { type: 'rows'; id: number; query: RowsQuery };

/** From the editor to the page. */
export type FileReply =
  | ({ type: 'state' } & FilePage)
  | { type: 'contentsProgress'; progress: ProgressUpdate }
  | { type: 'rows'; id: number; rows?: ContentsRows; error?: string };
