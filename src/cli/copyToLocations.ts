import { locationText, writableLocations } from '../core/copies/copyAddress';
import { coreErrors, type ErrorInfo, toErrorInfo } from '../core/errors';
import type { ClusterConfig } from '../core/config/parse';
import { sharedProgress } from '../core/operations/copy/copyBackups';
import type { CopyReport } from '../core/operations/copy/copyTypes';
import type { CopyTarget } from '../core/config/policy';
import type { Operations } from '../runtime/operations';
import type { RunContext } from '../core/ports';
import type { Cli } from './cli';
import { actionCommand } from './terminal/programCall';
import { isPlain, manifestAt } from '../core/copies/encryptedCopies';
import { type CopyEncryption, copyEncryptionOf } from '../runtime/cluster/copyEncryption';
import { resolveClusterSecrets } from './secrets';

/** A cluster whose backups are to be copied, and the locations to copy them to. */
export interface CopyJob {
  config: ClusterConfig;
  targets: readonly CopyTarget[];
}

/** @param report undefined if another process is copying to that location */
type ResultListener<J> = (
  job: J,
  to: string,
  report: CopyReport | undefined,
) => Promise<void> | void;

/**
 * Copies the missing backups of clusters to all locations in parallel, and to each location one cluster at a time. A
 * location that does not respond delays no other.
 *
 * @param onResult called with each result as soon as it is known
 * @returns the results of each job, in the order of its locations
 * @throws `core.cancelled`
 */
export async function copyToLocations<J extends CopyJob>(
  cli: Cli,
  jobs: readonly J[],
  onResult: ResultListener<J>,
): Promise<CopyReport[][]> {
  const { context } = cli;
  const operations = await cli.operations();
  for (const { config, targets } of jobs) {
    for (const { to } of targets.filter(({ readOnly }) => readOnly))
      cli.out.note(
        `Backups of "${config.name}" are not copied to ${locationText(to)}, which has "readOnly" in the configuration.`,
      );
  }
  const results: { job: J; encryption: CopyEncryption; reports: Map<string, CopyReport> }[] = [];
  for (const job of jobs)
    results.push({ job, encryption: await encryptionOf(cli, job), reports: new Map() });
  const locations = new Set(
    jobs.flatMap(({ targets }) => writableLocations(targets).map(({ to }) => to)),
  );
  const progress = sharedProgress(locations.size, context.progress);
  const copying = [...locations].map(async (to) => {
    const locationContext = { ...context, progress: progress() };
    let unreachableError: ErrorInfo | undefined;
    for (const { job, encryption, reports } of results) {
      const target = writableLocations(job.targets).find((one) => one.to === to);
      if (target === undefined) continue;
      // An unreachable location is not tried again, because each attempt could take minutes.
      const report =
        unreachableError === undefined
          ? await copyToLocation(operations, { ...job, encryption }, target, locationContext)
          : { to, copied: [], removed: [], error: unreachableError };
      if (context.signal.aborted) return;
      if (report !== undefined) reports.set(to, report);
      if (report?.error?.code === 'copies.unreachable') unreachableError = report.error;
      await onResult(job, to, report);
    }
  });
  // Waits even after a cancellation, because each copy has to clean up and release its locks.
  await Promise.all(copying);
  cli.out.clearProgress();
  if (context.signal.aborted) {
    throw coreErrors.cancelled({
      message: 'Cancelled. Finished copies are kept.',
      next: `To continue copying, run "${actionCommand('copy')}".`,
    });
  }
  return results.map(({ job, reports }) => job.targets.flatMap(({ to }) => reports.get(to) ?? []));
}

export function copyBusyText(cluster: string, to: string): string {
  return `Another process is copying backups of "${cluster}" to ${locationText(to)}.`;
}

/** Asks for the passphrase only if a backup may have to be encrypted. */
async function encryptionOf(cli: Cli, { config, targets }: CopyJob): Promise<CopyEncryption> {
  const needsEncrypting = async () => {
    const folder = await cli.services.openFolder(config.backupFolder, cli.context.log);
    const files = await folder.list(config.name);
    return writableLocations(targets).some(({ to }) =>
      files.some(({ manifest }) => isPlain({ manifest: manifestAt(to, manifest) })),
    );
  };
  return copyEncryptionOf(config, async (cluster) =>
    resolveClusterSecrets(cli, cluster, { ask: cli.interactive && (await needsEncrypting()) }),
  );
}

/** Never throws. */
async function copyToLocation(
  operations: Operations,
  {
    config: { name, backupFolder, policy },
    targets,
    encryption,
  }: CopyJob & { encryption: CopyEncryption },
  target: CopyTarget,
  context: RunContext,
): Promise<CopyReport | undefined> {
  try {
    const reports = await operations.copyBackups(
      {
        backupFolder,
        cluster: name,
        targets: [target],
        encryption,
        // Backups are copied only once to a location given with --to: no policy deletes them there.
        ...(targets === policy?.copies && { policy }),
      },
      context,
    );
    return reports?.[0];
  } catch (error) {
    return { to: target.to, copied: [], removed: [], error: toErrorInfo(error) };
  }
}
