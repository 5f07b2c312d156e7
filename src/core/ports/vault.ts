import type { Readable } from 'node:stream';
import type { ErrorInfo } from '../errors';
import type { Backup, Manifest } from '../model';

/** A manifest as a writer is given it; the vault adds what it counted itself. */
export type NewManifest = Omit<Manifest, 'bytes' | 'file' | 'sha256'> & {
  /** `asStored`: nothing was encrypted, so the content's sum is that of the bytes on disk. */
  sha256: { content?: string | undefined };
};

/** What a manifest says of the content's sum where the content is stored as it is. */
export const AS_STORED = 'asStored';

/** A backup being written. Nothing of it is visible until `commit` has returned. */
export interface VaultWriter {
  /** Name of the file; `commit` may add to it what kind of backup it is. */
  readonly file: string;
  /** Appends; resolves when the bytes are taken (back-pressure). */
  write(chunk: Uint8Array): Promise<void>;
  /**
   * Syncs and renames the file, then writes the manifest: last, so that a crash leaves no half backup.
   * The vault fills in `bytes` and `sha256.stored`, which it counted itself.
   */
  commit(manifest: NewManifest): Promise<Backup>;
  /** Removes what was written. Safe after a failure at any point. */
  abort(): Promise<void>;
}

export interface VaultLock {
  /** Aborted when the lock was lost (e.g. the machine slept and another took it). */
  readonly signal: AbortSignal;
  release(): Promise<void>;
}

/** A backup that is not listed because its manifest can't be read, and why. */
export interface VaultProblem {
  /** Of the manifest, absolute; for copies, the address of the backup's file. */
  path: string;
  error: ErrorInfo;
}

export interface Vault {
  /** Absolute folder, for people. */
  readonly location: string;
  /** Tells it from all other vaults, wherever it is mounted; undefined: not known now. */
  id?(): Promise<string | undefined>;
  /**
   * Newest first. All callers share what is given, so that nobody can change it. Where the file has another size than was
   * written, the backup is damaged, whatever its last check said.
   */
  list(cluster?: string): Promise<Backup[]>;
  /** Backups that the last `list()` found and could not read. */
  problems(): readonly VaultProblem[];
  get(id: string): Promise<Backup | undefined>;
  create(options: {
    id: string;
    cluster: string;
    created: Date;
    label?: string | undefined;
    ending: string;
  }): Promise<VaultWriter>;
  read(backup: Backup): Promise<Readable>;
  update(id: string, change: (manifest: Manifest) => Manifest): Promise<Backup>;
  /**
   * @param discard how to put a file away (e.g. the system's trash); default: delete
   * @param still asked with the manifest as it is, while no other can change it; where it says no, nothing is removed
   */
  remove(
    id: string,
    discard?: (path: string) => Promise<void>,
    still?: (manifest: Manifest) => boolean,
  ): Promise<void>;
  /**
   * One writer a cluster. Throws `vault.locked` with who holds it and since when.
   *
   * @param kind `check` and `copy`: locks of their own, for reading a backup back and for copying; none waits for another
   * @param to with `copy`: the location that backups are copied to, each of which has its own lock
   */
  lock(
    cluster: string,
    purpose: string,
    kind?: 'work' | 'check' | 'copy',
    to?: string,
  ): Promise<VaultLock>;
  /** Writes nothing. @throws why nothing can be written there now: `vault.diskFull`, `vault.notWritable` … */
  mustBeWritable(): Promise<void>;
  /** Which planned moment got the last backup of a schedule, also where that one had to go since; undefined: unknown. */
  lastServed(cluster: string): Promise<ServedMoment | undefined>;
  /** Notes it in place of the one before, in one step. Under the cluster's lock. */
  noteServed(cluster: string, served: ServedMoment): Promise<void>;
  /**
   * Finds files without a manifest that nobody is writing, and adopted ones that were written over since, with what they
   * were before. Adopting them is the operation's work.
   */
  strays(): Promise<{ path: string; cluster: string | undefined; former?: Manifest }[]>;
  /** Writes a manifest beside a stray file. @param former id of what the file was before: its manifest is replaced */
  adopt(path: string, manifest: Omit<Manifest, 'file'>, former?: string): Promise<Backup>;
  /** Removes what crashed writers left behind, of one cluster or of all; says what it removed. */
  recover(cluster?: string): Promise<string[]>;
  /** Calls back (debounced) when the folder changes, whoever changed it. */
  watch(listener: () => void): { dispose(): void };
}

/** Which planned moment got the last backup of a schedule. Milliseconds since 1970. */
export interface ServedMoment {
  moment: number;
  /** When that one was begun, by the clock of that time. */
  at: number;
}
