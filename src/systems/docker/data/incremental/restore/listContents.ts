import { posix } from 'node:path';
import { normalizeEntryPath } from '../../../../shared/tar/entryStates';
import { TarReader } from '../../../../shared/tar/tarReader';
import type { ListedEntry } from '../../../cluster/preparation';
import type { SavedBackup } from './walkBackup';

export function plainName(raw: string): string {
  return normalizeEntryPath(posix.normalize(raw));
}

/** Reads volumes and folders completely, and reports their entries. @param folders in the archive */
export async function listContents(
  backup: SavedBackup,
  folders: ReadonlySet<string>,
  onEntry: (folder: string, name: string, entry: ListedEntry) => void,
): Promise<void> {
  if (folders.size === 0) return;
  await backup.walk({
    content(folder) {
      if (!folders.has(folder)) return undefined;
      const reader = new TarReader(
        {
          entry: ({ rawPath, type, size }) =>
            onEntry(folder, plainName(rawPath), {
              isFolder: type === 'directory',
              size,
              isHardLink: type === 'hardlink',
            }),
        },
        { what: `The tar of ${folder}`, allowTrailingZeros: true },
      );
      return { write: (chunk) => reader.push(chunk), end: () => undefined };
    },
  });
}
