import type { LockSetting } from '../../model/copyLock';
import { copyName } from '../../copies/copyNames';
import { encryptedRecord, isPlain, manifestAt } from '../../copies/encryptedCopies';
import { hasCode } from '../../errors';
import type { BackupFile } from '../../model/model';
import type { RunContext } from '../../ports';
import { readTrustedTime } from '../prune/runTimes';
import { copyConfiguration } from './copyConfiguration';
import { readRepairedLocation, refreshData } from './copyData';
import { isIntactCopy, isManifestOnly, isVisibleCopy } from './copyFiles';
import { updatePin } from './copyPins';
import { forgetCopies, recordCopy } from './copyRecords';
import { copyRenames } from './copyRenames';
import { type CopyRetention, keptAtLocation } from './copyRetention';
import { copyAndReport } from './copySource';
import type { CopyDefect, CopyReport, OpenLocation, UnreadableCopy } from './copyTypes';
import { guardNewLocation } from './guardNewLocation';
import { hasIntactCopy, isShared, type LocatedBackup, recordOf } from './locationState';
import { extendDefaultLocks, lockCopy } from './lockCopy';
import { findLostCopies } from './lostCopies';
import { makeRoom } from './makeRoom';
import { moveRenamed } from './moveRenamed';
import { recordPlainCopies } from './plainCopies';
import { deletableBackups, removeExpired } from './removeExpired';
import { replaceOutdated } from './replaceOutdated';
import { forEachItem } from './runSteps';
import { warnOfRivals } from './warnOfRivals';

interface LocationSettings extends CopyRetention {
  lock: LockSetting | undefined;
  prunesOnly: readonly string[] | undefined;
}

/**
 * Compares the copies that a location should have with its listing, and removes the differences. `report` is filled step by
 * step, so that it is also valid after a failure.
 */
