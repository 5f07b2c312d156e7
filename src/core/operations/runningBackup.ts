import * as z from 'zod';
import { hasCode, isClusterBackupError } from '../errors';
import type { LockHolder } from '../model/run';
import type { BackupFolder, BackupFolderLock, RunContext } from '../ports';
import { sleepUnlessCancelled } from '../util/retry';
import { untilCancelled } from '../util/untilCancelled';

/** The purpose in the lock. */
export const SCHEDULED_BACKUP = 'scheduled backup';

/**
 * The work that leaves the cluster as it is: a backup, and the prune that follows it. After a restore, a command would
 * save or replace another state than the one that its user has seen.
 */
const AWAITED_PURPOSES = [SCHEDULED_BACKUP, 'backup', 'prune'];

const POLL_MS = 250;
/** A lock has no holder for a moment while it is taken or released. */
const MAX_POLLS_WITHOUT_HOLDER = 8;

const holderSchema = z.object({
  purpose: z.string(),
  host: z.string(),
  pid: z.number(),
  since: z.string(),
});

type Context = Pick<RunContext, 'signal' | 'progress' | 'onWait'>;

/**
 * Takes a lock, and waits while a backup has it. Without `context.onWait`, it waits only for a scheduled backup: an agent
 * retries its failed backups just when the cluster needs a restore.
 *
 * @throws `vault.locked` if other work has the lock
 */
export async function lockAfterBackup(
  lock: () => Promise<BackupFolderLock>,
  context: Context,
): Promise<BackupFolderLock> {
  let pollsWithoutHolder = 0;
  for (;;) {
    try {
      return await lock();
    } catch (error) {
      if (!isClusterBackupError(error) || !hasCode(error, 'vault.locked')) throw error;
      const holder = holderSchema.safeParse(error.cause).data;
      pollsWithoutHolder = holder === undefined ? pollsWithoutHolder + 1 : 0;
      if (pollsWithoutHolder > MAX_POLLS_WITHOUT_HOLDER) throw error;
      if (holder !== undefined && !isAwaited(holder, context)) throw error;
      await waitBriefly(holder, context);
    }
  }
}

/**
 * Waits without taking the lock, for a caller that makes a plan next. That plan would otherwise show what the backup
 * does to the cluster, such as paused services. Whatever else keeps the caller from the lock is reported when it takes it.
 */
export async function waitForBackup(
  backupFolder: Pick<BackupFolder, 'lockHolder'>,
  cluster: string,
  context: Context,
): Promise<void> {
  const readHolder = async () => backupFolder.lockHolder(cluster).catch(() => undefined);
  for (;;) {
    const holder = await untilCancelled(readHolder(), context.signal);
    if (holder === undefined || !isAwaited(holder, context)) return;
    await waitBriefly(holder, context);
  }
}

function isAwaited({ purpose }: LockHolder, { onWait }: Context): boolean {
  return onWait === undefined ? purpose === SCHEDULED_BACKUP : AWAITED_PURPOSES.includes(purpose);
}

function waitBriefly(holder: LockHolder | undefined, { onWait, progress, signal }: Context) {
  if (holder !== undefined) {
    onWait?.(holder);
    progress({ phase: `Waiting for a ${holder.purpose}` });
  }
  return sleepUnlessCancelled(POLL_MS, signal);
}
