import type { HistoryMatch, NotSearched } from '../core/search/searchResults';
import { counted } from '../text/figures';

/** Whether a text is still in the newest backup, in words. */
export function newestText({ inNewest }: Pick<HistoryMatch, 'inNewest'>): string {
  if (inNewest === null) return 'unknown for the newest backup';
  return inNewest ? 'still in the newest backup' : 'not in the newest backup';
}

/** What was not searched: `3 binary files`. */
export function notSearchedText(part: NotSearched): string {
  switch (part.reason) {
    case 'binary':
      return counted(part.paths.length, 'binary file');
    case 'large':
      return `${counted(part.paths.length, 'file')} over 256 MiB`;
    case 'masked':
      return `masked secrets in ${counted(part.paths.length, 'object')}`;
    case 'locked':
    case 'unreadable':
      return part.backups.length === 0
        ? `${part.reason} backups`
        : counted(part.backups.length, `${part.reason} backup`);
    case 'onPlatform':
      return 'backups on the platform';
    case 'notBrowsable':
      return "backups that can't be browsed";
    case 'noBackups':
      return 'no backups in the backup folder';
  }
}

/** The paths, or the IDs of the backups, that were not searched. */
export function notSearchedNames(part: NotSearched): string[] {
  if ('paths' in part) return part.paths;
  return 'backups' in part ? part.backups : [];
}
