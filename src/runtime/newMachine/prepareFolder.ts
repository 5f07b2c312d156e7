import { mkdir, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { openBackupFolder } from '../../backupFolder/backupFolder';
import { writeContinued, writeTakeover } from '../../backupFolder/clusterRecords';
import { readSmallText } from '../../host/fs/smallFile';
import { backupsOf } from '../../core/backups/backup';
import { isProtection } from '../../core/backups/restorable';
import { configErrors } from '../../core/config/configErrors';
import type { ClusterConfig } from '../../core/config/parse';
import type { RunContext } from '../../core/ports';
import type { ClusterRename } from '../../core/ports/folderRecords';
import { backupFolderOptions } from '../storage/backupFolderOptions';

export interface RecoveredFolder {
  config: Pick<ClusterConfig, 'name' | 'backupFolder' | 'encryption'>;
  /** The IDs of the cluster's backups at the location. */
  ids: readonly string[];
  renames: ClusterRename[];
  continues?: readonly string[] | undefined;
  /** It is saved as the first of the configured `publicKeys`. */
  publicKey: string | undefined;
  isTest: boolean;
}

/**
 * Prepares this machine for a cluster from a location. Call it before the entry is written, so that no schedule runs first.
 *
 * @throws `config.nameTaken` if the folder has only other backups of that name, `config.notWritten`, `vault.…`
 */
export async function prepareRecoveredCluster(
  {
    config: { name, backupFolder: folder, encryption },
    ids,
    renames,
    continues = [],
    publicKey,
    isTest,
  }: RecoveredFolder,
  { clock, log }: RunContext,
): Promise<void> {
  const backupFolder = openBackupFolder(backupFolderOptions(folder, log));
  const existing = backupsOf(await backupFolder.list(name)).filter(isProtection);
  if (existing.length > 0 && !existing.some((one) => one.ids.some((id) => ids.includes(id)))) {
    throw configErrors.nameTaken({
      message: `The backup folder ${folder} has other backups of a cluster named "${name}".`,
      next: 'Choose another backup folder. Nothing was written.',
    });
  }
  const [keyFile] =
    encryption !== 'none' && 'publicKeys' in encryption ? encryption.publicKeys : [];
  if (keyFile !== undefined && publicKey !== undefined) await savePublicKey(keyFile, publicKey);
  await backupFolder.assertWritable();
  // An old backup folder that is used again keeps its record.
  if (continues.length > 0) await writeContinued(join(folder, name), continues);
  await writeTakeover(join(folder, name), {
    awaitsRestore: true,
    ...(isTest && { isTest }),
    at: clock.now().toISOString(),
    renames,
  });
}

async function savePublicKey(file: string, key: string): Promise<void> {
  if ((await readSmallText(file).catch(() => undefined)) === key) return;
  try {
    await mkdir(dirname(file), { recursive: true });
    await writeFile(file, key, { flag: 'wx' });
  } catch (cause) {
    throw configErrors.notWritten({
      message: `The public key could not be saved as ${file}.`,
      next: 'If that file exists, rename it. Otherwise check that you may write to the folder.',
      cause,
    });
  }
}
