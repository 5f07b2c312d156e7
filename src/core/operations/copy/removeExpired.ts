import { toErrorInfo } from '../../errors';
import type { RunContext } from '../../ports';
import { isIntactCopy, isManifestOnly, isRefusal, removeCopy } from './copyFiles';
import { forgetCopies } from './copyRecords';
import type { CopyReport, OpenLocation } from './copyTypes';
import { hasIntactCopy, type LocatedBackup } from './locationState';
import { forEachItem, MAX_SAME_FAILURES } from './runSteps';

/**
 * Returns the backups whose copies may be deleted if they are not kept, oldest first. A damaged copy that is all that is
 * left of a backup stays until a user deletes it.
 */
export function deletableBackups(backups: readonly LocatedBackup[]): LocatedBackup[] {
  const isDeletable = (one: LocatedBackup) =>
    hasIntactCopy(one) || one.source !== undefined || one.copies.every(isManifestOnly);
  return backups
    .filter((one) => one.copies.length > 0 && !one.hasVanished && isDeletable(one))
    .filter(({ isInherited }) => !isInherited)
    .reverse();
}

/** Deletes copies in the given order. It is no failure if they are locked, or the credentials may not delete. */
export async function removeExpired(
  location: OpenLocation,
  expired: readonly LocatedBackup[],
  report: CopyReport,
  context: RunContext,
): Promise<void> {
  const { store, backupFolder, cluster, to } = location;
  const { signal, log } = context;
  delete report.notRemoved;
  let denials = 0;
  await forEachItem(expired, report, signal, async (one) => {
    const manifest = one.copies.find(isIntactCopy)?.backup.manifest;
    const ids = manifest === undefined ? [] : [manifest.id];
    if (denials >= MAX_SAME_FAILURES) {
      report.notRemoved?.ids.push(...ids);
      return;
    }
    try {
      for (const copy of one.copies) await removeCopy(store, copy, signal);
    } catch (error) {
      const { detail: _, ...info } = toErrorInfo(error);
      if (!isRefusal(info)) throw error;
      if (manifest === undefined) return;
      (report.notRemoved ??= { ids: [], error: info }).ids.push(manifest.id);
      // Each lock has its own end.
      denials = info.code === 'copies.locked' ? 0 : denials + 1;
      return;
    }
    denials = 0;
    one.copies = [];
    report.removed.push(...ids);
    if (manifest !== undefined)
      log.info(
        `${cluster}: deleted the copy of ${manifest.file} at ${to}, according to the policy.`,
      );
    await forgetCopies(backupFolder, one.backup, to, context);
  });
}
