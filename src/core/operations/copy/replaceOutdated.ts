import { filesInFolder, idsOf } from '../../backups/backup';
import {
  isReencryptionOf,
  isVerifiedFile,
  latestFile,
  mayBeReencryptionOf,
  withPreviousIds,
} from '../../backups/reencrypted';
import { isPlain } from '../../copies/encryptedCopies';
import { throwIfCancelled, toErrorInfo } from '../../errors';
import type { BackupFile } from '../../model/model';
import type { RunContext, StoredCopy } from '../../ports';
import {
  hasChecksum,
  isIntactCopy,
  isRefusal,
  isVisibleCopy,
  removeCopy,
  writeCopyManifest,
} from './copyFiles';
import { recordPreviousIds } from './copyRecords';
import { copyAndReport } from './copySource';
import type { CopyReport, OpenLocation } from './copyTypes';
import type { LocatedBackup } from './locationState';

/**
 * Replaces a backup's copies from before it was re-encrypted, or from before its cluster was encrypted. They are deleted
 * only after the new copy was verified in this run.
 */
export async function replaceOutdated(
  location: OpenLocation,
  located: LocatedBackup,
  report: CopyReport,
  context: RunContext,
): Promise<void> {
  const { outdated = [], earlier } = findOutdated(location, located) ?? {};
  if (outdated.length === 0 || located.unreadable !== undefined) return;
  const { store } = location;
  const { signal } = context;
  const copyAgain = () => copyAndReport(location, located, report, context);
  let copy = earlier ?? (await copyAgain());
  const idsOfOutdated = (isLeft: boolean) =>
    outdated
      .filter((one) => located.copies.includes(one) === isLeft)
      .map(({ backup }) => backup.manifest.id);
  try {
    if (earlier !== undefined) {
      // Test deleting first, so that a location that forbids it is not read in every run.
      for (const { name } of outdated) await store.assertUnlocked?.(name, signal);
      await store.remove(`${earlier.name}.partial`, signal);
      if (!(await hasChecksum(store, earlier, signal))) copy = await copyAgain();
    }
    if (copy !== undefined) await deleteReplaced(location, located, copy, outdated, context);
  } catch (error) {
    throwIfCancelled(signal);
    const { detail: _, ...info } = toErrorInfo(error);
    if (!isRefusal(info)) throw error;
    (report.notReplaced ??= { ids: [], error: info }).ids.push(...idsOfOutdated(true));
  } finally {
    for (const id of idsOfOutdated(false)) (report.replaced ??= []).push(id);
  }
}

/** @returns also the copy that replaces them, if an earlier run has made it */
function findOutdated({ withEncrypted }: OpenLocation, located: LocatedBackup) {
  const { source, copies } = located;
  const visible = copies.filter(isVisibleCopy);
  if (withEncrypted && source && isPlain(source)) {
    return {
      outdated: copies.filter(({ backup }) => isPlain(backup)),
      earlier: visible.find(({ backup }) => !isPlain(backup)),
    };
  }
  const latest = source ?? latestFile(copies.filter(isIntactCopy).map(({ backup }) => backup));
  if (latest === undefined || !isVerifiedFile(latest)) return undefined;
  return {
    // Hidden versions are deleted when the backup expires.
    outdated: copies.filter(({ backup }) => !backup.hidden && isOutdated(backup, latest, located)),
    earlier: visible.find(({ backup }) => backup.manifest.id === latest.manifest.id),
  };
}

/**
 * Deletes copies of a backup from the location and from `located`. Their IDs are first recorded in the new files.
 *
 * @param replacement a copy of the backup that was verified just now
 */
export async function deleteReplaced(
  { store, backupFolder, cluster, to }: OpenLocation,
  located: LocatedBackup,
  replacement: StoredCopy,
  outdated: readonly StoredCopy[],
  context: RunContext,
): Promise<void> {
  const { signal, log } = context;
  const {
    name,
    backup: { manifest },
  } = replacement;
  const oldIds = outdated.flatMap(({ backup }) => idsOf(backup));
  if (located.source?.manifest.id === manifest.id)
    await recordPreviousIds(backupFolder, located.source, oldIds, context);
  const recorded = withPreviousIds(manifest, oldIds);
  if (recorded !== manifest) await writeCopyManifest(store, name, recorded, signal);
  for (const old of outdated) {
    await removeCopy(store, old, signal);
    located.copies = located.copies.filter((one) => one !== old);
    log.info(`${cluster}: deleted ${old.name} at ${to}, which had the old encryption.`);
  }
}

/** An earlier version that re-encrypted a file deleted the old one from the backup folder, and left its copy. */
function isOutdated(copy: BackupFile, latest: BackupFile, { backup, source }: LocatedBackup) {
  if (isReencryptionOf(latest, copy)) return true;
  const isInFolder = filesInFolder(backup).some(({ manifest }) => manifest.id === copy.manifest.id);
  return source !== undefined && !isInFolder && mayBeReencryptionOf(latest, copy);
}
