import { randomBytes } from 'node:crypto';
import { backupsOf, type StoredBackup } from '../backups/backup';
import { covers } from '../backups/covers';
import { toErrorInfo } from '../errors';
import type { BackupFile } from '../model/model';
import type { Log, ClusterDependencies } from '../ports';
import { type BackupSecret, readBackupSecret, UNPROTECTED } from './backupSecret';
import { readIndexHeader, encryptIndex, decryptIndex, unwrapKey, wrapKey } from './encryptedIndex';
import type { Listing } from './listing';
import { IndexTable } from './table';
import { isReadable } from '../backups/policyBackup';
import { datedBackup } from '../backups/datedBackup';

export type IndexDependencies = Pick<
  ClusterDependencies,
  'backupFolder' | 'name' | 'encryptor' | 'decryption'
>;

/** The index opens with any of this many backups, so that it outlasts the deletion of the newest. */
const MAX_KEYS = 32;
/** Each attempt may derive a key. */
const MAX_ATTEMPTS = 3;
const NO_PATH = [{ prefix: '', depth: 0, isCovered: false }];

/**
 * The index of one cluster: a cache, so no failure to read or save it is an error. It is as protected as the newest
 * backup. Backups that another secret opens are indexed only in memory, so that nobody learns more than they could read.
 */
export class StoredIndex {
  table = new IndexTable();
  /** Of the newest backup. Undefined if it can't be opened; nothing is saved then. */
  #secret: BackupSecret | undefined;
  #fileKey: Buffer = randomBytes(32);
  /** The file's key, encrypted for each backup ID. */
  readonly #keys = new Map<string, string>();
  readonly #onlyInMemory = new Set<string>();
  #isChanged = false;

  /**
   * @param deps undefined if the index is only in memory
   * @param backups those that have a file or a copy, in the order of the table
   */
  private constructor(
    private readonly deps: IndexDependencies | undefined,
    readonly backups: readonly StoredBackup[],
    private readonly log: Log,
  ) {}

  /** @throws if the backup folder can't be listed */
  static async open(deps: IndexDependencies, log: Log): Promise<StoredIndex> {
    const all = await deps.backupFolder.list(deps.name);
    const index = new StoredIndex(deps, backupsOf(all).filter(isReadable).reverse(), log);
    await index.#load(deps).catch((error: unknown) => {
      log.debug(`The index of "${deps.name}" was not read: ${toErrorInfo(error).message}`);
    });
    return index;
  }

  /** Returns an empty index that is never saved. @param backups newest first; some may exist only as copies */
  static inMemory(backups: readonly StoredBackup[], log: Log): StoredIndex {
    return new StoredIndex(undefined, backups.toReversed(), log);
  }

  /** Whether the index can be saved with the given secrets. */
  get isUnlocked(): boolean {
    return this.#secret !== undefined;
  }

  /**
   * Adds a backup that was read to its end and found intact.
   *
   * @returns whether `save` keeps it
   */
  async add(backup: StoredBackup, listing: Listing): Promise<boolean> {
    const {
      id,
      files: [file],
    } = backup;
    // Without rules from the walker, it is not known which paths a partial backup lacks.
    const coverage =
      listing.coverage ?? (covers(file.manifest, undefined, '') ? undefined : NO_PATH);
    const indexed = { ...datedBackup(backup), sha256: file.manifest.sha256.stored };
    this.table = this.table.with(indexed, { ...listing, coverage });
    const secret = isIntact(file) ? await this.#secretOf(file) : undefined;
    const isSameProtection = secret && secret.protection === this.#secret?.protection;
    if (isSameProtection) this.#keys.set(id, wrapKey(this.#fileKey, secret.bytes));
    else if (secret?.protection !== UNPROTECTED) {
      this.#onlyInMemory.add(id);
      return false;
    }
    this.#isChanged = true;
    return true;
  }

  /** Replaces the file, if anything has changed. If two processes do so at once, the backups that one has added are read again. */
  async save(): Promise<void> {
    if (this.deps === undefined || !this.#isChanged || !this.isUnlocked) return;
    this.#isChanged = false;
    const { backupFolder, name } = this.deps;
    const keys = this.backups.toReversed().flatMap(({ id }) => {
      const key = this.#keys.get(id);
      return key === undefined ? [] : { id, key };
    });
    const table = this.table.without(this.#onlyInMemory);
    try {
      await backupFolder.records.index.write(
        name,
        encryptIndex(table, keys.slice(0, MAX_KEYS), this.#fileKey),
      );
    } catch (error) {
      this.log.info(`The index of "${name}" was not saved. ${toErrorInfo(error).message}`);
    }
  }

  async #load(deps: IndexDependencies): Promise<void> {
    const { backupFolder, name, decryption } = deps;
    const files = this.backups.map(({ files: [file] }) => file).filter(isIntact);
    const intact = new Map(files.map((file) => [file.manifest.id, file]));
    const newest = files.at(-1);
    if (newest === undefined) return;
    const secret = (this.#secret = await readBackupSecret(newest, deps, decryption));
    try {
      const file = await backupFolder.records.index.read(name);
      if (file !== undefined) await this.#unseal(file, intact, newest);
    } finally {
      this.#keys.set(newest.manifest.id, wrapKey(this.#fileKey, secret.bytes));
    }
  }

  async #unseal(
    file: Buffer,
    intact: ReadonlyMap<string, BackupFile>,
    newest: BackupFile,
  ): Promise<void> {
    const keys = readIndexHeader(file)?.keys.filter(({ id }) => intact.has(id)) ?? [];
    for (const { id, key } of keys.slice(0, MAX_ATTEMPTS)) {
      const holder = intact.get(id) as BackupFile;
      const secret = holder === newest ? this.#secret : await this.#secretOf(holder);
      const fileKey = secret && unwrapKey(key, secret.bytes);
      const table = fileKey && decryptIndex(file, fileKey);
      if (secret === undefined || fileKey === undefined || table === undefined) continue;
      // After encryption was turned on, the earlier key must not open the new index.
      const isSameProtection = secret.protection === this.#secret?.protection;
      if (isSameProtection) {
        this.#fileKey = fileKey;
        for (const one of keys) this.#keys.set(one.id, one.key);
      }
      const isEncrypted = isSameProtection && secret.protection !== UNPROTECTED;
      // An import gets its time when it is verified.
      const times = new Map(this.backups.map((one) => [one.id, datedBackup(one)]));
      const stale = table.backups.filter((indexed) => {
        const { sha256, encryption } = intact.get(indexed.id)?.manifest ?? {};
        const time = times.get(indexed.id);
        return (
          sha256?.stored !== indexed.sha256 ||
          time?.created !== indexed.created ||
          time.undated !== indexed.undated ||
          (!isEncrypted && encryption?.kind !== 'none')
        );
      });
      this.table = table.without(stale.map((indexed) => indexed.id));
      this.#isChanged = stale.length > 0 || !isSameProtection;
      return;
    }
  }

  /** Returns undefined unless the secrets of the newest backup open this one. */
  async #secretOf(backup: BackupFile): Promise<BackupSecret | undefined> {
    if (this.deps === undefined || this.#secret === undefined) return undefined;
    return readBackupSecret(backup, this.deps, this.#secret.openedWith).catch(() => undefined);
  }
}

function isIntact({ state, manifest: { verification, origin, encryption } }: BackupFile): boolean {
  if (state === 'missing') return false;
  // A plain file is verified when it is imported, and loses that result when another program overwrites it.
  if (verification === undefined) return origin.kind !== 'adopted' || encryption.kind !== 'none';
  return verification.result !== 'damaged';
}
