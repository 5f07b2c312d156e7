import { dirname } from 'node:path';
import { asError } from '../core/failures';
import { rename, rm } from './patient';
import { coreErrors } from '../core/errors';
import { errnoOf, vaultError, vaultErrors } from './errors';
import { syncFolder, type StepHook } from './files';
import {
  changingManifest,
  clearDeadMarker,
  createMarker,
  markerState,
  type Marker,
} from './marker';
import { DELETING, MANIFEST, PARTIAL } from './names';
import { kindOf } from './scan';

export type Discard = (path: string) => Promise<void>;

/**
 * Deletes a backup: first its file, then its manifest. An owner file hides it from the first step. If this is
 * interrupted before the file is deleted, the backup is unchanged. After that, `finishRemoval` completes the deletion.
 *
 * @param file path of the backup's file
 * @param shouldDelete called under the manifest's lock; if it returns false, nothing is deleted
 * @throws `vault.notRemoved`; the backup then still exists
 */
export async function removeBackup(
  file: string,
  discard: Discard,
  step: StepHook,
  still: () => Promise<boolean>,
): Promise<void> {
  await step('delete:mark');
  const marker = await changingManifest(file, async () =>
    (await still()) ? mark(file) : undefined,
  );
  if (marker === undefined) return;
  try {
    await syncFolder(dirname(file));
    await step('delete:file');
    if (await isThere(file)) await discardOne(file, discard);
    await step('delete:manifest');
    await discardOne(file + MANIFEST, discard).catch((error: unknown) => {
      // The file is gone, so a manifest that the trash rejects is deleted permanently.
      return rm(file + MANIFEST, { force: true }).catch(() => Promise.reject(asError(error)));
    });
    await step('delete:unmark');
    await syncFolder(dirname(file));
  } finally {
    await marker.release();
  }
}

async function mark(file: string): Promise<Marker> {
  if (!(await isThere(file + MANIFEST))) {
    throw coreErrors.unknownBackup({ message: `The backup ${file} is already deleted.` });
  }
  if ((await markerState(file + DELETING)) === 'dead') await clearDeadMarker(file + DELETING);
  try {
    return await createMarker(file + DELETING);
  } catch (error) {
    if (errnoOf(error) !== 'EEXIST') throw vaultError(error, 'Deleting the backup', file, 'write');
    throw vaultErrors.busy({ message: `Another process is already deleting the backup ${file}.` });
  }
}

async function discardOne(path: string, discard: Discard): Promise<void> {
  let cause: unknown;
  try {
    await discard(path);
  } catch (error) {
    cause = error;
  }
  if (!(await isThere(path))) return;
  const why = cause instanceof Error ? cause.message : 'it still exists';
  throw vaultErrors.notRemoved({ message: `${path} could not be removed: ${why}.`, cause });
}

/**
 * Deletes a file permanently. Windows keeps an open file's name until it is closed, so there the file is first renamed
 * to a partial file, which the crash cleanup deletes.
 */
export const deleteFile: Discard = async (path) => {
  if (process.platform !== 'win32') return rm(path);
  await rename(path, path + PARTIAL);
  await rm(path + PARTIAL);
};

/**
 * Completes or rolls back a deletion that a crash interrupted.
 *
 * @returns the outcome, or undefined if the deletion is still running
 */
export async function finishRemoval(
  file: string,
  staleMs: number,
): Promise<'kept' | 'removed' | undefined> {
  if ((await markerState(file + DELETING, staleMs)) !== 'dead') return undefined;
  const kept = await isThere(file);
  if (!kept) {
    await rm(file + MANIFEST, { force: true });
    await syncFolder(dirname(file));
  }
  await clearDeadMarker(file + DELETING, staleMs);
  return kept ? 'kept' : 'removed';
}

const isThere = async (path: string) => (await kindOf(path)) !== undefined;
