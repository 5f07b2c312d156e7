import { filesInFolder, idsOf } from '../../backups/backup';
import {
  isReencryptionOf,
  isVerifiedFile,
  latestFile,
  mayBeReencryptionOf,
  withPreviousIds,
} from '../../backups/reencrypted';
import { throwIfCancelled, toErrorInfo } from '../../errors';
import type { BackupFile } from '../../model';
import type { RunContext } from '../../ports';
import { sha256Of } from '../streams';
import { isIntactCopy, isRefusal, removeCopy, writeCopyManifest } from './copyFiles';
import { recordPreviousIds } from './copyRecords';
import { copySource } from './copySource';
import type { CopyReport, OpenLocation, StoredCopy } from './copyTypes';
import type { LocatedBackup } from './locationState';

/**
 * Replaces a backup's copies from before it was re-encrypted. They are deleted only after the new copy was verified in
 * this run, and their IDs are recorded in the new files.
 */
export async function replaceOutdated(
  location: OpenLocation,
  located: LocatedBackup,
  report: CopyReport,
  context: RunContext,
): Promise<void> {
  const { source, copies } = located;
  const latest = source ?? latestFile(copies.filter(isIntactCopy).map(({ backup }) => backup));
  if (latest === undefined || !isVerifiedFile(latest) || located.unreadable !== undefined) return;
  const outdated = copies.filter(({ backup }) => isOutdated(backup, latest, located));
  if (outdated.length === 0) return;
  const { store, to, cluster } = location;
  const { signal, log } = context;
  const oldIds = outdated.flatMap(({ backup }) => idsOf(backup));
  if (source !== undefined) await recordPreviousIds(location.backupFolder, source, oldIds, context);

  const isLatest = ({ backup }: StoredCopy) => backup.manifest.id === latest.manifest.id;
  const earlier = copies.filter(isIntactCopy).find(isLatest);
  const copyAgain = () => copySource(location, located, report, context);
  let copy = earlier ?? (await copyAgain());
  try {
    if (earlier !== undefined) {
      // Test deleting first, so that a location that forbids it is not read in every run.
      await store.remove(`${earlier.name}.partial`, signal);
      const sha256 = await sha256Of(await store.read(earlier.name, signal), signal);
      if (sha256 !== latest.manifest.sha256.stored) copy = await copyAgain();
    }
    if (copy === undefined) return;
    const recorded = withPreviousIds(copy.backup.manifest, oldIds);
    if (recorded !== copy.backup.manifest)
      await writeCopyManifest(store, copy.name, recorded, signal);
    for (const old of outdated) {
      await removeCopy(store, old, signal);
      located.copies = located.copies.filter((one) => one !== old);
      (report.replaced ??= []).push(old.backup.manifest.id);
      log.info(`${cluster}: deleted ${old.name} at ${to}, which had the old encryption.`);
    }
  } catch (error) {
    throwIfCancelled(signal);
    const { detail: _, ...info } = toErrorInfo(error);
    if (!isRefusal(info)) throw error;
    const left = outdated.filter((one) => located.copies.includes(one));
    report.notReplaced ??= { ids: [], error: info };
    report.notReplaced.ids.push(...left.map(({ backup }) => backup.manifest.id));
  }
}

/** An earlier version that re-encrypted a file deleted the old one from the backup folder, and left its copy. */
function isOutdated(copy: BackupFile, latest: BackupFile, { backup, source }: LocatedBackup) {
  if (isReencryptionOf(latest, copy)) return true;
  const isInFolder = filesInFolder(backup).some(({ manifest }) => manifest.id === copy.manifest.id);
  return source !== undefined && !isInFolder && mayBeReencryptionOf(latest, copy);
}
