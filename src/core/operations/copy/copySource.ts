import { toErrorInfo } from '../../errors';
import type { RunContext, StoredCopy } from '../../ports';
import { defined } from '../../util/defined';
import { recordDamage } from '../verify/recordDamage';
import { isDamageCode } from '../verifySource';
import { putCopy } from './copyFiles';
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
  if (copy !== undefined) report.copied.push(copy.backup.manifest.id);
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
  const put = await putCopy(location, file, context).catch(async (error: unknown) => {
    if ((await backupFolder.get(id)) === undefined) return undefined;
    const info = toErrorInfo(error);
    if (isDamageCode(info.code)) await recordDamage(backupFolder, file, info, context);
    throw error;
  });
  if (put === undefined) return undefined;
  const { copy, verified } = put;
  located.copies = [copy, ...located.copies.filter(({ name }) => name !== copy.name)];
  if (located.unreadable?.name === copy.name) located.unreadable = undefined;
  await recordCopy(
    backupFolder,
    id,
    to,
    (made) => ({ made, ...defined({ verified, pin: file.manifest.pin || undefined }) }),
    context,
  );
  context.log.info(`${cluster}: copied ${file.manifest.file} to ${to}.`);
  return copy;
}
