import type { ClusterConfig } from '../core/config/parse';
import type { LockHolder } from '../core/model/run';
import { waitForBackup } from '../core/operations/runningBackup';
import type { RunContext } from '../core/ports';
import { utcTimeText } from '../text/terminal';
import type { Cli } from './cli';

/**
 * Waits until no backup of the cluster runs. Call it before the plan, and after backups were chosen by a cluster's name.
 * A dry run never waits.
 *
 * @returns the context for the operation, which waits again if a backup has begun since the plan
 */
export async function afterRunningBackup(
  { context, out, services }: Cli,
  { name, backupFolder }: Pick<ClusterConfig, 'name' | 'backupFolder'>,
  { dryRun = false }: { dryRun?: boolean | undefined },
): Promise<RunContext> {
  if (dryRun) return context;
  let hasAnnounced = false;
  const onWait = ({ purpose, host, since }: LockHolder) => {
    if (hasAnnounced) return;
    hasAnnounced = true;
    out.announce(
      `Waiting for the ${purpose} of "${name}" that the machine ${host} began at ${utcTimeText(since)}. To cancel, press Ctrl+C.`,
    );
  };
  const waiting = { ...context, onWait };
  await waitForBackup(await services.openFolder(backupFolder, context.log), name, waiting);
  return waiting;
}
