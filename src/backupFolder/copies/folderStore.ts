import { mkdir, readdir, stat } from 'node:fs/promises';
import { dirname, join, relative, resolve, sep } from 'node:path';
import { hasCode, throwIfCancelled } from '../../core/errors';
import type { CopyStore } from '../../core/ports';
import {
  errnoOf,
  unlessMissing,
  backupFolderError,
  backupFolderErrors,
} from '../../host/fs/errors';
import {
  FOLDER_MODE,
  openNewFile,
  renameSynced,
  syncFolder,
  writeNewFile,
} from '../../host/fs/files';
import { STALE_MS } from '../../host/locks/heartbeat';
import { lockCluster } from '../clusterLock';
import { BackupFolderIdentity, type KnownBackupFolders } from '../backupFolderIdentity';
import { IDENTITY_FILE, PARTIAL_SUFFIX, TEMP_SUFFIX } from '../names';
import { open, rename, rm } from '../../host/fs/retryingFs';
import { newOwner } from '../../host/locks/processOwner';
import { cleanUpBackupFolder } from '../crashCleanup';
import { copyErrors } from './errors';
import { FileList } from './fileList';
import { verifyByReadingBack, readVerifiedChunks } from './verifiedReads';
import { lacksMount } from '../../host/fs/disks';

const CHUNK_BYTES = 1 << 18;

/** Stores copies in a local folder or a mounted share. It has the layout of a backup folder, and can be used as one. */
export function openFolderStore(folder: string, known?: KnownBackupFolders): CopyStore {
  const root = resolve(folder);
  const mountAdvice = `Mount it and try again. To use this folder as a new location instead, create ${join(root, IDENTITY_FILE)} as an empty file.`;
  const identity = new BackupFolderIdentity(root, known, mountAdvice);
  /** Before the first copy, the location has no identity yet. */
  const assertMountedToWrite = async (): Promise<void> => {
    if ((await identity.isRemembered()) || !(await lacksMount(root))) return;
    throw backupFolderErrors.notMounted({
      message: `The disk or share of ${root} is not mounted, so nothing was written there.`,
      next: mountAdvice,
    });
  };
  const pathOf = (name: string): string => {
    const path = resolve(root, name);
    if (path.startsWith(root + sep)) return path;
    throw backupFolderErrors.outside({ message: `${JSON.stringify(name)} is outside of ${root}.` });
  };
  const createParentFolder = async (path: string): Promise<void> => {
    await assertMountedToWrite();
    await mkdir(dirname(path), { recursive: true, mode: FOLDER_MODE });
  };
  const store: CopyStore = {
    async lock(cluster) {
      await assertMountedToWrite();
      const clock = { now: () => new Date() };
      const lockRequest = { folder: pathOf(cluster), cluster, purpose: 'copy', clock };
      const lock = await lockCluster({ ...lockRequest, staleMs: STALE_MS, kind: 'copy' });
      try {
        await cleanUpBackupFolder(root, [cluster], STALE_MS);
      } catch (error) {
        await lock.release();
        throw backupFolderError(error, 'Cleaning up after a copy', lockRequest.folder, 'write');
      }
      return lock;
    },

    async list(inner, signal, onData) {
      await identity.assertMounted();
      const found = new FileList(root, onData);
      const walk = async (at: string): Promise<void> => {
        const listing = readdir(at, { withFileTypes: true });
        const entries = (await unlessMissing(listing, 'Listing copies', at)) ?? [];
        const above = at === root ? '' : `${relative(root, at).replaceAll(sep, '/')}/`;
        for (const entry of entries) {
          throwIfCancelled(signal);
          const path = join(at, entry.name);
          if (entry.isDirectory()) await walk(path);
          else if (entry.isFile() && !/^\.|\.(partial|tmp)$/.test(entry.name)) {
            const file = await unlessMissing(stat(path), 'Listing copies', path);
            if (file !== undefined) found.add(above + entry.name, file.size);
          }
        }
      };
      await walk(inner === '' ? root : pathOf(inner));
      return found.files;
    },

    async put(name, file, { signal, progress }) {
      const path = pathOf(name);
      const partial = path + PARTIAL_SUFFIX;
      try {
        await createParentFolder(path);
        await rm(partial, { force: true });
        const target = await openNewFile(partial);
        try {
          let done = 0;
          for await (const chunk of readVerifiedChunks(file, CHUNK_BYTES, { signal })) {
            await target.appendFile(chunk);
            done += chunk.length;
            progress({ phase: `Copying to ${root}`, done, total: file.bytes, unit: 'bytes' });
          }
          await target.sync();
        } finally {
          await target.close();
        }
        const check = await verifyByReadingBack(store, name + PARTIAL_SUFFIX, file, root, {
          signal,
          progress,
        });
        await rename(partial, path);
        await syncFolder(dirname(path));
        await identity.remember();
        return check;
      } catch (error) {
        await rm(partial, { force: true }).catch(() => undefined);
        throw writeError(error, 'Copying the backup', path);
      }
    },

    async write(name, text) {
      const path = pathOf(name);
      // Named like a backup folder's temporary files, so that the same cleanup deletes it.
      const temp = `${path}.${newOwner().token}${TEMP_SUFFIX}`;
      try {
        await createParentFolder(path);
        await writeNewFile(temp, text);
        await renameSynced(temp, path);
      } catch (error) {
        await rm(temp, { force: true }).catch(() => undefined);
        throw writeError(error, 'Copying the manifest', path);
      }
    },

    async move(from, to) {
      const path = pathOf(to);
      try {
        await createParentFolder(path);
        await renameSynced(pathOf(from), path);
      } catch (error) {
        throw backupFolderError(error, 'Moving the copy', path, 'write');
      }
    },

    async read(name) {
      const path = pathOf(name);
      await identity.assertMounted();
      try {
        return (await open(path, 'r')).createReadStream({ highWaterMark: CHUNK_BYTES });
      } catch (cause) {
        if (errnoOf(cause) !== 'ENOENT')
          throw backupFolderError(cause, 'Reading the copy', path, 'read');
        throw copyErrors.notThere({ message: `${path} does not exist.`, cause });
      }
    },

    async remove(name) {
      const path = pathOf(name);
      await identity.assertMounted();
      await rm(path, { force: true }).catch((error: unknown) => {
        throw backupFolderError(error, 'Deleting the copy', path, 'write');
      });
    },

    close: () => undefined,
  };
  return store;
}

function writeError(error: unknown, action: string, path: string) {
  const cause = backupFolderError(error, action, path, 'write');
  return hasCode(cause, /^vault\.(diskFull|quota)$/)
    ? copyErrors.full({ message: cause.message, cause })
    : cause;
}
