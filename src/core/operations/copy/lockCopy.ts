import { type CopyLock, lockFrom, type LockSetting, weakerLock } from '../../model/copyLock';
import { hasCode } from '../../errors';
import type { RunContext } from '../../ports';
import { MANIFEST_SUFFIX, isVisibleCopy } from './copyFiles';
import { recordCopy } from './copyRecords';
import type { DataCopy, OpenLocation } from './copyTypes';
import type { LocatedBackup } from './locationState';

/**
 * Makes sure that a backup's copy and its manifest are locked, counted from when the copy was made, and records the lock.
 * An upload asks for a lock too, but a service may refuse or ignore that, and a resumed upload has its first lock.
 *
 * @throws `copies.notLocked`
 */
export async function lockCopy(
  location: OpenLocation,
  located: LocatedBackup,
  setting: LockSetting,
  context: RunContext,
): Promise<void> {
  const { store } = location;
  if (store.ensureLock === undefined) return;
  const copy = await unconfirmedCopy(location, located);
  if (copy === undefined) return;
  const wanted = lockFrom(setting, new Date(copy.made));
  if (wanted === undefined || Date.parse(wanted.until) <= context.clock.now().getTime()) return;
  const ofFile = await store.ensureLock(copy.name, wanted, context.signal);
  const ofManifest = await store.ensureLock(copy.name + MANIFEST_SUFFIX, wanted, context.signal);
  await lockDataAndRecord(location, copy, weakerLock(ofFile, ofManifest), context);
}

/**
 * For a location without `lock`. A bucket's default retention counts from the upload of each file, but a new
 * incremental copy also needs old files.
 *
 * @returns a remark if their locks can't be extended
 */
export async function extendDefaultLocks(
  location: OpenLocation,
  backups: readonly LocatedBackup[],
  context: RunContext,
): Promise<string | undefined> {
  const { store } = location;
  const incremental = backups.filter(({ source }) => source?.manifest.incremental);
  if (incremental.length === 0 || !(await store.hasObjectLock?.(context.signal))) return undefined;
  try {
    for (const located of incremental) {
      const copy = await unconfirmedCopy(location, located);
      const lock = copy && (await store.lockOf?.(copy.name, context.signal));
      if (copy && lock) await lockDataAndRecord(location, copy, lock, context);
    }
    return undefined;
  } catch (error) {
    if (!hasCode(error, /^copies\.(notLocked|denied)$/)) throw error;
    return 'Incremental copies also need older files, whose locks end earlier and could not be extended: allow s3:GetObjectRetention and s3:PutObjectRetention.';
  }
}

/** Returns a backup's copy, unless its lock is on record. */
async function unconfirmedCopy(
  { backupFolder, to }: OpenLocation,
  { source, copies, unreadable }: LocatedBackup,
): Promise<(DataCopy & { made: string }) | undefined> {
  if (source === undefined) return undefined;
  const { id } = source.manifest;
  if (copies.length === 0 && unreadable === undefined) return undefined;
  // This run may have changed the record.
  const current = await backupFolder.get(id);
  const record = current?.manifest.copies?.find(({ at }) => at === to);
  const copyId = record?.encrypted?.id ?? id;
  const copy = copies.filter(isVisibleCopy).find(({ backup }) => backup.manifest.id === copyId);
  const name = (copy ?? (unreadable?.id === id ? unreadable : undefined))?.name;
  if (name === undefined || record === undefined || record.locked !== undefined) return undefined;
  return { name, backup: source, made: record.made };
}

async function lockDataAndRecord(
  { backupFolder, to, data }: OpenLocation,
  copy: DataCopy,
  lock: CopyLock,
  context: RunContext,
): Promise<void> {
  const { id, incremental } = copy.backup.manifest;
  const locked = incremental && data ? await data.lock(copy, lock) : lock;
  await recordCopy(backupFolder, id, to, (_, before) => ({ ...before, locked }), context);
}
