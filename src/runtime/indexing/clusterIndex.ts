import { join } from 'node:path';
import { backupsOf, type StoredBackup } from '../../core/backups/backup';
import { isRemote } from '../../core/copies/copyAddress';
import { type ErrorInfo, fromErrorInfo, throwIfCancelled, toErrorInfo } from '../../core/errors';
import { type ListingTarget, listingWithData } from '../../core/index/dataListing';
import { Lister, NeedsDataError } from '../../core/index/lister';
import type { Listing } from '../../core/index/listing';
import { StoredIndex } from '../../core/index/storedIndex';
import type { IndexTable } from '../../core/index/table';
import { noIndexWithoutKeyText } from '../../core/index/updateIndex';
import type { Contents, DecryptionSecrets, Log, Progress, RunContext } from '../../core/ports';
import type { NodeRename } from '../../core/model/inventory';
import { renamesIn } from '../../core/model/nodeRenames';
import { counted } from '../../text/figures';
import { loadEncryptor } from '../cluster/createClusterDependencies';
import type { BackupRef, SourceRef } from '../storage/sourceRef';
import { formatOfSource } from '../cluster/sourceFormat';
import { userFolders } from '../../host/environment/userFolders';
import { openFolder, openFolderOrCopies } from '../storage/openFolderOrCopies';
import { readSource } from '../reading/readSource';
import { readToEnd } from '../reading/readToEnd';
import { openEncryptedTempFile } from '../../host/state/encryptedTempFile';
import { openDataOf } from './openDataOf';
import { isReadable, isUsable } from '../../core/backups/policyBackup';
import { datedBackup } from '../../core/backups/datedBackup';

/** While many backups are read, the index is saved this often, so that a crash loses little. */
const SAVE_INTERVAL_MS = 10_000;

export interface IndexLocation {
  backupFolder: string;
  /** The name of the cluster's subfolder of the backup folder. */
  cluster: string;
  /** As in `BackupRef`. */
  locations?: readonly string[];
  decryption: DecryptionSecrets;
  /** These are read instead of the backup folder's backups and its index. Newest first. */
  withCopies?: readonly StoredBackup[] | undefined;
}

/** Returns a reference to a backup of the index's cluster. */
export function backupRefIn(
  { backupFolder, cluster, locations = [] }: Omit<IndexLocation, 'decryption'>,
  id: string,
): BackupRef {
  return { kind: 'backup', backupFolder, id, cluster, locations };
}

/** A backup that could not be read, and why. */
export interface UnreadBackup {
  id: string;
  error: ErrorInfo;
}

/** @throws if the backup folder can't be listed */
export async function openClusterIndex(
  location: IndexLocation,
  context: RunContext,
): Promise<ClusterIndex> {
  return new ClusterIndex(await openStoredIndex(location, context.log), location, context);
}

async function openStoredIndex(
  { backupFolder: address, cluster: name, decryption, withCopies }: IndexLocation,
  log: Log,
): Promise<StoredIndex> {
  if (withCopies) return StoredIndex.inMemory(withCopies, log);
  if (isRemote(address)) {
    const copies = await (await openFolderOrCopies(address, log)).list(name);
    return StoredIndex.inMemory(backupsOf(copies).filter(isReadable), log);
  }
  const backupFolder = openFolder(address, log);
  return StoredIndex.open(
    { backupFolder, name, decryption, encryptor: await loadEncryptor() },
    log,
  );
}

/** The index of a cluster, and the means to add the backups that it lacks. */
export class ClusterIndex {
  /** The backups that can't be kept in the index, since this was last reported. */
  #notKept: StoredBackup[] = [];

  constructor(
    private readonly index: StoredIndex,
    private readonly location: IndexLocation,
    private readonly context: RunContext,
  ) {}

  /** The backups that can be read: those without a known time, then the others, oldest first. */
  get backups(): readonly StoredBackup[] {
    return this.index.backups;
  }

  get table(): IndexTable {
    return this.index.table;
  }

  get renames(): NodeRename[] {
    return renamesIn(this.backups.map(({ files: [file] }) => file.manifest).reverse());
  }