export async function updateLocation(
  location: OpenLocation,
  { lock, prunesOnly, ...retention }: LocationSettings,
  report: CopyReport,
  context: RunContext,
): Promise<void> {
  const { state, repaired } = await readRepairedLocation(location, report, context);
  await guardNewLocation(location, state, context);
  const { backups, unreadable, allUnreadable, isReadDenied } = state;
  if (state.leftBehind.length > 0) report.leftBehind = state.leftBehind.map(({ name }) => name);
  const { signal, clock } = context;
  const forEach = <T>(items: Iterable<T>, work: (item: T) => Promise<unknown>) =>
    forEachItem(items, report, signal, work);
  const inFolder = backups.filter(({ source }) => source !== undefined);
  const run = { now: clock.now().getTime(), schedules: retention.policy?.schedules };
  const times = await readTrustedTime(
    location,
    run,
    backups.map(({ backup }) => backup),
  );
  const keptOf = (candidates: LocatedBackup[]) => keptAtLocation(retention, candidates, times);
  const defects = new Map<LocatedBackup, CopyDefect['cause']>();
  let lost: string[] = [];
  const remarks: (string | undefined)[] = [];
  const withOldPin = new Set(backups.filter(({ backup }) => backup.copyOnly === undefined));
  try {
    await forEach(withOldPin, (one) =>
      updatePin(location, one, context).then(() => withOldPin.delete(one)),
    );
    const wanted = keptOf(backups.filter((one) => one.source !== undefined || hasIntactCopy(one)));
    const notKept = inFolder.filter((one) => !wanted.all.has(one)).length;
    if (retention.keep !== undefined && notKept > 0) report.notKept = notKept;

    for (const one of backups) {
      const isExpected =
        wanted.byPolicy.has(one) || (one.source === undefined && !hasIntactCopy(one));
      const cause = isExpected ? defectOf(one, location.to) : undefined;
      if (cause !== undefined) defects.set(one, cause);
    }
    const expected = location.expectedAt?.(location.to);
    if (expected !== undefined)
      lost = await findLostCopies(expected, state, wanted.byPolicy, context);
    const room = { backups, wanted: wanted.all, policy: retention.policy };
    const makeRoomOnce = once(() => makeRoom(location, room, report, context));
    const copy = (one: LocatedBackup) => copyAndReport(location, one, report, context);
    const lacking = inFolder.filter((one) => wanted.all.has(one) && !isStored(one));
    await forEach(lacking, (one) =>
      copy(one).catch(async (error: unknown) => {
        if (!hasCode(error, 'copies.full') || prunesOnly || !(await makeRoomOnce())) throw error;
        await copy(one);
      }),
    );
    // If none of these fits, an older backup is better than none.
    const older =
      report.error?.code === 'copies.full' ? inFolder.filter((one) => !wanted.all.has(one)) : [];
    await forEach(older, async (one) => backups.some(isStored) || copy(one));

    const news = { isDue: report.copied.length > 0, isShared: isShared(state) };
    if (backups.some(isStored)) await copyConfiguration(location, news, context);
    await copyRenames(location, context);
    await warnOfRivals(location, state, context.log);
    await forEach([backups], (all) => refreshData(location, all));

    // An unreadable copy may be damaged, so no deletion relies on it.
    const kept = keptOf(backups.filter(hasIntactCopy)).all;
    await forEach(kept, (one) => replaceOutdated(location, one, report, context));
    const expired = deletableBackups(backups).filter(
      (one) => !kept.has(one) && (hasIntactCopy(one) || !wanted.all.has(one)),
    );
    const untouched = inFolder.filter(
      ({ backup }) => !backup.ids.some((id) => report.copied.includes(id)),
    );
    await forEach(untouched, (one) =>
      updateRecord(
        location,
        one,
        { isWanted: wanted.all.has(one), hasPin: !withOldPin.has(one), isReadDenied },
        context,
      ),
    );
    if (lock !== undefined)
      await forEach(inFolder, (one) => lockCopy(location, one, lock, context));
    else
      await forEach([inFolder], async (all) =>
        remarks.push(await extendDefaultLocks(location, all, context)),
      );
    const allowed = expired.filter(
      ({ backup }) => prunesOnly?.some((id) => backup.ids.includes(id)) ?? true,
    );
    await removeExpired(location, allowed, report, context);
    // The data of an incremental copy is sent again from the backup folder, so it can't move without its backup.
    const canMove = ({ source, backup }: LocatedBackup) => source ?? !backup.incremental;
    const staying = backups
      .filter((one) => kept.has(one) && !one.isInherited && canMove(one))
      .flatMap(({ copies }) => copies);
    await forEach([staying], (copies) => moveRenamed(location, copies, allUnreadable, context));
    if (location.withEncrypted) await recordPlainCopies(location, state, context);
    if (state.hasData && !isReadDenied) await location.data?.removeUnneeded();
  } finally {
    report.stored = inFolder.filter((one) => isStored(one) || hasIntactCopy(one)).length;
    const left = unreadable.filter(({ id = '' }) => !report.copied.includes(id));
    if (isReadDenied)
      report.readDenied = { onlyCopies: countOnlyCopies(location.to, left, backups) };
    else if (left.length > 0) report.unreadable = left;
    const found: CopyDefect[] = Array.from(defects, ([one, cause]) => ({
      id: one.backup.id,
      cause,
      repaired: isStored(one),
      ...(one.source === undefined && { noSource: true }),
    }));
    found.push(...repaired);
    for (const id of lost) found.push({ id, cause: 'missing', repaired: false, noSource: true });
    if (found.length > 0) report.defects = found;
  }
  // Only a deletion shows whether the location keeps old versions.
  const rule = [await location.store.rule?.(signal), ...remarks].filter(Boolean).join(' ');
  if (rule !== '') report.rule = rule;
}

