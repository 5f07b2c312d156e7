import { type PolicyBackup, toPolicyBackup } from '../../backups/policyBackup';
import type { BackupFolder, RunContext } from '../../ports';
import type { RunTimes } from '../../ports/folderRecords';
import { type Run, runTimesFromBackups, trustedTime } from '../../retention/trustedTime';
import { warnIfUnsaved } from '../optionalWrite';

interface ClusterFolder {
  backupFolder: BackupFolder;
  cluster: string;
}

/** Cron may start a prune every minute. */
const MIN_RECORDED_STEP_MS = 3_600_000;

/**
 * Returns the times of a cluster's runs with this one, and writes nothing.
 *
 * @param backups their dates are used if there is no record. Default: those in the backup folder
 */
export async function readTrustedTime(
  { backupFolder, cluster }: ClusterFolder,
  run: Run,
  backups?: readonly Pick<PolicyBackup, 'id' | 'created'>[],
): Promise<RunTimes> {
  const recorded = await backupFolder.records.runTimes.read(cluster);
  if (recorded !== undefined) return trustedTime(recorded, run);
  const all = backups ?? (await backupFolder.list(cluster)).map((file) => toPolicyBackup(file));
  const earlier = all.filter(({ id }) => id !== run.backupId);
  return trustedTime(runTimesFromBackups(earlier, run.now), run);
}

/**
 * Records the time of a backup or a prune. A failure is only a warning: at worst, a later prune waits.
 *
 * @param backups see `readTrustedTime`
 */
export async function recordRun(
  folder: ClusterFolder,
  details: Omit<Run, 'now'>,
  { clock, log }: Pick<RunContext, 'clock' | 'log'>,
  backups?: readonly Pick<PolicyBackup, 'id' | 'created'>[],
): Promise<void> {
  const { backupFolder, cluster } = folder;
  const run = { ...details, now: clock.now().getTime() };
  const record = async () => {
    const recorded = await backupFolder.records.runTimes.read(cluster);
    const times = await readTrustedTime(folder, run, backups);
    if (run.backupId === undefined && recorded !== undefined && isAlike(recorded, times)) return;
    await backupFolder.records.runTimes.write(cluster, times);
  };
  await warnIfUnsaved(record(), 'The time of this run was not recorded.', log);
}

function isAlike(recorded: RunTimes, times: RunTimes): boolean {
  const lastRunOf = ({ jump, trusted }: RunTimes) => jump?.last ?? trusted;
  return (
    recorded.jump?.first === times.jump?.first &&
    Math.abs(lastRunOf(times) - lastRunOf(recorded)) < MIN_RECORDED_STEP_MS
  );
}