  /** Finds a backup by any ID that it has had. */
  find(id: string | undefined): StoredBackup | undefined {
    return this.backups.find(({ ids }) => id !== undefined && ids.includes(id));
  }

  targetFor(backup: StoredBackup): ListingTarget {
    return { table: this.table, created: datedBackup(backup).created };
  }

  /** Adds a backup that the caller has read. */
  async add(backup: StoredBackup, read: Contents | Listing): Promise<void> {
    const listing =
      'walk' in read ? await listingWithData(read, this.targetFor(backup), this.context) : read;
    if (!(await this.index.add(backup, listing))) this.#notKept.push(backup);
  }

  /** Reads the backups that are not in the index, and saves the index, also if it is cancelled. */
  async complete(
    backups = this.backups,
    { withoutData }: Pick<ListingOptions, 'withoutData'> = {},
  ): Promise<{ unread: UnreadBackup[] }> {
    const { context, location } = this;
    const missing = backups.filter(({ id }) => !this.table.has(id));
    const unread: UnreadBackup[] = [];
    let saved = performance.now();
    try {
      for (const [done, backup] of missing.entries()) {
        const { id, file, incremental } = backup.files[0].manifest;
        const isOne = missing.length === 1;
        if (!isOne) context.progress({ phase: `Reading ${file}`, done, total: missing.length });
        // The first incremental backup can take longer than all others together.
        const progress: Progress = (update) => {
          if (incremental === undefined) return;
          context.progress({ ...update, phase: `Reading backup ${done + 1} of ${missing.length}` });
        };
        const reading = isOne ? context : { ...context, progress };
        try {
          const source = backupRefIn(location, id);
          const options = { target: this.targetFor(backup), withoutData };
          await this.add(backup, await readListing(source, location.decryption, reading, options));
        } catch (error) {
          throwIfCancelled(context.signal);
          unread.push({ id, error: toErrorInfo(error) });
        }
        if (performance.now() - saved < SAVE_INTERVAL_MS) continue;
        await this.index.save();
        saved = performance.now();
      }
    } finally {
      await this.save();
    }
    if (unread.some(({ error }) => error.code === 'core.needsKey')) {
      context.log.warn(noIndexWithoutKeyText(location.cluster));
    }
    return { unread };
  }

  async save(): Promise<void> {
    await this.index.save();
    const others = this.#notKept.splice(0).filter(isUsable);
    // For one or two backups, the index would save little time.
    if (others.length <= 2 || !this.index.isUnlocked) return;
    this.context.log.warn(
      `${counted(others.length, 'backup')} of "${this.location.cluster}" are encrypted differently from the newest, so they are not in the index, and are read each time. To avoid this, re-encrypt them: run "cluster-backup manage passphrase ${this.location.cluster} --encrypt-again".`,
    );
  }
}

export interface ListingOptions {
  /** Saves reading the unchanged files of an incremental backup. */
  target?: ListingTarget | undefined;
  /** Throws `NeedsDataError` instead of reading from repositories. */
  withoutData?: boolean | undefined;
}

/**
 * Reads a backup to its end, and lists its objects.
 *
 * @throws its damage, `core.unsupported`, and the errors of `readToEnd`
 */
export function readListing(
  source: SourceRef,
  decryption: DecryptionSecrets,
  context: RunContext,
  { target, withoutData = false }: ListingOptions = {},
): Promise<Listing> {
  return readSource(source, context, async (stored) => {
    if (withoutData && stored.backup?.manifest.incremental?.contents.length)
      throw new NeedsDataError();
    const lister = new Lister(await formatOfSource(stored));
    const reading = readToEnd(stored, decryption, lister, context);
    const { error } = await reading.finally(() => lister.destroy());
    if (error !== undefined) throw fromErrorInfo(error);
    if (withoutData || !lister.needsData) return lister.listing();
    const tempFile = openEncryptedTempFile(join(userFolders(process.env).state, 'scratch'));
    const openData = () => openDataOf(stored, decryption);
    return lister
      .listingWithData(tempFile, openData, target, context)
      .finally(() => tempFile.close());
  });
}
