import { poll } from '../../../core/util/poll';

const WAIT_SECONDS = 90;

/** A step could not be completed, although the server refused nothing. */
export class StepError extends Error {}

/**
 * Asks until there is a result. Cancelling ends it with the next request.
 *
 * @param failure what has not happened then: `it was not bound`
 */
export async function waitFor<T>(
  failure: string,
  ask: () => Promise<T | false | undefined>,
  seconds = WAIT_SECONDS,
  maxPauseMs = 1000,
): Promise<T> {
  const result = await poll(ask, { seconds, maxPauseMs });
  if (result !== undefined && result !== false) return result;
  throw new StepError(`${failure} within ${seconds} seconds`);
}
