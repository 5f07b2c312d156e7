import { copyName } from '../../copies/copyNames';
import { encryptedRecord, isPlain, manifestAt } from '../../copies/encryptedCopies';
import { toErrorInfo } from '../../errors';
import type { BackupFile } from '../../model/model';
import type { RunContext, StoredCopy } from '../../ports';
import { defined } from '../../util/defined';
import { recordDamage } from '../verify/recordDamage';
import { isDamageCode } from '../verifySource';
import { isRefusal, MANIFEST_SUFFIX, putCopy } from './copyFiles';
import { recordCopy } from './copyRecords';
import type { CopyReport, OpenLocation } from './copyTypes';
import type { LocatedBackup } from './locationState';

/** As `copySource`, and adds the result to a report. */
export async function copyAndReport(
  location: OpenLocation,
  located: LocatedBackup,
  report: CopyReport,
  context: RunContext,
): Promise<StoredCopy | undefined> {
  const copy = await copySource(location, located, context);
  if (copy && located.source) report.copied.push(located.source.manifest.id);
  return copy;
}

/**
 * Copies a backup from the backup folder, and adds the copy to `located` and to the backup's manifest.
 *
 * @returns undefined if the backup folder has no usable file of it, or the file was deleted meanwhile
 * @throws `verify.*` if the file is damaged, which is recorded
 */
export async function copySource(
  location: OpenLocation,
  located: LocatedBackup,
  context: RunContext,
): Promise<StoredCopy | undefined> {
  const { backupFolder, cluster, to } = location;
  const file = located.source && (await backupFolder.get(located.source.manifest.id));
  if (file === undefined) return undefined;
  const { id } = file.manifest;
  const send = (local: BackupFile) => putCopy(location, local, context);
  const { withEncrypted } = location;
  const sending =
    withEncrypted && isPlain(file) ? withEncrypted(file, to, context, send) : send(file);
  const put = await sending.catch(async (error: unknown) => {
    if ((await backupFolder.get(id)) === undefined) return undefined;
    const info = toErrorInfo(error);
    if (isDamageCode(info.code)) await recordDamage(backupFolder, file, info, context);
    throw error;
  });
  if (put === undefined) return undefined;
  const { copy, verified } = put;
  located.copies = [copy, ...located.copies.filter(({ name }) => name !== copy.name)];
  if (located.unreadable?.name === copy.name) located.unreadable = undefined;
  const encrypted = encryptedRecord(file, copy.backup);
  const record = defined({ verified, encrypted, pin: file.manifest.pin || undefined });
  await recordCopy(backupFolder, id, to, (made) => ({ made, ...record }), context);
  if (encrypted) await removeEarlierEncrypted(location, located, file, context);
  context.log.info(`${cluster}: copied ${file.manifest.file} to ${to}.`);
  return copy;
}

/** Each encryption gives another file, so the new copy has not overwritten the one that it replaces. */
async function removeEarlierEncrypted(
  { store, to }: OpenLocation,
  located: LocatedBackup,
  before: BackupFile,
  { signal }: RunContext,
): Promise<void> {
  const earlier = manifestAt(to, before.manifest);
  if (earlier === before.manifest) return;
  const isEarlier = ({ name }: { name: string }) => name.endsWith(`/${copyName(earlier)}`);
  const found = [located.copies, located.unreadable ?? []].flat().filter(isEarlier);
  try {
    for (const { name } of found) {
      await store.remove(name, signal);
      await store.remove(name + MANIFEST_SUFFIX, signal);
    }
    located.copies = located.copies.filter((copy) => !isEarlier(copy));
  } catch (error) {
    if (!isRefusal(toErrorInfo(error))) throw error;
  }
  if (located.unreadable && isEarlier(located.unreadable)) located.unreadable = undefined;
}
