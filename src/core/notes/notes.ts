import { randomBytes } from 'node:crypto';
import { toErrorInfo } from '../errors';
import type { Backup } from '../model';
import type { ClusterParts } from '../operations/clusterParts';
import type { Listing, Log } from '../ports';
import { readBackupSecret, UNPROTECTED } from './backupSecret';
import type { BackupSecret } from './backupSecret';
import { readNotesHeader, sealNotes, unsealNotes, unwrapKey, wrapKey } from './sealedNotes';
import { NotesTable } from './table';

export type NotesParts = Pick<ClusterParts, 'vault' | 'name' | 'encryptor' | 'decryption'>;

/** The notes open with any of this many backups, so that they outlast the deletion of the newest. */
const MAX_KEYS = 32;
/** Each attempt may derive a key. */
const MAX_ATTEMPTS = 3;

/**
 * The notes of one cluster: a cache, so no failure to read or save them is an error. They are as protected as the newest
 * backup. Backups that another secret opens are noted only in memory, so that nobody learns more than they could read.
 */
export class Notes {
  table = new NotesTable();
  /** Of the newest backup. Undefined if it can't be opened; nothing is saved then. */
  #secret: BackupSecret | undefined;
  #fileKey: Buffer = randomBytes(32);
  /** The file's key, encrypted for each backup ID. */
  readonly #keys = new Map<string, string>();
  readonly #onlyInMemory = new Set<string>();
  #isChanged = false;

  /** @param backups those that have a file, oldest first */
  private constructor(
    private readonly parts: NotesParts,
    readonly backups: readonly Backup[],
    private readonly log: Log,
  ) {}

  /**
   * @param listed the cluster's backups, newest first, if the caller has them
   * @throws if the vault can't be listed
   */
  static async open(parts: NotesParts, log: Log, listed?: readonly Backup[]): Promise<Notes> {
    const all = listed ?? (await parts.vault.list(parts.name));
    const notes = new Notes(parts, all.filter(({ state }) => state === 'present').reverse(), log);
    await notes.#load().catch((error: unknown) => {
      log.debug(`The notes of "${parts.name}" were not read: ${toErrorInfo(error).message}`);
    });
    return notes;
  }

  /** Whether the notes can be saved with the given secrets. */
  get isUnlocked(): boolean {
    return this.#secret !== undefined;
  }

  /**
   * Notes a backup that was read to its end and found intact.
   *
   * @returns whether `save` keeps its notes
   */
  async add(backup: Backup, listing: Listing): Promise<boolean> {
    const { id, created, sha256 } = backup.manifest;
    this.table = this.table.with({ id, created, sha256: sha256.stored }, listing);
    const secret = isIntact(backup) ? await this.#secretOf(backup) : undefined;
    const isSameProtection = secret && secret.protection === this.#secret?.protection;
    if (isSameProtection) this.#keys.set(id, wrapKey(this.#fileKey, secret.bytes));
    else if (secret?.protection !== UNPROTECTED) {
      this.#onlyInMemory.add(id);
      return false;
    }
    this.#isChanged = true;
    return true;
  }

  /** Replaces the file, if anything has changed. If two processes do so at once, the notes of one are made again. */
  async save(): Promise<void> {
    if (!this.#isChanged || !this.isUnlocked) return;
    this.#isChanged = false;
    const { vault, name } = this.parts;
    const keys = this.backups.toReversed().flatMap(({ manifest: { id } }) => {
      const key = this.#keys.get(id);
      return key === undefined ? [] : { id, key };
    });
    const table = this.table.without(this.#onlyInMemory);
    try {
      await vault.notes?.write(name, sealNotes(table, keys.slice(0, MAX_KEYS), this.#fileKey));
    } catch (error) {
      this.log.info(`The notes of "${name}" were not saved. ${toErrorInfo(error).message}`);
    }
  }

  async #load(): Promise<void> {
    const { vault, name, decryption } = this.parts;
    const intact = new Map(this.backups.filter(isIntact).map((one) => [one.manifest.id, one]));
    const newest = [...intact.values()].at(-1);
    if (vault.notes === undefined || newest === undefined) return;
    const secret = (this.#secret = await readBackupSecret(newest, this.parts, decryption));
    try {
      const file = await vault.notes.read(name);
      if (file !== undefined) await this.#unseal(file, intact, newest);
    } finally {
      this.#keys.set(newest.manifest.id, wrapKey(this.#fileKey, secret.bytes));
    }
  }

  async #unseal(file: Buffer, intact: ReadonlyMap<string, Backup>, newest: Backup): Promise<void> {
    const keys = readNotesHeader(file)?.keys.filter(({ id }) => intact.has(id)) ?? [];
    for (const { id, key } of keys.slice(0, MAX_ATTEMPTS)) {
      const holder = intact.get(id) as Backup;
      const secret = holder === newest ? this.#secret : await this.#secretOf(holder);
      const fileKey = secret && unwrapKey(key, secret.bytes);
      const table = fileKey && unsealNotes(file, fileKey);
      if (secret === undefined || fileKey === undefined || table === undefined) continue;
      // After encryption was turned on, the earlier key must not open the new notes.
      const isSameProtection = secret.protection === this.#secret?.protection;
      if (isSameProtection) {
        this.#fileKey = fileKey;
        for (const one of keys) this.#keys.set(one.id, one.key);
      }
      const isEncrypted = isSameProtection && secret.protection !== UNPROTECTED;
      const stale = table.backups.filter((noted) => {
        const { sha256, encryption } = intact.get(noted.id)?.manifest ?? {};
        return sha256?.stored !== noted.sha256 || (!isEncrypted && encryption?.kind !== 'none');
      });
      this.table = table.without(stale.map((noted) => noted.id));
      this.#isChanged = stale.length > 0 || !isSameProtection;
      return;
    }
  }

  /** Returns undefined unless the secrets of the newest backup open this one. */
  async #secretOf(backup: Backup): Promise<BackupSecret | undefined> {
    if (this.#secret === undefined) return undefined;
    return readBackupSecret(backup, this.parts, this.#secret.openedWith).catch(() => undefined);
  }
}

function isIntact({ manifest: { verification, origin, encryption } }: Backup): boolean {
  // A plain file is verified when it is imported, and loses that result when another program overwrites it.
  if (verification === undefined) return origin.kind !== 'adopted' || encryption.kind !== 'none';
  return verification.result !== 'damaged';
}
