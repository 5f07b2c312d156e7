import { type RawName, rawPosix } from '../../../../../core/util/fileName';
import { normalizeEntryPath } from '../../../../../archives/tar/entryStates';
import type { TarEntry } from '../../../../../archives/tar/tarHeaders';
import { TarReader } from '../../../../../archives/tar/tarReader';
import type { ListedEntry } from '../../../cluster/preparation';
import { ALL_ENTRIES } from '../../entryListings';
import type { SavedBackup } from './walkBackup';

export function plainName(raw: RawName): RawName {
  return normalizeEntryPath(rawPosix.normalize(raw));
}

/**
 * Reports the entries of volumes and folders. What is not listed yet is read completely.
 *
 * @param folders in the archive
 */
export async function listContents(
  backup: SavedBackup,
  contents: Iterable<{ folder: string; sha256: string | undefined }>,
  folders: ReadonlySet<string>,
  onEntry: (folder: string, name: RawName, entry: ListedEntry) => void,
): Promise<void> {
  const report = (folder: string, path: RawName, { type, size }: Pick<TarEntry, 'type' | 'size'>) =>
    onEntry(folder, plainName(path), {
      isFolder: type === 'directory',
      size,
      isHardLink: type === 'hardlink',
    });
  const unlisted = new Set(folders);
  for (const { folder, sha256 } of contents) {
    const listed = backup.listings.find(sha256, ALL_ENTRIES);
    if (listed && unlisted.delete(folder)) for (const entry of listed) report(folder, ...entry);
  }
  if (unlisted.size === 0) return;
  await backup.walk({
    content(folder) {
      if (!unlisted.has(folder)) return undefined;
      const reader = new TarReader(
        { entry: (entry) => report(folder, entry.rawPath, entry) },
        { what: `The tar of ${folder}`, allowTrailingZeros: true },
      );
      return { write: (chunk) => reader.push(chunk), end: () => undefined };
    },
  });
}
