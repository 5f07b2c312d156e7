import { listCopies } from '../backupFolder/copies/copiesAsBackupFolder';
import { copyErrors } from '../backupFolder/copies/errors';
import { idsOf } from '../core/backups/backup';
import { joinAddress, locationText } from '../core/copies/copyAddress';
import { copyFolders } from '../core/copies/copyNames';
import { throwIfCancelled } from '../core/errors';
import type { BackupFile } from '../core/model';
import type { BackupFolderProblem } from '../core/ports';
import { untilCancelled } from '../core/util/untilCancelled';
import { withCopyTimeouts } from '../backupFolder/copies/timeouts';
import { openCopyLocation } from './openFolderOrCopies';

/** How long a location may take to respond, if the answer depends on it, and if it only adds to the answer. */
const NEEDED_TIMEOUT_SECONDS = 10;
const OPTIONAL_TIMEOUT_SECONDS = 2;

/** Lists a cluster's copies at one location, as `BackupSources.listLocation` requires. */
export async function listLocation(
  address: string,
  request: { cluster: string; inFolder: readonly BackupFile[]; isNeeded: boolean },
  signal: AbortSignal,
): Promise<{ files: BackupFile[]; problems: BackupFolderProblem[] }> {
  const { cluster, inFolder, isNeeded } = request;
  const seconds = isNeeded ? NEEDED_TIMEOUT_SECONDS : OPTIONAL_TIMEOUT_SECONDS;
  const store = withCopyTimeouts(await openCopyLocation(address), locationText(address));
  try {
    const timeout = AbortSignal.timeout(seconds * 1000);
    const either = AbortSignal.any([signal, timeout]);
    await untilCancelled(store.list(cluster, either), either).catch((error: unknown) => {
      throwIfCancelled(signal);
      if (!timeout.aborted) throw error;
      throw copyErrors.unreachable({
        message: `${locationText(address)} did not respond within ${seconds} seconds.`,
        next: 'To wait longer, run "cluster-backup list --copies ADDRESS".',
      });
    });
    const folders = copyFolders(cluster, inFolder);
    const { copies, unreadable } = await listCopies(store, { address, folders, signal });
    // Another cluster may now have a previous name of this one.
    const ids = new Set(inFolder.flatMap(idsOf));
    const isOwn = (name: string) => name.startsWith(`${cluster}/`);
    return {
      files: copies.flatMap(({ name, backup }) =>
        isOwn(name) || ids.has(backup.manifest.id) ? backup : [],
      ),
      problems: unreadable
        .filter(({ name }) => isOwn(name))
        .map(({ name, error }) => ({ path: joinAddress(address, name), error })),
    };
  } finally {
    store.close();
  }
}
