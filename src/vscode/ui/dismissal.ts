import { coreErrors } from '../../core/errors';

/**
 * Ends a command because the user has closed or declined a question. It throws `core.cancelled`, marked as a dismissal, for
 * which `runCommand` shows nothing.
 *
 * @param message only a page shows it
 */
export function dismiss(message = 'Cancelled.'): never {
  throw Object.assign(coreErrors.cancelled({ message }), { isDismissal: true });
}

/** False for the cancellation of running work, as with the Cancel button of a progress notification. */
export function isDismissal(error: unknown): boolean {
  return error instanceof Error && 'isDismissal' in error;
}

/** Returns undefined if the user dismisses a question, for a caller that goes on without the answer. */
export async function unlessDismissed<T>(asking: Promise<T>): Promise<T | undefined> {
  try {
    return await asking;
  } catch (error) {
    if (isDismissal(error)) return undefined;
    throw error;
  }
}

/** Like `unlessDismissed`, for a caller that needs no answer, such as that of a confirmation. */
export async function wasDismissed(asking: Promise<unknown>): Promise<boolean> {
  const isAnswered = await unlessDismissed(asking.then(() => true));
  return isAnswered === undefined;
}
