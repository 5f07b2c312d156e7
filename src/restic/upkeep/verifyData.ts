import { toErrorInfo } from '../../core/errors';
import type { IncrementalData } from '../../core/model/incrementalData';
import type { DataResult } from '../../core/operations/verify/dataResult';
import type { BackupFolder, RunContext } from '../../core/ports';
import { resticErrors } from '../errors';
import type { ReadingOptions } from '../read/openRepository';
import { examine, type ExamineRequest } from './examine';
import { damageFinder, markBackups } from './markBackups';
import type { Findings } from './records';

export interface VerifyOptions extends ReadingOptions {
  /** Whose backups share the repositories. Their manifests get the result too. */
  cluster: { backupFolder: BackupFolder; name: string } | undefined;
}

/** Verifies the repositories of a backup. @throws if one can't be read */
export async function verifyData(
  data: IncrementalData,
  options: VerifyOptions,
  request: ExamineRequest,
  context: RunContext,
): Promise<DataResult> {
  const fresh = new Map<string, Findings>();
  let oldest = context.clock.now().getTime();
  let isAll = true;
  let isChecksumOnly = false;
  for (const name of new Set(data.contents.map(({ repository }) => repository))) {
    const { findings, oldestRead, hasAccess } = await examine(name, options, request, context);
    fresh.set(name, findings);
    oldest = Math.min(oldest, oldestRead ?? oldest);
    isAll &&= oldestRead !== undefined;
    isChecksumOnly ||= !hasAccess;
    if (options.cluster) await markBackups(options.cluster, fresh, context);
  }
  const message = await damageFinder(options.backups, fresh, context.signal)(data);
  return {
    isChecksumOnly,
    ...(isAll && { dataRead: new Date(oldest).toISOString() }),
    ...(message !== undefined && { damage: toErrorInfo(resticErrors.damaged({ message })) }),
  };
}

/** Finds and records which backups are damaged, without reading all data. @param failure as in `ExamineRequest` */
export async function review(
  cluster: { backupFolder: BackupFolder; name: string },
  repository: string,
  options: ReadingOptions,
  failure: string | undefined,
  context: RunContext,
): Promise<Findings> {
  const { findings } = await examine(
    repository,
    options,
    { since: 0, maxBytes: 0, failure },
    context,
  );
  await markBackups(cluster, new Map([[repository, findings]]), context);
  return findings;
}
