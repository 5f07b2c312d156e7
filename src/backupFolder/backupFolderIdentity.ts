import { lstat, mkdir } from 'node:fs/promises';
import { join } from 'node:path';
import { encodeTime, ulid } from 'ulid';
import * as z from 'zod';
import { defined } from '../core/util/defined';
import { FileLimitError, readSmallText, withFileTimeout } from '../host/fs/smallFile';
import {
  errnoOf,
  backupFolderError,
  backupFolderErrors,
  notMountedAdvice,
} from '../host/fs/errors';
import { FOLDER_MODE, renameSynced, writeNewFile } from '../host/fs/files';
import { IDENTITY_FILE, TEMP_SUFFIX } from './names';
import { newOwner } from '../host/locks/processOwner';
import { poll } from '../core/util/poll';

/**
 * The backup folders that this user has seen in each folder. They are stored outside the backup folder, because it may
 * be unmounted.
 */
export interface KnownBackupFolders {
  /** Returns the IDs of the backup folders that have had backups in a folder. */
  ids(folder: string): Promise<readonly string[]>;
  /** Fails silently. Without the record, the mount check is skipped. */
  remember(folder: string, id: string): Promise<void>;
}

const identitySchema = z.object({ version: z.literal(1), vault: z.string().min(1) });
/** A larger file is not an identity file. */
const MAX_IDENTITY_BYTES = 4096;
/** Another process may have created the file but not yet written it. */
const WRITE_SECONDS = 0.5;
/** The identity file is the first file that is read, so the disks of a share may have to spin up. */
const SPIN_UP_TIMEOUT_MS = 90_000;

/**
 * Distinguishes a backup folder from the empty folder of an unmounted disk or share. It compares the ID in the backup
 * folder's root, which the first backup writes, with the IDs known for that folder.
 */
export class BackupFolderIdentity {
  constructor(
    private readonly root: string,
    private readonly known: KnownBackupFolders | undefined,
    /** For a location of copies: the advice if it is not mounted. */
    private readonly locationAdvice?: string,
  ) {}

  /**
   * Call this before reading or writing the backup folder.
   *
   * @param cluster for the advice
   * @throws `vault.notMounted` if a known backup folder with backups is no longer in the folder
   */
  async assertMounted(cluster?: string): Promise<void> {
    await this.isRemembered(cluster);
  }

  /** Like `assertMounted`, and returns whether `remember` has nothing to do. */
  async isRemembered(cluster?: string): Promise<boolean> {
    const ids = (await this.known?.ids(this.root)) ?? [];
    if (ids.length === 0) return false;
    const id = await this.read();
    if (id !== undefined && ids.includes(id)) return true;
    // A damaged identity file still counts, because an unmounted folder has none. `remember` repairs it.
    if (id === undefined && (await this.hasIdentityFile())) return false;
    const noun = this.locationAdvice === undefined ? 'backup folder' : 'folder';
    const state = id === undefined ? 'missing' : `a different ${noun} than before`;
    throw backupFolderErrors.notMounted({
      message: `The ${noun} ${this.root} is ${state}: a disk or a share may not be mounted. It contained backups earlier.`,
      ...defined({
        next:
          this.locationAdvice ?? (cluster === undefined ? undefined : notMountedAdvice(cluster)),
      }),
    });
  }

  /** Records that this folder's backup folder has backups. Never fails, because the backups exist either way. */
  async remember(): Promise<void> {
    try {
      const ids = await this.known?.ids(this.root);
      const id = (await this.read()) ?? (await this.write(ids?.[0]));
      if (ids?.includes(id) === false) await this.known?.remember(this.root, id);
    } catch {
      // The disk is read-only or full. The mount check is then skipped.
    }
  }

  /** Starts a backup folder in this folder, or accepts the one that is there, at the user's request. */
  async begin(id?: string): Promise<void> {
    try {
      await mkdir(this.root, { recursive: true, mode: FOLDER_MODE });
      await this.known?.remember(this.root, (await this.read()) ?? (await this.write(id)));
    } catch (error) {
      throw backupFolderError(error, 'Creating a backup folder', this.root, 'write');
    }
  }

  /** Returns the backup folder's ID, or undefined if the identity file is missing or damaged. */
  async read(): Promise<string | undefined> {
    const path = join(this.root, IDENTITY_FILE);
    try {
      const stat = await withFileTimeout(path, () => lstat(path), SPIN_UP_TIMEOUT_MS);
      if (!stat.isFile() || stat.size > MAX_IDENTITY_BYTES) return undefined;
      const raw: unknown = JSON.parse(await readSmallText(path));
      return identitySchema.parse(raw).vault;
    } catch (error) {
      const code = errnoOf(error);
      const isDamaged = code === undefined && !(error instanceof FileLimitError);
      if (isDamaged || code === 'ENOENT' || code === 'ENOTDIR') return undefined;
      throw backupFolderError(error, 'Looking for the backup folder', path, 'read');
    }
  }

  private hasIdentityFile(): Promise<boolean> {
    return lstat(join(this.root, IDENTITY_FILE)).then(
      (stat) => stat.isFile(),
      () => false,
    );
  }

  /** Creates the identity file. If several processes do so at once, all get the ID of the first. */
  private async write(knownId?: string): Promise<string> {
    const path = join(this.root, IDENTITY_FILE);
    const textOf = (id: string) => `${JSON.stringify({ version: 1, vault: id })}\n`;
    try {
      const id = knownId ?? ulid();
      await writeNewFile(path, textOf(id));
      return id;
    } catch (error) {
      if (errnoOf(error) !== 'EEXIST') throw error;
    }
    const { mtimeMs, ino } = await lstat(path);
    const first = await poll(() => this.read(), { seconds: WRITE_SECONDS });
    if (first !== undefined) return first;
    // The process that created the file was interrupted before it wrote the ID. Several may repair it at once,
    // so the ID comes from the damaged file.
    const id =
      knownId ?? encodeTime(Math.floor(mtimeMs)) + String(ino).padStart(16, '0').slice(-16);
    const temp = `${path}.${newOwner().token}${TEMP_SUFFIX}`;
    await writeNewFile(temp, textOf(id));
    await renameSynced(temp, path);
    return id;
  }
}
