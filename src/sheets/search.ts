import { locationText } from '../core/copies/copyAddress';
import type { Comparison } from '../core/contents/compare';
import { applicableEntries } from '../core/model/sheet';
import type { HistoryMatch, NotSearched } from '../core/search/searchResults';
import { counted } from '../text/figures';
import { databaseTitle } from './databaseChanges';
import { serverNameOf } from './databases';

export const RAW_HINT =
  'Paths below raw/ are stored records that "ls" does not list. To read one, run "cluster-backup cat" with --show-secrets.';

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
    case 'noValue':
      return `${counted(part.paths.length, 'secret value')} that not all backups contain`;
    case 'undecoded':
      return counted(part.paths.length, 'encrypted or compressed part');
    case 'notImported':
      return `${counted(part.paths.length, 'file')} waiting for import`;
    case 'onlyCopies':
      return `${counted(part.backups.length, 'backup')} stored only as copies`;
    case 'vanished':
      return counted(part.backups.length, 'vanished backup');
    case 'location':
      return `copies at ${locationText(part.location)}`;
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

/** Why something was not searched, or how to search it. */
export function notSearchedHint(part: NotSearched): string | undefined {
  if (part.reason === 'onlyCopies') return 'To search one, run "cluster-backup find ID TEXT".';
  return part.reason === 'location' ? part.message : undefined;
}

/** One sentence for each kind of object that a comparison leaves out. */
export function notComparedTexts({
  notCompared,
  valuesNotCompared = 0,
  databases = [],
}: Comparison): string[] {
  return applicableEntries([
    notCompared > 0 &&
      `${counted(notCompared, 'object')} not compared: a backup leaves out such objects, or they were not read from the running cluster.`,
    valuesNotCompared > 0 &&
      `${counted(valuesNotCompared, 'secret value')} not compared: at least one side was read without values, or without their key.`,
    ...databases.map((database) =>
      database.state === 'unknown'
        ? `Database ${serverNameOf(database.id)} not compared: only one side has its tables.`
        : database.state === 'sameCounts' && `${databaseTitle(database)}.`,
    ),
  ]);
}

/** The paths, or the IDs of the backups, that were not searched. */
export function notSearchedNames(part: NotSearched): string[] {
  if ('paths' in part) return part.paths;
  return 'backups' in part ? part.backups : [];
}
