import type { FilesLeft } from '../../core/contents/searchFiles';
import type { ErrorInfo } from '../../core/errors';
import type { ContentsEntry, ContentsSort, InspectedFile, ProgressUpdate } from '../../core/ports';

/** An error as it is shown: what is only for the log stays there. */
export type ShownError = Omit<ErrorInfo, 'detail'>;

/** Where the reading of a file stands. */
export type FileState =
  | { kind: 'reading'; progress?: ProgressUpdate }
  /** `wrong`: what was tried did not open it. */
  | { kind: 'locked'; by: 'passphrase' | 'openpgp'; wrong: boolean }
  | { kind: 'cancelled' }
  | { kind: 'failed'; error: ShownError }
  | { kind: 'shown'; shown: InspectedFile };

/** All that the page of a backup shows, except for its contents. */
export interface FilePage {
  name: string;
  state: FileState;
  /** What happened to the file since it was read. */
  file: 'same' | 'changed' | 'deleted';
  /** A slow action is running. */
  busy?: boolean;
}

/** Which rows of the contents. */
export interface RowsQuery {
  /** Ends with `/`; `''` is the top. */
  folder: string;
  /** Looks for this in paths and values below the folder; `''` lists it. */
  text: string;
  /** How a folder is sorted; what was found stands in the order in which it was found. */
  sort: ContentsSort;
  /** `ContentsRows.next` of the page before. */
  from?: string;
  /** Looks into files, which takes reading the backup once more; else in all that is known without that. */
  files?: true;
}

export interface ContentsRow extends ContentsEntry {
  /** What it was found by. */
  by?: 'path' | 'value';
}

export interface ContentsRows {
  entries: ContentsRow[];
  next?: string;
  /** Bytes of files that were not looked into yet; on the last page before that. */
  files?: number;
  /** Files of this page that are not looked into. */
  left?: FilesLeft;
}

/** From the page to the editor. */
export type FileRequest =
  /** `ready`: the page's script listens now; also after the page was hidden and comes back. */
  | { type: 'ready' | 'read' | 'cancel' | 'unlock' | 'showLog' | 'verify' | 'restore' | 'copyJson' }
  /** `on` is the ID of a definition for the first three, and a path in the contents for the others. */
  | {
      type: 'json' | 'compose' | 'compare' | 'open' | 'objectActions' | 'folderActions';
      on: string;
    }
  | { type: 'rows'; id: number; query: RowsQuery };

/** From the editor to the page. */
export type FileReply =
  | ({ type: 'state' } & FilePage)
  | { type: 'contentsProgress'; progress: ProgressUpdate }
  | { type: 'rows'; id: number; rows?: ContentsRows; error?: string }
  /** Moves the focus to the contents. */
  | { type: 'lookInside' };
