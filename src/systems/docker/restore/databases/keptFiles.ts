import { posix } from 'node:path';
import { textToRaw } from '../../../../core/util/fileName';
import { pathInPlace } from '../../../../databases/files/dataFiles';
import type { StoredDatabase } from '../../../../databases/record';
import type { EntryTest } from '../../data/volumePaths';

/** Whether a restore must keep some of the files that loading a database would delete. */
export function hasKeptFiles(
  database: Pick<StoredDatabase, 'mount' | 'folder' | 'files'>,
  isKept: EntryTest,
): boolean {
  const folder = pathInPlace(database);
  return database.files.some((name) =>
    isKept(textToRaw(posix.join(folder, name)), { type: 'directory' }),
  );
}