/** Counts the copies whose backups are no longer in the backup folder. */
function countOnlyCopies(
  to: string,
  copies: readonly UnreadableCopy[],
  backups: readonly LocatedBackup[],
): number {
  const manifests = backups.flatMap(({ backup }) => backup.files.map(({ manifest }) => manifest));
  const names = new Set(manifests.flatMap((own) => [own, manifestAt(to, own)].map(copyName)));
  return copies.filter(
    ({ name, bytes }) => bytes !== undefined && !names.has(name.slice(name.lastIndexOf('/') + 1)),
  ).length;
}

/** Whether a backup needs no new copy. One that can't be read needs none, unless its manifest is damaged. */
function isStored({ copies, unreadable }: LocatedBackup): boolean {
  return (
    copies.some(isVisibleCopy) || (unreadable !== undefined && !hasDamagedManifest(unreadable))
  );
}

const hasDamagedManifest = ({ error }: NonNullable<LocatedBackup['unreadable']>): boolean =>
  error.code === 'vault.damagedManifest';

/** Returns what has happened to the copy of a backup, unless it is fine or was never made. */
function defectOf(located: LocatedBackup, to: string): CopyDefect['cause'] | undefined {
  if (isStored(located)) return undefined;
  const { copies, unreadable } = located;
  const hidden = copies.find(isIntactCopy)?.backup.hidden;
  if (hidden !== undefined) return hidden.how;
  if (unreadable !== undefined || !copies.every(isManifestOnly)) return 'damaged';
  const wasMade = recordOf(located, to) !== undefined || located.backup.copies?.includes(to);
  return wasMade ? 'missing' : undefined;
}

/**
 * Corrects what the backup folder says about a copy that this run has not made.
 *
 * @param hasPin the backup's pin was sent to the location
 */
async function updateRecord(
  { backupFolder, to }: OpenLocation,
  located: LocatedBackup,
  { isWanted, hasPin, isReadDenied }: Record<'isWanted' | 'hasPin' | 'isReadDenied', boolean>,
  context: RunContext,
): Promise<void> {
  const { source, backup } = located;
  if (source === undefined) return;
  const before = recordOf(located, to);
  if (!isStored(located) && !hasIntactCopy(located)) {
    // Damage stays on record until the copy is made again, because the location may not show it.
    const isKnownDamage = isWanted && before?.damaged !== undefined;
    if (backup.copies?.includes(to) === true || (before !== undefined && !isKnownDamage))
      await forgetCopies(backupFolder, backup, to, context);
    return;
  }
  const error = hasIntactCopy(located) || isReadDenied ? undefined : located.unreadable?.error;
  const pin = (hasPin ? source.manifest.pin : before?.pin) === true;
  const intact = located.copies.filter(isIntactCopy).map(({ backup: copy }) => copy);
  const isEncrypted = (copy: BackupFile) => !isPlain(copy);
  const recorded = intact.find(({ manifest }) => manifest.id === before?.encrypted?.id);
  const encrypted =
    intact.length === 0
      ? before?.encrypted
      : encryptedRecord(source, recorded ?? intact.find(isEncrypted));
  const isRight =
    before !== undefined &&
    before.encrypted?.id === encrypted?.id &&
    !before.damaged &&
    before.unreadable?.code === error?.code &&
    (before.pin ?? false) === pin;
  if (isRight) return;
  await recordCopy(
    backupFolder,
    source.manifest.id,
    to,
    (now, known) => {
      const { unreadable: _, damaged: __, pin: ___, encrypted: ____, ...rest } = known ?? {};
      return {
        ...rest,
        ...(pin && { pin }),
        ...(encrypted && { encrypted }),
        ...(error && { unreadable: { at: now, code: error.code, message: error.message } }),
      };
    },
    context,
  );
}

/** Returns a function that does the work at its first call, and returns false after that. */
function once(work: () => Promise<boolean>): () => Promise<boolean> {
  let isDone = false;
  return async () => {
    if (isDone) return false;
    isDone = true;
    return work();
  };
}
