import { toErrorInfo } from '../errors';
import type { Backup } from '../model';
import type { ClusterParts } from '../operations/clusterParts';
import type { BackupSource, Lister, Log } from '../ports';
import { MAX_OBJECTS_ON_THE_WAY } from './listing';
import { StoredIndex } from './storedIndex';
import type { IndexParts } from './storedIndex';
import { readIndexHeader } from './encryptedIndex';

/**
 * Returns the secrets that open the cluster's new backups. Undefined if it takes a private key that is not here.
 */
function secretsOfNewBackups({
  encryption,
  decryption,
}: Pick<ClusterParts, 'encryption' | 'decryption'>): IndexParts['decryption'] | undefined {
  if (encryption.kind === 'passphrase') return { passphrase: encryption.passphrase };
  return encryption.kind === 'none' || decryption.privateKeys ? decryption : undefined;
}

export function noIndexWithoutKeyText(cluster: string): string {
  return `Only a private key opens the backups of "${cluster}", so there is no index without that key.`;
}

/** Adds a backup to the index while the backup is made. */
export interface IndexUpdate {
  /** Returns undefined if the index is not updated. */
  openLister(source: Promise<BackupSource>): Promise<Lister | undefined>;
  /** Call this when the backup is committed. It does not fail. */
  save(backup: Backup, lister: Lister | undefined): Promise<void>;
}

/** Prepares the index while the cluster is busy. The caller has the cluster's lock, which keeps the list of backups valid. */
export function prepareIndexUpdate(cluster: ClusterParts, log: Log): IndexUpdate {
  const { format, vault, name } = cluster;
  const { lister: open } = format;
  const decryption = secretsOfNewBackups(cluster);
  if (decryption === undefined || open === undefined) {
    return {
      openLister: () => Promise.resolve(undefined),
      save() {
        if (open !== undefined) log.info(noIndexWithoutKeyText(name));
        return Promise.resolve();
      },
    };
  }
  const parts = { ...cluster, decryption };
  const earlier = vault.list(name);
  earlier.catch(() => undefined);
  const notedBlocks = async () => {
    const index = await StoredIndex.open(parts, log, await earlier);
    // Pruned backups are removed from the index now, while there is time.
    await index.save();
    return index.table.blocks;
  };
  return {
    async openLister(source) {
      const limit = MAX_OBJECTS_ON_THE_WAY;
      // Only some formats save time if the source verifies its own bytes. The others need not wait for it.
      if (format.unchangedChecker && (await source).report)
        return open({ limit, isVerified: true });
      return open({ limit, notedBlocks: await notedBlocks().catch(() => undefined) });
    },
    save: async (backup, lister) => lister && addToIndex(backup, lister, parts, log, earlier),
  };
}

/**
 * Saves what a lister has seen while it verified a backup. A failure is only logged.
 *
 * @param earlier for a new backup: the cluster's other backups, newest first
 */
export async function addToIndex(
  backup: Backup,
  lister: Lister,
  parts: IndexParts,
  log: Log,
  earlier?: Promise<Backup[]>,
): Promise<void> {
  try {
    const listing = lister.listing();
    // A slow listing may already have seen the new backup.
    const others = (await earlier)?.filter(({ manifest }) => manifest.id !== backup.manifest.id);
    const all = others && [backup, ...others];
    const index = await StoredIndex.open(parts, log, all);
    await index.add(backup, listing);
    await index.save();
  } catch (error) {
    log.info(`${backup.manifest.file} is not in the index yet. ${toErrorInfo(error).message}`);
  }
}

/** Whether the index lists this backup. It needs no secret. */
export async function isIndexed(
  { manifest }: Backup,
  vault: IndexParts['vault'],
): Promise<boolean> {
  const file = await vault.index?.read(manifest.cluster).catch(() => undefined);
  return file !== undefined && readIndexHeader(file)?.noted.includes(manifest.id) === true;
}

/** Removes deleted backups from the index. Without the secrets, this happens when the index is next saved. */
export async function forgetDeletedBackups(parts: IndexParts, log: Log): Promise<void> {
  try {
    await (await StoredIndex.open(parts, log)).save();
  } catch (error) {
    log.debug(`The index of "${parts.name}" was not updated: ${toErrorInfo(error).message}`);
  }
}
