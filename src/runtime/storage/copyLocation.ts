import type { LockSetting } from '../../core/model/copyLock';
import { copyFolders } from '../../core/copies/copyNames';
import type { BackupFile } from '../../core/model/model';
import { copyStatusIn, type CopyStatus } from '../../core/operations/copy/copyStatus';
import { locationText } from '../../core/copies/copyAddress';
import type { CopyStore, Log, BackupReader } from '../../core/ports';
import { copiesReader } from '../../backupFolder/copies/copiesReader';
import { listCopies } from '../../backupFolder/copies/listCopies';
import { openCopies } from '../../backupFolder/copies/openCopies';
import { openKnownBackupFolders } from './knownBackupFolders';
import { userFolders } from '../../host/environment/userFolders';
import { withCopyTimeouts } from '../../backupFolder/copies/timeouts';
import { manifestAt } from '../../core/copies/encryptedCopies';

/** Opens a location of copies, with this user's list of known backup folders. */
export function openCopyLocation(to: string, lock?: LockSetting): Promise<CopyStore> {
  return openCopies(to, openKnownBackupFolders(userFolders(process.env).state), lock);
}

/** Opens a location of copies for reading. Its connection is not closed. */
export async function openLocationReader(to: string, log: Log): Promise<BackupReader> {
  return copiesReader(await openCopyLocation(to), to, log);
}

/**
 * Checks whether a location has a copy of a backup.
 *
 * @param backup if undefined, only checks that the location can be listed
 * @returns an error if the copy exists but can't be read
 * @throws if the location can't be listed, so that the state of its copies is unknown
 */
export async function copyStatusAt(
  to: string,
  cluster: string,
  backup: BackupFile | undefined,
  signal: AbortSignal,
): Promise<CopyStatus> {
  const store = withCopyTimeouts(await openCopyLocation(to), locationText(to));
  try {
    if (backup === undefined) {
      await store.list(cluster, signal);
      return 'missing';
    }
    const { file } = manifestAt(to, backup.manifest);
    const folders = copyFolders(cluster, [backup]);
    const listing = await listCopies(store, { address: to, folders, file, signal });
    return copyStatusIn(to, listing)(backup.manifest);
  } finally {
    store.close();
  }
}

/** Reads the copies at a location without the backup folder. */
export async function withLocationReader<T>(
  to: string,
  log: Log,
  read: (copies: BackupReader) => Promise<T>,
): Promise<T> {
  const store = await openCopyLocation(to);
  try {
    return await read(copiesReader(store, to, log));
  } finally {
    store.close();
  }
}
