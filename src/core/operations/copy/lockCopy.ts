import { lockFrom } from '../../copies/copyLock';
import type { LockSetting } from '../../copies/copyLock';
import type { RunContext } from '../../ports';
import { MANIFEST_SUFFIX, isVisibleCopy } from './copyFiles';
import { recordCopy } from './copyRecords';
import type { OpenLocation } from './copyTypes';
import type { LocatedBackup } from './locationState';

/**
 * Makes sure that a backup's copy and its manifest are locked, counted from when the copy was made, and records the lock.
 * An upload asks for a lock too, but a service may refuse or ignore that, and a resumed upload has its first lock.
 *
 * @throws `copies.notLocked`
 */
export async function lockCopy(
  { store, backupFolder, to }: OpenLocation,
  { source, copies, unreadable }: LocatedBackup,
  setting: LockSetting,
  context: RunContext,
): Promise<void> {
  if (source === undefined || store.ensureLock === undefined) return;
  const { id } = source.manifest;
  const copy = copies.filter(isVisibleCopy).find(({ backup }) => backup.manifest.id === id);
  const name = (copy ?? (unreadable?.id === id ? unreadable : undefined))?.name;
  // This run may have changed the record.
  const current = name === undefined ? undefined : await backupFolder.get(id);
  const record = current?.manifest.copies?.find(({ at }) => at === to);
  if (name === undefined || record === undefined || record.locked !== undefined) return;
  const wanted = lockFrom(setting, new Date(record.made));
  if (wanted === undefined || Date.parse(wanted.until) <= context.clock.now().getTime()) return;
  const ofFile = await store.ensureLock(name, wanted, context.signal);
  const ofManifest = await store.ensureLock(name + MANIFEST_SUFFIX, wanted, context.signal);
  // A copy needs both files, so the weaker lock counts.
  const locked = {
    until: ofFile.until < ofManifest.until ? ofFile.until : ofManifest.until,
    mode: ofFile.mode === ofManifest.mode ? ofFile.mode : ('governance' as const),
  };
  await recordCopy(backupFolder, id, to, (_, before) => ({ ...before, locked }), context);
}
