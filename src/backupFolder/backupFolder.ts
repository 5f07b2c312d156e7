import { mkdir } from 'node:fs/promises';
import { dirname, join, resolve } from 'node:path';
import { coreErrors } from '../core/errors';
import { manifestSchema } from '../core/model/manifest';
import type { BackupFile, Manifest } from '../core/model/model';
import type { Clock, Log, BackupFolder } from '../core/ports';
import { VERSION } from '../core/version';
import { backupFolderError, backupFolderErrors } from '../host/fs/errors';
import { FOLDER_MODE, assertFolderWritable, renameSynced, type StepHook } from '../host/fs/files';
import { livingHolder, lockCluster } from './clusterLock';
import {
  keepUnknownFields,
  replaceManifest,
  type StoredManifest,
  type BackupFolderProblem,
} from './manifestFile';
import { sharedReader as reader } from './manifestReader';
import { BackupFolderIdentity, type KnownBackupFolders } from './backupFolderIdentity';
import { STALE_MS } from '../host/locks/heartbeat';
import { withManifestLock, ownerFileState } from '../host/locks/ownerFile';
import { backupPath, assertValidClusterName, DELETING_SUFFIX, MANIFEST_SUFFIX } from './names';
import { removeUnusedIndex } from './indexFile';
import { folderRecords } from './folderRecords';
import { KnownIds } from './knownIds';
import { readBackupFile } from './reader';
import { cleanUpBackupFolder } from './crashCleanup';
import { deleteFile, removeBackup } from './remove';
import { listClusterFolders, findAtLastLocation, scanBackupFolder, type FoundBackup } from './scan';
import { importUnmanagedFile, findUnmanagedFiles, findWaitingFiles } from './unmanagedFiles';
import { FolderWatch } from './watch';
import { FolderWriter, withReplacement } from './writer';
import { withFileTimeout } from '../host/fs/smallFile';
import { hideFromGit } from './gitIgnore';

/** Backup folders are opened often and briefly, so the logged warnings are shared. */
const loggedWarnings = new Set<string>();

/** Enough for many backups on a slow network share. */
const LISTING_TIMEOUT_MS = 600_000;

export interface BackupFolderOptions {
  /** The backup folder. It is created with the first backup. */
  folder: string;
  clock: Clock;
  log?: Log;
  /** Distinguishes an unmounted share from an empty backup folder. Without it, there is no such check. */
  known?: KnownBackupFolders;
  /** See `Lineage.isNew`. */
  isNewCluster?: (cluster: string) => boolean;
  /** The endings of files to import, with the dot. `''` matches names without an ending. */
  endings?: readonly string[];
  /** Whether a file with such an ending is a backup. By default, each is. @param others the cluster's backups */
  isBackup?: (path: string, others: () => Promise<BackupFile[]>) => Promise<boolean>;
  /** How long a file must be unchanged before it is imported. */
  settleMs?: number;
  /** A process without a heartbeat for this long counts as dead. At least 2000. */
  staleMs?: number;
  /** How often to poll, for file systems that send no change events. */
  pollMs?: number;
  debounceMs?: number;
  /** Called before each step of a change. For tests that kill the process at that step. */
  onStep?: StepHook;
}

export interface LocalBackupFolder extends BackupFolder {
  /**
   * Starts a backup folder in this folder, or accepts the one that is there. This is the answer to `vault.notMounted`.
   *
   * @param id of the lost backup folder that a new one replaces
   */
  begin(id?: string): Promise<void>;
  /**
   * Replaces a backup's damaged file in one rename, and keeps its manifest.
   *
   * @param chunks throws unless the bytes have the manifest's checksum; nothing is changed then
   */
  replaceDamaged(id: string, chunks: AsyncIterable<Uint8Array>): Promise<void>;
  /** Calls the listener (debounced) when any process changes the folder. */
  watch(listener: (isUnlisted: boolean) => void): FolderWatch;
}

/**
 * Opens a folder as a backup folder: `<folder>/<cluster>/<file>`, with `<file>.manifest.json` next to each file.
 * Several processes may use one folder at once, also over a network share.
 */
