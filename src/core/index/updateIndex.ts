import { toErrorInfo } from '../errors';
import type { BackupFile } from '../model/model';
import type { Log, SnapshotChecker, ClusterDependencies } from '../ports';
import { Lister } from './lister';
import { MAX_OBJECTS_ON_THE_WAY } from './listing';
import { type IndexDependencies, StoredIndex } from './storedIndex';
import { readIndexHeader } from './encryptedIndex';

/**
 * Returns the secrets that open the cluster's new backups. Undefined if it takes a private key that is not here.
 */
function secretsOfNewBackups({
  encryption,
  decryption,
}: Pick<ClusterDependencies, 'encryption' | 'decryption'>):
  IndexDependencies['decryption'] | undefined {
  if (encryption.kind === 'passphrase') return { passphrase: encryption.passphrase };
  return encryption.kind === 'none' || decryption.privateKeys ? decryption : undefined;
}

export function noIndexWithoutKeyText(cluster: string): string {
  return `Only a private key opens the backups of "${cluster}", so there is no index without that key.`;
}

/** Adds a backup to the index while the backup is made. */
export interface IndexUpdate {
  /** Returns a checker that also lists the objects, if the index is updated. */
  listAlong(checker: SnapshotChecker): SnapshotChecker;
  /** Call this when the backup is committed. It does not fail. */
  save(backup: BackupFile): Promise<void>;
}

export const NO_INDEX_UPDATE: IndexUpdate = {
  listAlong: (checker) => checker,
  save: () => Promise.resolve(),
};

export function prepareIndexUpdate(cluster: ClusterDependencies, log: Log): IndexUpdate {
  const { format, name } = cluster;
  const decryption = secretsOfNewBackups(cluster);
  let lister: Lister | undefined;
  return {
    listAlong(checker) {
      if (format.walker === undefined || format.walksCopy || decryption === undefined)
        return checker;
      return (lister = new Lister(format, { limit: MAX_OBJECTS_ON_THE_WAY, checker }));
    },
    async save(backup) {
      if (format.walker === undefined) return;
      if (decryption === undefined) log.info(noIndexWithoutKeyText(name));
      else if (lister) await addToIndex(backup, lister, { ...cluster, decryption }, log);
    },
  };
}

/** Saves what a lister has seen while it verified a backup. A failure is only logged. */
export async function addToIndex(
  backup: BackupFile,
  lister: Lister,
  deps: IndexDependencies,
  log: Log,
): Promise<void> {
  // Reading the data of an incremental backup waits until a user needs it.
  if (lister.needsData) return;
  try {
    const listing = lister.listing();
    const index = await StoredIndex.open(deps, log);
    const state = index.backups.find(({ ids }) => ids.includes(backup.manifest.id));
    if (state !== undefined) await index.add(state, listing);
    await index.save();
  } catch (error) {
    log.info(`${backup.manifest.file} is not in the index yet. ${toErrorInfo(error).message}`);
  }
}

/** Whether the index lists this backup. It needs no secret. */
export async function isIndexed(
  { manifest }: BackupFile,
  backupFolder: IndexDependencies['backupFolder'],
): Promise<boolean> {
  const file = await backupFolder.records.index.read(manifest.cluster).catch(() => undefined);
  return file !== undefined && readIndexHeader(file)?.noted.includes(manifest.id) === true;
}

/** Removes deleted backups from the index. Without the secrets, this happens when the index is next saved. */
export async function forgetDeletedBackups(deps: IndexDependencies, log: Log): Promise<void> {
  try {
    await (await StoredIndex.open(deps, log)).save();
  } catch (error) {
    log.debug(`The index of "${deps.name}" was not updated: ${toErrorInfo(error).message}`);
  }
}
