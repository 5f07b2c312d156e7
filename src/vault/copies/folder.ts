import { mkdir, readdir, stat } from 'node:fs/promises';
import { dirname, join, relative, resolve, sep } from 'node:path';
import { throwIfCancelled } from '../../core/errors';
import type { CopyStore } from '../../core/ports';
import { errnoOf, unlessMissing, vaultError, vaultErrors } from '../errors';
import { FOLDER_MODE, openNew, renameSynced, syncFolder, writeNewFile } from '../files';
import { STALE_MS } from '../heartbeat';
import { lockCluster } from '../lock';
import { VaultMark } from '../mark';
import type { KnownVaults } from '../mark';
import { PARTIAL, TEMP } from '../names';
import { open, rename, rm } from '../patient';
import { newOwner } from '../process';
import { recoverVault } from '../recover';
import { copyErrors } from './errors';
import { FileList } from './fileList';
import { readBack, pieces } from './reading';

const PIECE_BYTES = 1 << 18;

/** Stores copies in a local folder or a mounted share. It has the layout of a vault, and can be used as one. */
export function openFolder(folder: string, known?: KnownVaults): CopyStore {
  const root = resolve(folder);
  const mark = new VaultMark(root, known);
  const pathOf = (name: string): string => {
    const path = resolve(root, name);
    if (path.startsWith(root + sep)) return path;
    throw vaultErrors.outside({ message: `${JSON.stringify(name)} is outside of ${root}.` });
  };
  const make = async (path: string): Promise<void> => {
    await mark.mustBeThere();
    await mkdir(dirname(path), { recursive: true, mode: FOLDER_MODE });
  };
  const store: CopyStore = {
    async lock(cluster) {
      await mark.mustBeThere();
      const clock = { now: () => new Date() };
      const place = { folder: pathOf(cluster), cluster, purpose: 'copy', clock };
      const lock = await lockCluster({ ...place, staleMs: STALE_MS, kind: 'copy' });
      try {
        await recoverVault(root, [cluster], STALE_MS);
      } catch (error) {
        await lock.release();
        throw vaultError(error, 'Cleaning up after a copy', place.folder, 'write');
      }
      return lock;
    },

    async list(inner, signal) {
      await mark.mustBeThere();
      const found = new FileList(root);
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
      const partial = path + PARTIAL;
      try {
        await make(path);
        await rm(partial, { force: true });
        const target = await openNew(partial);
        try {
          let done = 0;
          for await (const piece of pieces(file, PIECE_BYTES, { signal })) {
            await target.appendFile(piece);
            done += piece.length;
            progress({ phase: `Copying to ${root}`, done, total: file.bytes, unit: 'bytes' });
          }
          await target.sync();
        } finally {
          await target.close();
        }
        const check = await readBack(store, name + PARTIAL, file, root, { signal, progress });
        await rename(partial, path);
        await syncFolder(dirname(path));
        await mark.settle();
        return check;
      } catch (error) {
        await rm(partial, { force: true }).catch(() => undefined);
        throw vaultError(error, 'Copying the backup', path, 'write');
      }
    },

    async write(name, text) {
      const path = pathOf(name);
      try {
        await make(path);
        // Named like a vault's temporary files, so that the same cleanup deletes it.
        const temp = `${path}.${newOwner().token}${TEMP}`;
        await writeNewFile(temp, text);
        await renameSynced(temp, path);
      } catch (error) {
        throw vaultError(error, 'Copying the manifest', path, 'write');
      }
    },

    async move(from, to) {
      const path = pathOf(to);
      try {
        await make(path);
        await renameSynced(pathOf(from), path);
      } catch (error) {
        throw vaultError(error, 'Moving the copy', path, 'write');
      }
    },

    async read(name) {
      const path = pathOf(name);
      await mark.mustBeThere();
      try {
        return (await open(path, 'r')).createReadStream({ highWaterMark: PIECE_BYTES });
      } catch (cause) {
        if (errnoOf(cause) !== 'ENOENT') throw vaultError(cause, 'Reading the copy', path, 'read');
        throw copyErrors.notThere({ message: `${path} does not exist.`, cause });
      }
    },

    async remove(name) {
      const path = pathOf(name);
      await mark.mustBeThere();
      await rm(path, { force: true }).catch((error: unknown) => {
        throw vaultError(error, 'Deleting the copy', path, 'write');
      });
    },

    close: () => undefined,
  };
  return store;
}
