import { join } from 'node:path';
import { readTakeover, writeTakeover } from '../../backupFolder/clusterRecords';
import { coreErrors, toErrorInfo } from '../../core/errors';
import type { RunContext } from '../../core/ports';
import { awaitedRestoreAdvice } from '../../core/verdict/madeElsewhere';
import type { ResolvedCluster } from '../cluster/resolvedCluster';

const folderOf = ({ backupFolder, connected }: ResolvedCluster) =>
  join(backupFolder, connected.name);

/**
 * Keeps a schedule from backing up a cluster that is still empty, because those backups would be the newest.
 *
 * @throws `core.backupBlocked`
 */
export async function assertNoRestoreAwaited(cluster: ResolvedCluster): Promise<void> {
  if ((await readTakeover(folderOf(cluster)))?.awaitsRestore !== true) return;
  const { name } = cluster.connected;
  throw coreErrors.backupBlocked({
    message: `"${name}" was added from a location and is not restored yet, so its schedules wait.`,
    next: awaitedRestoreAdvice(name),
  });
}

/** Lets the schedules run. A failure is only a warning, because the restore or backup is done. */
export async function stopAwaitingRestore(
  cluster: ResolvedCluster,
  { log }: RunContext,
  restored?: string,
) {
  const folder = folderOf(cluster);
  const takeover = await readTakeover(folder).catch(() => undefined);
  if (takeover?.awaitsRestore !== true) return;
  await writeTakeover(folder, { ...takeover, awaitsRestore: false, restored }).catch(
    (error: unknown) => {
      const { message, next } = toErrorInfo(error);
      log.warn(`The schedules of "${cluster.connected.name}" still wait. ${message} ${next}`);
    },
  );
}
