import type { ErrorInfo } from '../errors';
import type { SearchMatch, SkipReason } from './search';

export interface DatedBackup {
  id: string;
  /** ISO 8601. */
  created: string;
}

/** Backups in a row that contain a text. A partial backup that lacks the object does not end a period. */
export interface Period {
  first: DatedBackup;
  last: DatedBackup;
}

/** A path that matches in some backups of a cluster. */
export interface HistoryMatch extends SearchMatch {
  /** Oldest first. */
  periods: Period[];
  /** Null if the newest backup does not tell: it is partial, or the object was not searched in it. */
  inNewest: boolean | null;
}

/** Matches that were just found. Each replaces an earlier match of its path. */
export interface FoundMatches {
  matches: HistoryMatch[];
  /** False while more backups have to be read for these paths, so that their periods can still change. */
  isFinal: boolean;
}

/** A part of a cluster's backups that was not searched. */
export type NotSearched =
  | { reason: SkipReason; paths: string[] }
  /** `backups` has IDs. It is empty if they are not known. */
  | { reason: 'locked' | 'unreadable'; backups: string[]; error: ErrorInfo }
  | { reason: 'onPlatform' | 'notBrowsable' | 'noBackups' };

const LOCKED_CODES = /^(core\.needs(Passphrase|Key)|openpgp\.wrongPassphrase)$/;

/** Returns the entry for backups that could not be opened. */
export function unreadPart(error: ErrorInfo, backups: string[] = []): NotSearched {
  return { reason: LOCKED_CODES.test(error.code) ? 'locked' : 'unreadable', backups, error };
}

/** Returns one entry for all locked backups, and one for each other error. */
export function unreadParts(unread: readonly { id: string; error: ErrorInfo }[]): NotSearched[] {
  const groups = new Map<string, { error: ErrorInfo; ids: string[] }>();
  for (const { id, error } of unread) {
    const key = LOCKED_CODES.test(error.code) ? error.code : error.message;
    const group = groups.get(key) ?? { error, ids: [] };
    groups.set(key, group);
    group.ids.push(id);
  }
  return [...groups.values()].map(({ error, ids }) => unreadPart(error, ids));
}
