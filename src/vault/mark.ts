import { lstat, mkdir } from 'node:fs/promises';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { ulid } from 'ulid';
import * as z from 'zod';
import { FileLimitError, readText, whileResponding } from './smallFile';
import { errnoOf, vaultError, vaultErrors } from './errors';
import { FOLDER_MODE, renameSynced, writeNewFile } from './files';
import { MARK, TEMP } from './names';
import { newOwner } from './process';

/** What this user knows of the vaults that were in a folder: in a place of its own, as a vault can be away. */
export interface KnownVaults {
  /** Ids of the vaults that had backups there; none where nothing is known. */
  ids(folder: string): Promise<readonly string[]>;
  /** Fails silently: who can't remember asks nobody. */
  remember(folder: string, id: string): Promise<void>;
}

const markSchema = z.object({ version: z.literal(1), vault: z.string().min(1) });
/** Page of text; what is larger is none. */
const MAX_BYTES = 4096;
/** Another process may have made the mark and not yet written it. */
const TRIES = 10;
/** The mark is the first file that is read: the disks of a share may have to spin up. */
const WAKE_UP_MS = 90_000;

/**
 * Tells a vault from the empty folder that is left where its disk or share is not mounted: by a mark in its root, which
 * the first backup sets, and by what is known of the folder.
 */
export class VaultMark {
  constructor(
    private readonly root: string,
    private readonly known: KnownVaults | undefined,
  ) {}

  /**
   * To be called before anything is read or written there.
   *
   * @throws `vault.notMounted` where a vault with backups is known to have been, and is not
   */
  async mustBeThere(): Promise<void> {
    const ids = (await this.known?.ids(this.root)) ?? [];
    if (ids.length === 0) return;
    const id = await this.read();
    if (id !== undefined && ids.includes(id)) return;
    // A damaged mark still counts: the folder of a disk that is not mounted has none. `settle` repairs it.
    if (id === undefined && (await this.hasMark())) return;
    const what = id === undefined ? 'missing' : 'a different vault than before';
    throw vaultErrors.notMounted({
      message: `The vault ${this.root} is ${what}: a disk or a share may not be mounted. It contained backups earlier.`,
    });
  }

  /** There are backups: from now on this is known to be their vault. Never fails, as they are there in any case. */
  async settle(): Promise<void> {
    try {
      const ids = await this.known?.ids(this.root);
      const id = (await this.read()) ?? (await this.write(ids?.[0]));
      if (ids?.includes(id) === false) await this.known?.remember(this.root, id);
    } catch {
      // Read-only or full: then nothing is known of it, and nobody is asked.
    }
  }

  /** Somebody has said that a vault begins here, or that this is the one. */
  async begin(): Promise<void> {
    try {
      await mkdir(this.root, { recursive: true, mode: FOLDER_MODE });
      await this.known?.remember(this.root, (await this.read()) ?? (await this.write()));
    } catch (error) {
      throw vaultError(error, 'Creating a vault', this.root, 'write');
    }
  }

  /** The vault's id; undefined where there is no mark, or none that can be read. */
  async read(): Promise<string | undefined> {
    const path = join(this.root, MARK);
    try {
      const stat = await whileResponding(path, () => lstat(path), WAKE_UP_MS);
      if (!stat.isFile() || stat.size > MAX_BYTES) return undefined;
      return markSchema.parse(JSON.parse(await readText(path))).vault;
    } catch (error) {
      const code = errnoOf(error);
      const isDamaged = code === undefined && !(error instanceof FileLimitError);
      if (isDamaged || code === 'ENOENT' || code === 'ENOTDIR') return undefined;
      throw vaultError(error, 'Looking for the vault', path, 'read');
    }
  }

  private hasMark(): Promise<boolean> {
    return lstat(join(this.root, MARK)).then(
      (stat) => stat.isFile(),
      () => false,
    );
  }

  /** Makes the mark; of several who do so at once, all get the id of the first. */
  private async write(vault = ulid()): Promise<string> {
    const path = join(this.root, MARK);
    const text = `${JSON.stringify({ version: 1, vault })}\n`;
    try {
      await writeNewFile(path, text);
      return vault;
    } catch (error) {
      if (errnoOf(error) !== 'EEXIST') throw error;
    }
    for (let tries = 0; tries < TRIES; tries++) {
      const first = await this.read();
      if (first !== undefined) return first;
      await delay(50);
    }
    // Whoever made it was cut off before it said anything.
    const temp = `${path}.${newOwner().token}${TEMP}`;
    await writeNewFile(temp, text);
    await renameSynced(temp, path);
    return vault;
  }
}
