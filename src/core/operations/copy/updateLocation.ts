import { backupsOf, filesInFolder, isUsableFile } from '../../backups/backup';
import type { FolderRetention } from '../../config/policy';
import { throwIfCancelled, toErrorInfo } from '../../errors';
import type { RunContext } from '../../ports';
import { decideRetention } from '../../retention/decide';
import { isIntactCopy, isManifestOnly, isRefusal, removeCopy } from './copyFiles';
import { updatePins } from './copyPins';
import { forgetCopy, recordCopy } from './copyRecords';
import { copyAndReport } from './copySource';
import type { CopyReport, OpenLocation } from './copyTypes';
import { readLocation } from './locationState';
import type { LocatedBackup } from './locationState';
import { moveRenamed } from './moveRenamed';
import { replaceOutdated } from './replaceOutdated';

/** Updates the copies at one location. `report` is filled step by step, so that it is also valid after a failure. */
export async function updateLocation(
  location: OpenLocation,
  policy: FolderRetention | undefined,
  report: CopyReport,
  context: RunContext,
): Promise<void> {
  const { backups, unreadable, allUnreadable } = await readLocation(location, context);
  if (unreadable.length > 0) report.unreadable = unreadable;
  const inFolder = backups.filter(({ source }) => source !== undefined);
  const keptOf = (candidates: LocatedBackup[]) => keptBy(policy, candidates, context.clock.now());
  try {
    await updatePins(location, backups, context);
    const wanted = keptOf(backups.filter((one) => one.source !== undefined || hasIntactCopy(one)));
    for (const one of inFolder) {
      if (mayHaveIntactCopy(one)) continue;
      if (wanted.has(one)) await copyAndReport(location, one, report, context);
      else if (one.copies.length === 0 && one.backup.copies?.includes(location.to) === true)
        await forgetCopies(location, one, context);
    }
    // An unreadable copy may be damaged, so no deletion relies on it.
    const kept = keptOf(backups.filter(hasIntactCopy));
    for (const one of kept) await replaceOutdated(location, one, report, context);
    for (const one of inFolder.filter(mayHaveIntactCopy)) {
      if (!report.copied.some((id) => one.backup.ids.includes(id)))
        await recordReadability(location, one, context);
    }
    const expired = backups.filter((one) => !kept.has(one) && !one.hasVanished && isDeletable(one));
    await removeExpired(location, expired.reverse(), report, context);
    const staying = inFolder.filter((one) => kept.has(one)).flatMap(({ copies }) => copies);
    await moveRenamed(location, staying, allUnreadable, context);
  } finally {
    report.stored = inFolder.filter(mayHaveIntactCopy).length;
  }
  // Only a deletion shows whether the location keeps old versions.
  const rule = await location.store.rule?.(context.signal);
  if (rule !== undefined) report.rule = rule;
}

const hasIntactCopy = ({ copies }: LocatedBackup): boolean => copies.some(isIntactCopy);

/** An unreadable copy needs no replacement. */
const mayHaveIntactCopy = (one: LocatedBackup): boolean =>
  hasIntactCopy(one) || one.unreadable !== undefined;

/** Damaged copies are kept until a user deletes them. */
const isDeletable = (one: LocatedBackup): boolean =>
  hasIntactCopy(one) || (one.copies.length > 0 && one.copies.every(isManifestOnly));

/** Returns the backups that a location's policy keeps. Each is judged by its usable files. */
function keptBy(
  policy: FolderRetention | undefined,
  backups: readonly LocatedBackup[],
  now: Date,
): Set<LocatedBackup> {
  const judged = backups.map(({ backup }) => ({
    ...(backupsOf(backup.files.filter(isUsableFile))[0] ?? backup),
    pinned: backup.files.some(({ manifest }) => manifest.pin === true),
  }));
  const { decisions } = decideRetention(policy, judged, now);
  return new Set(backups.filter((_, at) => decisions[at]?.keep));
}

/** Records in the backup folder that there is a copy and whether it can be read, if that has changed. */
async function recordReadability(
  { backupFolder, to }: OpenLocation,
  located: LocatedBackup,
  context: RunContext,
): Promise<void> {
  if (located.source === undefined) return;
  const { id, copies } = located.source.manifest;
  const error = hasIntactCopy(located) ? undefined : located.unreadable?.error;
  const before = copies?.find(({ at }) => at === to);
  if (before !== undefined && !before.damaged && before.unreadable?.code === error?.code) return;
  await recordCopy(
    backupFolder,
    id,
    to,
    (now, known) => {
      const { unreadable: _, damaged: __, ...rest } = known ?? {};
      if (error === undefined) return rest;
      return { ...rest, unreadable: { at: now, code: error.code, message: error.message } };
    },
    context,
  );
}

async function forgetCopies(
  { backupFolder, to }: OpenLocation,
  { backup }: LocatedBackup,
  context: RunContext,
): Promise<void> {
  for (const { manifest } of filesInFolder(backup))
    await forgetCopy(backupFolder, manifest.id, to, context);
}

/** Deletes copies in the given order, until the location refuses. */
async function removeExpired(
  location: OpenLocation,
  expired: readonly LocatedBackup[],
  report: CopyReport,
  context: RunContext,
): Promise<void> {
  const { store, cluster, to } = location;
  const { signal, log } = context;
  const manifestOf = ({ copies }: LocatedBackup) => copies.find(isIntactCopy)?.backup.manifest;
  for (const one of expired) {
    const manifest = manifestOf(one);
    try {
      for (const copy of one.copies) await removeCopy(store, copy, signal);
    } catch (error) {
      throwIfCancelled(signal);
      const { detail: _, ...info } = toErrorInfo(error);
      if (!isRefusal(info)) throw error;
      report.notRemoved = {
        ids: expired.flatMap((left) => manifestOf(left)?.id ?? []),
        error: info,
      };
      log.info(`${cluster}: expired copies at ${to} were not deleted: ${info.message}`);
      return;
    }
    one.copies = [];
    if (manifest === undefined) continue;
    report.removed.push(manifest.id);
    log.info(`${cluster}: deleted the copy of ${manifest.file} at ${to}, according to the policy.`);
    await forgetCopies(location, one, context);
  }
}