export function openBackupFolder(options: BackupFolderOptions): LocalBackupFolder {
  const root = resolve(options.folder);
  const { clock, log, onStep: step = () => undefined } = options;
  const {
    endings = ['.snap', '.snap.gpg'],
    isBackup = () => Promise.resolve(true),
    settleMs = 2_000,
    staleMs = STALE_MS,
    pollMs = 5_000,
    debounceMs = 150,
  } = options;
  const identity = new BackupFolderIdentity(root, options.known);
  let problems: BackupFolderProblem[] = [];

  /** @param isStrict throws if a cluster's folder can't be read, because the requested backup may be in it */
  async function listFound(cluster?: string, isStrict = true): Promise<FoundBackup[]> {
    if (cluster !== undefined) assertValidClusterName(cluster);
    const isRemembered = await identity.isRemembered(cluster);
    const folder = join(root, cluster ?? '');
    const scanAll = async () =>
      scanBackupFolder(
        root,
        cluster ? [cluster] : await listClusterFolders(root),
        reader,
        isStrict,
      );
    const scanned = await withFileTimeout(folder, scanAll, LISTING_TIMEOUT_MS).catch(
      (error: unknown) => {
        throw backupFolderError(error, 'Listing the backup folder', folder, 'read');
      },
    );
    const others = problems.filter(
      ({ path }) => cluster !== undefined && dirname(path) !== join(root, cluster),
    );
    problems = [...others, ...scanned.problems];
    for (const { path, error } of scanned.problems) {
      // Unreadable folders are reported by the caller that lists all backups.
      if (!path.endsWith(MANIFEST_SUFFIX)) continue;
      if (!loggedWarnings.has(path + error.code)) log?.warn(`${error.message} ${error.next}`);
      loggedWarnings.add(path + error.code);
    }
    if (scanned.found.length > 0 && !isRemembered) await identity.remember();
    return scanned.found;
  }

  const list = async (cluster?: string) =>
    (await listFound(cluster, cluster !== undefined)).map(({ backup }) => backup);
  const knownIds = new KnownIds(root, list);

  function clusterFolder(cluster: string): string {
    assertValidClusterName(cluster);
    return join(root, cluster);
  }

  async function find(id: string): Promise<FoundBackup | undefined> {
    const cached = await findAtLastLocation(root, id, reader);
    return cached ?? (await listFound()).find(({ backup }) => backup.manifest.id === id);
  }

  async function findOrThrow(id: string): Promise<FoundBackup> {
    const found = await find(id);
    if (found) return found;
    throw coreErrors.unknownBackup({
      message: `There is no backup ${id} in the backup folder ${root}.`,
    });
  }

  /** Reads the current manifest. Call it while no other process can change the manifest. */
  async function readCurrentManifest({ backup }: FoundBackup): Promise<StoredManifest> {
    const { cluster, file, id } = backup.manifest;
    const now = await reader.readForUpdate(root, cluster, file + MANIFEST_SUFFIX);
    const isBeingDeleted = (await ownerFileState(backup.path + DELETING_SUFFIX)) === 'alive';
    if (now && 'manifest' in now && now.manifest.id === id && !isBeingDeleted) return now;
    throw coreErrors.unknownBackup({ message: `The backup ${backup.path} no longer exists.` });
  }

  async function update(id: string, change: (manifest: Manifest) => Manifest): Promise<BackupFile> {
    const found = await findOrThrow(id);
    const { path, state } = found.backup;
    try {
      return await withManifestLock(path, async () => {
        const now = await readCurrentManifest(found);
        const changed = manifestSchema.safeParse(change(structuredClone(now.manifest)));
        if (!changed.success || changed.data.id !== id || changed.data.file !== now.manifest.file) {
          const reason = changed.error?.message ?? 'its id or file changed';
          throw backupFolderErrors.badRequest({
            message: `The new manifest of ${id} is not valid: ${reason}`,
          });
        }
        await replaceManifest(path, keepUnknownFields(now.raw, now.manifest, changed.data), step);
        return { path, state, manifest: changed.data };
      });
    } catch (error) {
      throw backupFolderError(error, 'Changing the manifest', path + MANIFEST_SUFFIX, 'write');
    }
  }

  async function replaceDamaged(id: string, chunks: AsyncIterable<Uint8Array>): Promise<void> {
    const found = await findOrThrow(id);
    const { path } = found.backup;
    const commit = (partial: string) =>
      withManifestLock(path, async () => {
        // A backup that was deleted during the download must not come back.
        const { raw } = await readCurrentManifest(found);
        await renameSynced(partial, path);
        const at = clock.now().toISOString();
        const verification = { at, by: VERSION, result: 'ok', of: 'stored' };
        await replaceManifest(path, { ...raw, verification }, step);
      });
    await withReplacement(path, chunks, commit).catch((error: unknown) => {
      throw backupFolderError(error, 'Replacing the backup', path, 'write');
    });
  }

  return {
    location: root,
    id: () => identity.read(),
    problems: (cluster) =>
      problems.filter(({ path }) => cluster === undefined || dirname(path) === join(root, cluster)),
    list,
    clusters: async () => {
      await identity.assertMounted();
      return withFileTimeout(root, () => listClusterFolders(root), LISTING_TIMEOUT_MS);
    },
    records: folderRecords({ ...options, root, identity, knownIds, staleMs, clusterFolder }),
    get: async (id) => (await find(id))?.backup,
    begin: (id) => identity.begin(id),
    create: async (name) => {
      await identity.assertMounted(name.cluster);
      return FolderWriter.open(root, name, step, async (file) => {
        await identity.remember();
        await knownIds.add(file);
        await hideFromGit(root, name.cluster);
      });
    },
    read: async (backup) => readBackupFile(backupPath(root, backup.manifest)),
    update,
    replaceDamaged,
    remove: async (id, discard = deleteFile, shouldDelete) => {
      const found = await findOrThrow(id);
      const { path } = found.backup;
      // Uses the current state on the disk: a file that was truncated meanwhile is damaged.
      const isStillDeletable = async () => {
        const { manifest } = await readCurrentManifest(found);
        const now = await findAtLastLocation(root, id, reader);
        if (shouldDelete?.(now?.backup.manifest ?? manifest) === false) return false;
        await knownIds.forget(manifest.cluster, [id]);
        return true;
      };
      try {
        await removeBackup(path, discard, step, isStillDeletable);
      } catch (error) {
        throw backupFolderError(error, 'Deleting the backup', path, 'write');
      }
      // Without a backup, nobody can open the index.
      await removeUnusedIndex(dirname(path)).catch(() => undefined);
    },
    lock: async (cluster, purpose, kind, to) => {
      assertValidClusterName(cluster);
      await identity.assertMounted(cluster);
      const folder = join(root, cluster);
      return lockCluster({ folder, cluster, purpose, clock, staleMs, kind, to });
    },
    lockHolder: (cluster) => {
      const folder = clusterFolder(cluster);
      return withFileTimeout(folder, () => livingHolder(folder, staleMs));
    },
    assertWritable: async () => {
      await identity.assertMounted();
      await assertFolderWritable(root);
    },
    findUnmanagedFiles: () => findUnmanagedFiles(root, { endings, settleMs, staleMs }, reader),
    waitingFiles: async (cluster) => {
      await identity.assertMounted(cluster);
      let others: Promise<BackupFile[]> | undefined;
      const belongs = (path: string) => isBackup(path, () => (others ??= list(cluster)));
      const find = () =>
        findWaitingFiles(root, cluster, { endings, settleMs, staleMs, isBackup: belongs }, reader);
      return withFileTimeout(root, find, LISTING_TIMEOUT_MS).catch((error: unknown) => {
        throw backupFolderError(error, 'Listing the backup folder', root, 'read');
      });
    },
    importFile: async (path, manifest, previousId) => {
      if (previousId !== undefined) await knownIds.forget(manifest.cluster, [previousId]);
      const file = await importUnmanagedFile(root, resolve(path), manifest, step, previousId);
      await knownIds.add(file);
      await hideFromGit(root, manifest.cluster);
      return file;
    },
    cleanUp: async (only) => {
      try {
        await identity.assertMounted(only);
        await mkdir(root, { recursive: true, mode: FOLDER_MODE });
        const clusters = await listClusterFolders(root);
        const selected = clusters.filter((cluster) => only === undefined || cluster === only);
        const done = await cleanUpBackupFolder(root, selected, staleMs);
        for (const line of done) log?.info(`Backup folder ${root}: ${line}`);
        return done;
      } catch (error) {
        throw backupFolderError(error, 'Cleaning up the backup folder', root, 'write');
      }
    },
    watch: (listener) =>
      new FolderWatch(
        { root, debounceMs, pollMs, settleMs, assertCreatable: () => identity.assertMounted() },
        listener,
      ),
  };
}
