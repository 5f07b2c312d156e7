import type { ErrorInfo } from '../errors';
import type { Manifest } from '../model';
import type { SnapshotChecker, FileKind } from './snapshot';

/** What is known of a backup before it is read. */
export interface KnownFile {
  /** What it is by its first bytes. */
  kind: FileKind;
  /** Where it lies, if it is a plain file. */
  path?: string | undefined;
}

/** A backup that was read to its end, or to where it is damaged. */
export interface ReadBackup extends Pick<KnownFile, 'kind'> {
  /** Of one that lies in a vault. */
  manifest: Manifest | undefined;
  /** What is wrong with it. */
  error: ErrorInfo | undefined;
  now: Date;
}

/** Checks a backup as every checker does, and sums it up for people. */
export interface SummaryReader extends SnapshotChecker {
  /** After it was read, whole or not. */
  sumUp(read: ReadBackup): Summary | Promise<Summary>;
}

/** What a backup is and holds, at a glance. All of it is data: whoever shows it knows no system. */
export interface Summary {
  /** What it is, and whose: "Docker Swarm backup of prod". */
  title: string;
  /** When it was taken, ISO 8601; left out where nothing says it. */
  taken?: string;
  verdict: Verdict;
  /** Why no cluster can be restored from it; left out where one can. */
  unfit?: string;
  /** Whether its things can be listed one by one. */
  opens: boolean;
  notices: SummaryNotice[];
  figures: [count: number, what: string][];
  facts: SummaryFact[];
  /** What whoever gets the file can read in it where it is not encrypted. */
  exposes?: string;
  /** What its JSON is, where it can be copied as such. */
  json?: string;
  tables: SummaryTable[];
}

/** How good something is; it never says more than the words beside it. */
export type Tone = 'good' | 'warning' | 'bad' | 'other';

export interface Verdict {
  tone: Tone;
  title: string;
  text: string;
  /** What to do now. */
  next?: string;
  /** Of a damaged backup: how far it could be read. */
  readable?: string;
}

export interface SummaryNotice {
  tone: Tone;
  title: string;
  groups: { title?: string; lines: string[] }[];
}

export interface SummaryFact {
  name: string;
  value: string | number;
  /** A time is ISO 8601. */
  as?: 'code' | 'bytes' | 'time';
  /** Stands below it. */
  second?: string;
}

export interface SummaryTable {
  id: string;
  title: string;
  /** What a row is: one, many. */
  noun: [one: string, many: string];
  about?: string;
  columns: { title: string; figures?: 'count' | 'bytes' }[];
  rows: SummaryRow[];
  /** Column by which it is sorted at first; in the order of the rows when left out. */
  by?: number;
  /** The rows add up to a whole. */
  adds?: boolean;
}

export interface SummaryRow {
  cells: SummaryCell[];
  actions?: SummaryAction[];
}

export type SummaryCell =
  | string
  | number
  | {
      text: string;
      /** What it is sorted by, where that is not its text. */
      value?: string | number;
      code?: boolean;
      tone?: Tone;
      /** Stand below the text. */
      lines?: string[];
    };

/** What can be done with a row. */
export interface SummaryAction {
  /** `show`: a folder of the contents; `json`, `compose`: a text; `compare`: with the cluster now. */
  does: 'show' | 'json' | 'compose' | 'compare';
  /** Path of the folder, id of the object. */
  on: string;
  title: string;
}
