import type { ErrorInfo } from '../errors';
import type { SearchMatch, SkipReason } from './search';
import type { DatedBackup } from '../backups/datedBackup';
import type { ObjectChange } from '../history/objectHistory';

/** Backups in a row that contain a text. One that does not cover the object, or lacks its value, does not end a period. */
export interface Period {
  first: DatedBackup;
  last: DatedBackup;
}

/** A path that matches in some backups of a cluster. */
export interface HistoryMatch extends SearchMatch {
  /** Oldest first. */
  periods: Period[];
  /** In the newest backup that covers the path. Null if the object was not searched in that backup. */
  inNewest: boolean | null;
  /** If the query asks for them: how often the object was added, changed or deleted, and the last time. */
  changes?: { count: number; last: ObjectChange };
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
  /** Backups that are not in the backup folder. */
  | { reason: 'onlyCopies' | 'vanished'; backups: string[] }
  /** A location, or a copy there, that could not be listed. */
  | { reason: 'location'; location: string; message: string }
  | { reason: 'notImported'; paths: string[]; error: ErrorInfo }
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
