import * as z from 'zod';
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

/** Only a server has these statistics (hashicorp/raft, `Raft.Stats`). */
const raftStatsSchema = z.object({
  Stats: z.object({ raft: z.object({ applied_index: z.coerce.number() }) }),
});

/**
 * Returns the first agent that reports a leader, or else the one with the newest data. A single address is not asked.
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
  const indexes = new Map<ConsulClient, number>();
  const ask = async (client: ConsulClient, position: number) => {
    await sleepUnlessCancelled(position * HEAD_START_MS, signal);
    const options = { purpose: 'report its leader', signal };
    const leader = await client.json('/v1/status/leader', leaderSchema, options);
    if (leader !== '') return client;
    // Not awaited, because a server that can't resolve the token delays its refusal.
    client.json('/v1/agent/self', raftStatsSchema, { ...options, query: { dc: undefined } }).then(
      ({ Stats }) => indexes.set(client, Stats.raft.applied_index),
      () => undefined,
    );
    await sleepUnlessCancelled(GRACE_MS + clients.length * HEAD_START_MS, signal);
    const newest = Math.max(...indexes.values());
    return clients.find((candidate) => indexes.get(candidate) === newest) ?? client;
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
