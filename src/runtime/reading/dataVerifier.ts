import { basename, dirname } from 'node:path';
import { openBackupFolder } from '../../backupFolder/backupFolder';
import { isRemote } from '../../core/copies/copyAddress';
import { hasCode, messageOf, throwIfCancelled, type ErrorInfo } from '../../core/errors';
import type { StoredSource } from '../../core/operations/storedSource';
import type { DataVerifier } from '../../core/operations/verify/dataResult';
import type { DecryptionSecrets, RunContext } from '../../core/ports';
import { resticErrors } from '../../restic/errors';
import type { ExamineRequest } from '../../restic/upkeep/examine';
import { backupFolderOptions } from '../storage/backupFolderOptions';
import { loadEncryptor } from '../cluster/createClusterDependencies';
import { userFolders } from '../../host/environment/userFolders';
import { folderOfFile } from '../storage/dataOfSource';
import { STDIN } from '../storage/stdinSource';

/** After a reader has failed, so much of a local repository is read besides the files that restic has named. */
const SEARCH_BYTES = 1024 ** 3;

/** Returns the verifier for the repositories next to the file with this path or remote address. */
export function dataVerifier(
  path: string,
  decryption: DecryptionSecrets,
  { backup, ...request }: ExamineRequest & Pick<StoredSource, 'backup'>,
  context: RunContext,
): DataVerifier {
  return async (data) => {
    if (path === STDIN) {
      throw resticErrors.noRepository({
        message: "The data of an incremental backup can't be verified from standard input.",
        next: 'Name the backup by its ID or its path.',
      });
    }
    const backups = folderOfFile(path);
    if (backup?.hasHiddenData) {
      const { verifyHiddenCopy } = await import('../../restic/read/remote/hiddenCopy');
      return verifyHiddenCopy({ backups, manifest: backup.manifest }, context);
    }
    const { verifyData } = await import('../../restic/upkeep/verifyData');
    const { state } = userFolders(process.env);
    const encryptor = await loadEncryptor();
    const cluster = await clusterIn(backups, context);
    return verifyData(data, { backups, state, encryptor, decryption, cluster }, request, context);
  };
}

/** Returns undefined for a folder that is not in a backup folder, and is left as it is. */
async function clusterIn(backups: string, { log }: RunContext) {
  if (isRemote(backups)) return undefined;
  const backupFolder = openBackupFolder(backupFolderOptions(dirname(backups), log));
  const id = await backupFolder.id().catch(() => undefined);
  return id === undefined ? undefined : { backupFolder, name: basename(backups) };
}

/** Finds out whether a reader has failed because the data of its backup is damaged. */
export async function dataDamageBehind(
  error: unknown,
  {
    stored,
    path,
    decryption,
  }: { stored: StoredSource; path: string; decryption: DecryptionSecrets },
  context: Pick<RunContext, 'signal' | 'clock' | 'log'>,
): Promise<ErrorInfo | undefined> {
  const data = (stored.backup?.manifest ?? stored.manifest)?.incremental;
  if (!data || !hasCode(error, /^restic\.(failed|noRepository)$|^core\.restoreIncomplete$/))
    return undefined;
  // Verifying hidden versions downloads all of them, and the error already names a damaged one.
  if (stored.backup?.hasHiddenData) return undefined;
  const isLocal = !isRemote(path) && data.repositories.every(({ address }) => !address);
  const maxBytes = isLocal ? SEARCH_BYTES : 0;
  const request = { since: Infinity, maxBytes, failure: messageOf(error) };
  const verify = dataVerifier(path, decryption, request, { progress: () => undefined, ...context });
  try {
    return (await verify(data)).damage;
  } catch (failure) {
    throwIfCancelled(context.signal);
    context.log.warn(`It is not known whether ${stored.name} is damaged. ${messageOf(failure)}`);
    return undefined;
  }
}
