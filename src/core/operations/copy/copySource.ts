import { hasCode, toErrorInfo } from '../../errors';
import type { RunContext } from '../../ports';
import { defined } from '../../util/defined';
import { recordDamage } from '../verify/recordDamage';
import { putCopy } from './copyFiles';
import { recordCopy } from './copyRecords';
import type { CopyReport, OpenLocation, StoredCopy } from './copyTypes';
import type { LocatedBackup } from './locationState';

/**
 * Copies a backup from the backup folder, and adds the copy to `located`, the report and the backup's manifest.
 *
 * @returns undefined if the backup folder has no usable file of it, or the file turns out to be deleted or damaged
 */
export async function copySource(
  location: OpenLocation,
  located: LocatedBackup,
  report: CopyReport,
  context: RunContext,
): Promise<StoredCopy | undefined> {
  const { backupFolder, cluster, to } = location;
  const file = located.source && (await backupFolder.get(located.source.manifest.id));
  if (file === undefined) return undefined;
  const { id } = file.manifest;
  const put = await putCopy(location, file, context).catch(async (error: unknown) => {
    if ((await backupFolder.get(id)) === undefined) return;
    if (!hasCode(error, /^verify\./)) throw error;
    // The other backups are needed all the more, so they are still copied.
    const damage = toErrorInfo(error);
    report.error ??= damage;
    await recordDamage(backupFolder, file, damage, context);
  });
  if (put === undefined) return undefined;
  const { copy, verified } = put;
  located.copies = [copy, ...located.copies.filter(({ name }) => name !== copy.name)];
  await recordCopy(backupFolder, id, to, (made) => ({ made, ...defined({ verified }) }), context);
  report.copied.push(id);
  context.log.info(`${cluster}: copied ${file.manifest.file} to ${to}.`);
  return copy;
}
