import { adviceOf, advise } from '../../../core/advice';
import { hasCode, rewordError, throwIfCancelled } from '../../../core/errors';
import { sleepUnlessCancelled } from '../../../core/util/retry';
import { START_NEW_SERVERS } from '../errors';
import { leaderSchema } from './apiSchemas';
import type { ConsulClient } from './client';

/** Each address gets this head start over the next, so that the first is used while it works. */
const HEAD_START_MS = 300;
/** How long to wait for a better agent after one without a leader has responded. */
const GRACE_MS = 2000;

/**
 * Returns the first agent that reports a leader, or else the first that responds. A single address is not asked.
 *
 * @throws the error of an address, if none responds like Consul
 */
export async function chooseAgent(
  clients: readonly ConsulClient[],
  cancelled: AbortSignal,
): Promise<ConsulClient> {
  const [only, other] = clients;
  if (only !== undefined && other === undefined) return only;
  const chosen = new AbortController();
  const signal = AbortSignal.any([cancelled, chosen.signal]);
  const ask = async (client: ConsulClient, position: number) => {
    await sleepUnlessCancelled(position * HEAD_START_MS, signal);
    const options = { purpose: 'report its leader', signal };
    const leader = await client.json('/v1/status/leader', leaderSchema, options);
    if (leader === '')
      await sleepUnlessCancelled(GRACE_MS + clients.length * HEAD_START_MS, signal);
    return client;
  };
  try {
    return await Promise.any(clients.map(ask));
  } catch (error) {
    throwIfCancelled(cancelled);
    throw noAgentError((error as AggregateError).errors);
  } finally {
    chosen.abort();
  }
}

/** A server that runs, but has e.g. another certificate, says more than a dead one. */
function noAgentError(errors: readonly unknown[]): Error {
  const ofRunning = errors.find((error) => !hasCode(error, /^http\.(unreachable|timeout)$/));
  return rewordError(ofRunning ?? errors[0], (info) => ({
    message: `None of the ${errors.length} addresses works. ${info.message}`,
    ...(ofRunning === undefined && { next: advise`${adviceOf(info)} ${START_NEW_SERVERS}` }),
  }));
}
