import { coreErrors } from '../core/errors';
import { poll } from '../core/util/poll';

/** The signals that the command line handles itself. */
export const HANDLED_SIGNALS = ['SIGINT', 'SIGTERM', 'SIGHUP'] as const;

/** How long to wait for pending file operations. */
const PENDING_IO_TIMEOUT_MS = 5_000;

/**
 * Exits the process, even if a file operation hangs on a disconnected share: Node would wait forever for that thread.
 * If an operation is still pending after five seconds, calls `warn` and kills the process (SIGKILL, exit code 137 in a
 * shell).
 */
export async function exitProcess(
  code: number,
  warn: (text: string) => Promise<void>,
): Promise<never> {
  // A file operation counts as pending until its callback has returned, and this may run inside that callback.
  await new Promise((resolve) => setImmediate(resolve));
  if (!(await poll(() => !hasPendingIo(), { seconds: PENDING_IO_TIMEOUT_MS / 1000 }))) {
    await warn(
      `A file operation does not respond, perhaps on a disconnected network share. The program was forced to end. The exit code would have been ${code}.\n`,
    );
    process.kill(process.pid, 'SIGKILL');
  }
  forceExit(code);
}

/**
 * Rejects if the work waits for something that can no longer happen. Node.js would then exit with 0 and print nothing,
 * and cron would take that for a backup.
 *
 * @throws `core.unexpected`, and the errors of `work`
 */
export async function unlessAbandoned<T>(work: Promise<T>): Promise<T> {
  const abandoned = new Promise((resolve) => process.once('beforeExit', resolve)).then(() => {
    throw coreErrors.unexpected({ message: 'The command has stopped before its work was done.' });
  });
  return Promise.race([work, abandoned]);
}

/** Exits immediately. This hangs if a file operation hangs, but one more signal then ends the process. */
export function forceExit(code: number): never {
  for (const signal of HANDLED_SIGNALS) process.removeAllListeners(signal);
  process.exit(code);
}

function hasPendingIo(): boolean {
  return process.getActiveResourcesInfo().some((name) => name.startsWith('FSReq'));
}
