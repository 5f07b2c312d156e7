import { basename } from 'node:path';
import { systems } from '../../systems/registry';
import type { BackupFile } from '../../core/model';
import type { Log, SystemDefinition } from '../../core/ports';
import {
  detectFile,
  detectOtherFile,
  detectSnapshotFormat,
  formatOfFile,
} from '../../systems/formats';
import { openKnownBackupFolders } from '../state/knownBackupFolders';
import type { BackupFolderOptions } from '../../backupFolder/backupFolder';
import { userFolders } from '../environment/userFolders';

/** The suffixes of plain and encrypted files. */
const ENCRYPTION_SUFFIXES = ['', '.gpg', '.pgp'];

/**
 * Returns the file endings that a backup folder accepts as backups: each system's own, plain and encrypted, and the
 * generic ones.
 */
function backupEndings(): string[] {
  return systems.flatMap(({ format, capabilities: { looseEndings = [] } }) => [
    ...(format === undefined ? [] : [format.ending, `${format.ending}.gpg`]),
    ...looseEndings.flatMap((ending) =>
      ending === '' ? '' : ENCRYPTION_SUFFIXES.map((s) => ending + s),
    ),
  ]);
}

/** Whether a file with a generic ending is a backup of this system, judged by its content. */
export async function isBackupWithGenericEnding(
  path: string,
  { format, capabilities }: SystemDefinition,
) {
  const plain = basename(path).replace(/\.(gpg|pgp)$/, '');
  const ending = /\.[^.]*$/.exec(plain)?.[0] ?? '';
  if (capabilities.looseEndings?.includes(ending) !== true) return false;
  const { id } = await detectFile(path);
  return (format !== undefined && id === format.id) || id === 'openpgp';
}

async function isBackup(path: string, others: () => Promise<BackupFile[]>): Promise<boolean> {
  // Another type's snapshot is never imported, so nothing must wait for it.
  const product = await detectSnapshotFormat(path);
  const known = product === undefined ? [] : await others();
  if (known.length > 0 && known.every(({ manifest }) => manifest.format !== product)) return false;
  if (formatOfFile(path) !== undefined)
    return product !== undefined || (await detectOtherFile(path)) === undefined;
  for (const system of systems) if (await isBackupWithGenericEnding(path, system)) return true;
  return false;
}

/**
 * Returns the options with which all callers open a backup folder.
 *
 * @param state this user's state folder, which contains the known backup folders
 */
export function backupFolderOptions(
  folder: string,
  log: Log,
  { state }: { state: string } = userFolders(process.env),
): BackupFolderOptions {
  const known = openKnownBackupFolders(state);
  const clock = { now: () => new Date() };
  return { folder, clock, log, endings: backupEndings(), isBackup, known };
}
