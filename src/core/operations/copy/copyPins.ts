import { locationText } from '../../copies/copyAddress';
import { throwIfCancelled, toErrorInfo } from '../../errors';
import type { RunContext } from '../../ports';
import { isIntactCopy, isRefusal, writeCopyManifest } from './copyFiles';
import type { OpenLocation } from './copyTypes';
import type { LocatedBackup } from './locationState';

/** Gives copies the pin of their backup in the backup folder, or removes it, so that it outlasts the backup folder. */
export async function updatePins(
  { store, cluster, to }: OpenLocation,
  backups: readonly LocatedBackup[],
  { signal, log }: RunContext,
): Promise<void> {
  for (const { backup, copies } of backups.filter((one) => one.backup.copyOnly === undefined)) {
    for (const copy of copies.filter(isIntactCopy)) {
      const { pin = false, ...unpinned } = copy.backup.manifest;
      if (pin === backup.pinned) continue;
      const manifest = backup.pinned ? { ...unpinned, pin: true } : unpinned;
      try {
        await writeCopyManifest(store, copy.name, manifest, signal);
        copy.backup.manifest = manifest;
      } catch (error) {
        throwIfCancelled(signal);
        const info = toErrorInfo(error);
        if (!isRefusal(info)) throw error;
        log.warn(
          `${cluster}: the pins of the copies at ${locationText(to)} were not updated: ${info.message}`,
        );
        return;
      }
    }
  }
}
