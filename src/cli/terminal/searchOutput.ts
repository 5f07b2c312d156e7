import type { NotSearched } from '../../core/search/searchResults';
import { notSearchedHint, notSearchedNames, notSearchedText } from '../../sheets/search';
import { truncatedListText } from '../../text/figures';
import { utcTimeText } from '../../text/terminal';
import type { Cli } from '../cli';
import type { DatedBackup } from '../../core/backups/datedBackup';

export function backupTimeText({ created, undated }: DatedBackup): string {
  return undated ? 'an unknown time' : utcTimeText(created);
}

export function printNotSearched({ out }: Cli, cluster: string, part: NotSearched): void {
  const names = truncatedListText(notSearchedNames(part), 3);
  const text = `Not searched in ${cluster}: ${notSearchedText(part)}${names && ` (${names})`}.`;
  const hint =
    part.reason === 'masked' ? 'To search them, add --show-secrets.' : notSearchedHint(part);
  if ('error' in part) out.alert(`${text} ${part.error.message} ${part.error.next}`);
  else out.note(hint === undefined ? text : `${text} ${hint}`);
}
