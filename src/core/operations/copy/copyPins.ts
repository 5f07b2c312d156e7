import { locationText } from '../../copies/copyAddress';
import { manifestAt } from '../../copies/encryptedCopies';
import { toErrorInfo } from '../../errors';
import type { Manifest } from '../../model/model';
import type { RunContext } from '../../ports';
import { isRefusal, isVisibleCopy, manifestOfCopy, writeCopyManifest } from './copyFiles';
import type { OpenLocation } from './copyTypes';
import { type LocatedBackup, recordOf } from './locationState';

/** Gives a backup's copies its pin in the backup folder, or removes it, so that it outlasts the backup folder. */
export async function updatePin(
  { store, backupFolder, cluster, to }: OpenLocation,
  located: LocatedBackup,
  { signal, log }: RunContext,
): Promise<void> {
  const { backup, copies, source, unreadable } = located;
  if (located.isInherited && !backup.pinned) return;
  const withPin = ({ pin: _, ...manifest }: Manifest) =>
    backup.pinned ? { ...manifest, pin: true } : manifest;
  try {
    for (const copy of copies.filter(isVisibleCopy)) {
      if ((copy.backup.manifest.pin ?? false) === backup.pinned) continue;
      const manifest = withPin(copy.backup.manifest);
      await writeCopyManifest(store, copy.name, manifest, signal);
      copy.backup.manifest = manifest;
    }
    // With keys that may not read, only the record says what the copy has.
    if (
      unreadable?.error.code !== 'copies.denied' ||
      source === undefined ||
      source.manifest.id !== unreadable.id
    )
      return;
    if ((recordOf(located, to)?.pin ?? false) === backup.pinned) return;
    const manifest = withPin(await manifestOfCopy(backupFolder, manifestAt(to, source.manifest)));
    await writeCopyManifest(store, unreadable.name, manifest, signal);
  } catch (error) {
    const info = toErrorInfo(error);
    if (!isRefusal(info)) throw error;
    log.warn(
      `${cluster}: the pin of ${backup.id} did not reach ${locationText(to)}: ${info.message}`,
    );
  }
}
