import { setTimeout as delay } from 'node:timers/promises';
import { isClusterBackupError, toErrorInfo } from '../errors';
import type { Log, Vault, VaultLock, RunContext } from '../ports';

/** What says that nothing can be written to a vault now, whatever it holds. */
const UNWRITABLE = ['diskFull', 'quota', 'notWritable', 'ioFailed', 'notMounted'];
/** How long (ms) a share is waited for that does not answer. */
const PATIENCE_MS = 30_000;

/** Whether it was only that a vault is full, read-only or out of reach. */
export function isUnwritable(error: unknown): boolean {
  return (
    isClusterBackupError(error) && UNWRITABLE.some((reason) => error.code === `vault.${reason}`)
  );
}

/**
 * Writes to a vault what is worth having and no reason to fail: where it can't be written, the log says so.
 *
 * @param without what it means that it is not written, as a sentence
 * @returns undefined where it could not be written
 */
export async function whereWritable<T>(
  writing: Promise<T>,
  without: string,
  log: Log,
  patience = PATIENCE_MS,
): Promise<T | undefined> {
  const over = new AbortController();
  const late = delay(patience, undefined, { signal: over.signal, ref: false }).then(
    () => 'late' as const,
    () => 'late' as const,
  );
  try {
    const first = await Promise.race([writing.then((value) => ({ value })), late]);
    if (first !== 'late') return first.value;
    log.warn(`The vault does not respond. ${without}`);
  } catch (error) {
    if (!isUnwritable(error)) throw error;
    log.warn(`${toErrorInfo(error).message} ${without}`);
  } finally {
    over.abort();
  }
  return undefined;
}

/**
 * The cluster's lock for work that needs no more of the vault than that: a restore, a deletion that makes room. A vault
 * that is full, read-only or away, from the start or from some moment on, does not keep anybody from it.
 *
 * @throws `vault.locked`
 */
export async function lockWhereWritable(
  vault: Pick<Vault, 'lock'>,
  cluster: string,
  purpose: string,
  log: Log,
  patience = PATIENCE_MS,
): Promise<VaultLock> {
  const unlocked = `"${cluster}" could not be locked, so other processes can change its backups at the same time.`;
  const locking = vault.lock(cluster, purpose);
  const lock = await whereWritable(locking, unlocked, log, patience);
  const lost = new AbortController();
  if (lock === undefined) {
    // One that comes late is let go of.
    locking.then((late) => late.release()).catch(() => undefined);
    return { signal: lost.signal, release: () => Promise.resolve() };
  }
  const onLost = () => {
    const reason: unknown = lock.signal.reason;
    if (isUnwritable(reason)) log.warn(`${toErrorInfo(reason).message} ${unlocked}`);
    else lost.abort(reason);
  };
  if (lock.signal.aborted) onLost();
  else lock.signal.addEventListener('abort', onLost, { once: true });
  return {
    signal: lost.signal,
    async release() {
      lock.signal.removeEventListener('abort', onLost);
      await whereWritable(
        lock.release(),
        'The lock is released automatically within seconds.',
        log,
        patience,
      );
    },
  };
}

/** Runs work that is cancelled if the lock is lost, and then releases the lock. */
export async function holding<T>(
  lock: VaultLock,
  context: RunContext,
  work: (context: RunContext) => Promise<T>,
): Promise<T> {
  try {
    return await work({ ...context, signal: AbortSignal.any([context.signal, lock.signal]) });
  } finally {
    await lock.release();
  }
}
