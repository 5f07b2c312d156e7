import type { ChangeResult } from '../../../core/model/changeResult';
import { hasCode, isCancellation, toErrorInfo, coreErrors, messageOf } from '../../../core/errors';
import type { PlannedChange } from '../../../core/model/plan';
import type { UndoOutcome } from '../../../core/ports';
import { isActiveChange } from '../../../core/model/restoreChoices';

export function outcomeOf(path: string, isWritten: boolean): UndoOutcome {
  return { path, result: isWritten ? 'done' : 'conflict' };
}

/** The result of a write that check-and-set has refused. The safety backup may lack the newer value, so it is kept. */
export const CHANGED_SINCE_PLAN = {
  result: 'left',
  difference:
    'It was changed after the plan was made, and was not restored. Stop what writes it and restore again, or leave it out.',
} as const;

/** The request may have arrived. A leader that has lost its quorum may also have passed a write on. */
const UNANSWERED_CODES = /\.(timeout|reset|cut|stalled|sshFailed|noLeader)$/;

/** A proxy has lost the server's response, or the server has stopped waiting for its own write. */
const GATEWAY_STATUSES = [502, 504];
/** How etcd, Raft, Go and Kubernetes report the latter with another status. */
const SERVER_TIMEOUT =
  /timed out|deadline exceeded|(request|i\/o) (timeout|deadline)|leadership lost|could not be completed at this time/i;

/** Whether the cluster may have carried out a write that has thrown this. */
export function isUnconfirmed(error: unknown): boolean {
  const status = httpStatusOf(error);
  if (hasCode(error, UNANSWERED_CODES) || GATEWAY_STATUSES.includes(status)) return true;
  const message = messageOf(error);
  const isServerError = status >= 500 || hasCode(error, /\.serverError$/);
  // Kubernetes calls its webhooks before it writes.
  return isServerError && SERVER_TIMEOUT.test(message) && !message.includes('calling webhook');
}

/** Returns 0 if neither the error nor a cause is a response. */
function httpStatusOf(error: unknown): number {
  if (!(error instanceof Error)) return 0;
  return 'status' in error && typeof error.status === 'number'
    ? error.status
    : httpStatusOf(error.cause);
}

/** The result of a write that has thrown. */
export function failedWrite(error: unknown): {
  result: 'failed';
  message: string;
  isUnknown?: true;
} {
  if (isCancellation(error)) {
    const message =
      'It may have been written: the request was cancelled before the cluster responded.';
    return { result: 'failed', message, isUnknown: true };
  }
  const isUnknown = isUnconfirmed(error);
  return { result: 'failed', message: messageOf(error), ...(isUnknown && { isUnknown }) };
}

export function failureOf(path: string, error: unknown): UndoOutcome {
  const failure = failedWrite(error);
  if (failure.isUnknown) return { path, ...failure, written: [path] };
  const { message, next } = toErrorInfo(error);
  const advice = hasCode(error, /\.tooLarge$/) ? ` ${next}` : '';
  return { path, result: 'failed', message: message + advice, written: [] };
}

/** The error of a cancelled restore, with the results of the changes that it has started. */
export function cancelledAfter(results: Iterable<ChangeResult>): Error {
  return coreErrors.cancelled({ message: 'Cancelled.', changes: [...results] });
}

/** For a writer that does not report how far it got. */
export function unknownResults(changes: readonly PlannedChange[]): ChangeResult[] {
  const message = 'It may have been written before the restore was interrupted.';
  return changes
    .filter(isActiveChange)
    .map(({ id }) => ({ id, result: 'failed', isUnknown: true, message }));
}

/** After such an error, each further request would wait and fail too. */
export function isUnreachable(error: unknown): boolean {
  return isCancellation(error) || hasCode(error, /^http\.|^core\.timeout$|\.noLeader$/);
}

/** Sends writes with check-and-set, and nothing more once the cluster is unreachable. */
export class WriteAttempts {
  #isUnreachable = false;

  /** @param send returns false if the object has changed */
  async attempt(path: string, send: () => Promise<boolean>): Promise<UndoOutcome> {
    if (this.#isUnreachable) return { path, result: 'notReached' };
    try {
      return outcomeOf(path, await send());
    } catch (error) {
      this.#isUnreachable = isUnreachable(error);
      return failureOf(path, error);
    }
  }
}
