import { notSearchedIn } from '../../core/search/notSearched';
import { unreadParts } from '../../core/search/searchResults';
import type { DecryptionSecrets } from '../../core/ports';
import { fromErrorInfo } from '../../core/errors';
import { notSearchedNames, notSearchedText } from '../../sheets/search';
import { unlessDismissed } from '../ui/dismissal';
import { indexLocationOf } from './historyReader';
import type { Services } from '../services';
import type { ClusterEntry } from '../store/clusterStore';
import type { PickItem } from '../ui/quickPickItems';
import { BACK_UP, endWithAdvice } from '../commands/filters';
import { pathItems } from './pathItems';
import { unlockBackup } from './unlockBackup';

/** A path, or the ID of a backup to unlock. */
type Choice = { path: string } | { locked: string };
type Item = PickItem & { value?: Choice };

/** Lets the user pick one of the objects of all backups. Returns it with the secrets that were entered on the way. */
export async function choosePath(
  services: Services,
  entry: ClusterEntry,
  decryption: DecryptionSecrets,
  title = `History in ${entry.config.name}`,
): Promise<{ path: string; decryption: DecryptionSecrets }> {
  const { machines, store, ui } = services;
  const { name } = entry.config;
  if (entry.listed && entry.backups.length === 0) {
    // What can't be read may contain backups.
    if (entry.unknown[0] !== undefined) throw fromErrorInfo(entry.unknown[0].error);
    endWithAdvice(services, { text: `"${name}" has no backups yet.`, next: BACK_UP }, entry);
  }
  const abort = new AbortController();
  const itemsFor = machines
    .of(entry)
    .call('listPaths', indexLocationOf(entry, decryption), { signal: abort.signal })
    .then(({ unread, ...paths }) => {
      const leftOut = [...unreadParts(unread), ...notSearchedIn(entry)].map((part): Item => {
        const label = `Not listed: ${notSearchedText(part)}`;
        const locked = part.reason === 'locked' ? notSearchedNames(part).at(-1) : undefined;
        if (locked === undefined) return { icon: 'warning', label };
        return { icon: 'lock', label, description: 'select to unlock', value: { locked } };
      });
      return (text: string): Item[] => [...pathItems(paths, text), ...leftOut];
    });
  const options = { title, placeHolder: 'Select an object, or type a part of its path' };
  const picked = await ui.pickOrType<Choice>({ ...options, itemsFor }).finally(() => abort.abort());
  if ('path' in picked) return { path: picked.path, decryption };
  const locked = store.entryOfBackup(entry, picked.locked);
  // Escape leads back to the list of objects.
  const unlocked = await unlessDismissed(unlockBackup(services, locked, decryption));
  return choosePath(services, entry, unlocked ?? decryption, title);
}
