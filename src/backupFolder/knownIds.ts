import { join } from 'node:path';
import { decodeTime } from 'ulid';
import { idsOf } from '../core/backups/backup';
import type { BackupFile } from '../core/model/model';
import type { VanishedBackup } from '../core/ports';
import { backupFolderError } from '../host/fs/errors';
import { makeFolder, mapLimited, openNewFile } from '../host/fs/files';
import { rename, rm } from '../host/fs/retryingFs';
import { KNOWN_IDS_FOLDER, ULID } from './names';
import { listClusterFolders, readFolder } from './scan';
import { exists, makeClusterFolder } from './writer';

const PARALLEL_CHANGES = 16;
/** Marks the ID of a backup whose loss the user has accepted. */
const ACKNOWLEDGED = '.acknowledged';

/**
 * The IDs of the backups that a backup folder should have, as empty files `.ids/<cluster>/.<ID>`. They are outside the
 * clusters' folders, so that they outlast them. An ID is added after its backup, and removed before it, so that a crash
 * never makes a backup look vanished.
 */
export class KnownIds {
  private readonly folder: string;

  /** @param list lists the files of one cluster, or of all */
  constructor(
    private readonly root: string,
    private readonly list: (cluster?: string) => Promise<BackupFile[]>,
  ) {
    this.folder = join(root, KNOWN_IDS_FOLDER);
  }

  /**
   * Adds a new backup. With a cluster's first ID, it also adds the backups of an earlier version or of a previous name.
   * Never fails, because the backup exists either way.
   */
  async add({ manifest: { cluster, id } }: BackupFile): Promise<void> {
    try {
      const isFirst = !(await exists(join(this.folder, cluster)));
      await this.write(cluster, isFirst ? await this.takeOver(cluster) : [id]);
    } catch {
      // The disk is full, or the folder belongs to another user.
    }
  }

  /** @throws `vault.…` like other changes of the backup folder */
  async forget(cluster: string, ids: readonly string[]): Promise<void> {
    await this.change(cluster, ids, async (path) => {
      await Promise.all([path, path + ACKNOWLEDGED].map((one) => rm(one, { force: true })));
    });
  }

  /** @throws as `forget` */
  async expect(cluster: string, ids: readonly string[]): Promise<void> {
    const known = new Set(await this.read(cluster));
    const path = join(this.folder, cluster);
    await this.write(
      cluster,
      ids.filter((id) => !known.has(id)),
    ).catch((error: unknown) => {
      throw backupFolderError(error, 'Recording the loss', path, 'write');
    });
  }

  /** @throws as `forget` */
  async acknowledge(cluster: string, ids: readonly string[]): Promise<void> {
    await this.expect(cluster, ids);
    await this.change(cluster, ids, (one) => rename(one, one + ACKNOWLEDGED));
  }

  async acknowledged(cluster: string): Promise<VanishedBackup[]> {
    return newestFirst(await this.read(cluster, ACKNOWLEDGED));
  }

  /** See `FolderRecords.knownIds`. */
  async vanished(cluster: string, listed: readonly BackupFile[]): Promise<VanishedBackup[]> {
    const absent = withoutIdsOf(listed, await this.read(cluster));
    if (absent.length === 0) return [];
    // A backup may have been made or deleted since the listing, or be in the folder of a renamed cluster.
    const stillAbsent = withoutIdsOf(await this.list(), absent);
    const stillKnown = new Set(await this.read(cluster));
    // A file whose manifest is lost or unreadable has the end of its ID in its name.
    const names = await readFolder(join(this.root, cluster));
    const idEnds = new Set(
      names.flatMap(({ name }) => name.match(/(?<=-)[0-9a-z]{6}(?=\.)/g) ?? []),
    );
    return newestFirst(
      stillAbsent.filter((id) => stillKnown.has(id) && !idEnds.has(id.slice(-6).toLowerCase())),
    );
  }

  /** Returns the IDs of all backups of a cluster, and removes them from its previous names. */
  private async takeOver(cluster: string): Promise<string[]> {
    const ids = new Set((await this.list(cluster)).map(({ manifest }) => manifest.id));
    for (const previous of await listClusterFolders(this.folder)) {
      await this.forget(
        previous,
        (await this.read(previous)).filter((id) => ids.has(id)),
      );
    }
    return [...ids];
  }

  private async read(cluster: string, suffix = ''): Promise<string[]> {
    const entries = await readFolder(join(this.folder, cluster));
    return entries.flatMap(({ name }) => {
      const id = name.slice(1, name.length - suffix.length);
      return name.endsWith(suffix) && ULID.test(id) ? id : [];
    });
  }

  private async change(
    cluster: string,
    ids: readonly string[],
    work: (path: string) => Promise<void>,
  ): Promise<void> {
    const folder = join(this.folder, cluster);
    await mapLimited(ids, PARALLEL_CHANGES, (id) => work(join(folder, `.${id}`))).catch(
      (error: unknown) => {
        throw backupFolderError(error, 'Recording the deletion', folder, 'write');
      },
    );
  }

  private async write(cluster: string, ids: readonly string[]): Promise<void> {
    const folder = join(this.folder, cluster);
    await makeFolder(this.folder);
    await makeClusterFolder(folder);
    await mapLimited(ids, PARALLEL_CHANGES, async (id) =>
      (await openNewFile(join(folder, `.${id}`))).close(),
    );
  }
}

function newestFirst(ids: readonly string[]): VanishedBackup[] {
  return ids.map((id) => ({ id, created: decodeTime(id) })).sort((a, b) => b.created - a.created);
}

function withoutIdsOf(files: readonly BackupFile[], ids: readonly string[]): string[] {
  const present = new Set(files.flatMap(idsOf));
  return ids.filter((id) => !present.has(id));
}
