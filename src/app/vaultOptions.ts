import { basename } from 'node:path';
import { systems } from '../systems/registry';
import type { Log, SystemDefinition } from '../core/ports';
import { detectFile } from '../systems/formats';
import { openKnownVaults } from './state/knownVaults';
import type { FolderVaultOptions } from '../vault/folderVault';
import { userFolders } from './environment/userFolders';

/** The suffixes of plain and encrypted files. */
const ENCRYPTION_SUFFIXES = ['', '.gpg', '.pgp'];

/**
 * Returns the file endings that a vault accepts as backups: each system's own, plain and encrypted, and the generic
 * ones.
 */
export function backupEndings(): string[] {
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

/**
 * Returns the options with which all callers open a vault.
 *
 * @param state this user's state folder, which contains the known vaults
 */
export function vaultOptions(
  folder: string,
  log: Log,
  { state } = userFolders(process.env),
): FolderVaultOptions {
  const known = openKnownVaults(state);
  return { folder, clock: { now: () => new Date() }, log, endings: backupEndings(), known };
}
