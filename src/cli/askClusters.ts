import pLimit from 'p-limit';
import type { LimitFunction } from 'p-limit';
import { subscribe, unsubscribe } from 'node:diagnostics_channel';
import { setTimeout as delay } from 'node:timers/promises';
import type { ClusterConfig } from '../core/config/parse';
import { throwIfCancelled, toErrorInfo } from '../core/errors';
import type { ErrorInfo } from '../core/errors';
import type { ClusterStatus } from '../core/model';
import type { Cli } from './cli';
import { cliErrors } from './cliErrors';
import { resolved } from './secrets';

/** How many clusters are queried at once, as long as servers respond. */
const AT_ONCE = 32;
/**
 * If no server responds for this long, more clusters are queried at once. Waiting for a dead cluster costs only a
 * socket.
 */
const SILENCE = 250;
/**
 * A timeout is split into this many sleeps, so that time in which a busy machine could not read responses does not
 * count.
 */
const STEPS = 20;

/**
 * The channels that report each HTTP response: undici's, used for most systems (its docs/api/DiagnosticsChannel.md),
 * and that of Node's own client, used for Docker (nodejs.org/api/diagnostics_channel.html, "Built-in Channels").
 */
const ANSWERS = ['undici:request:headers', 'http.client.response.finish'];

/** A cluster's status, or the error that prevented reading it. */
export interface Answer {
  status?: ClusterStatus;
  error?: Omit<ErrorInfo, 'detail'>;
}

/**
 * Queries the status of clusters: a limited number at once while servers respond, and more while none does. The results
 * are in the order of the clusters.
 *
 * @param timeoutSeconds for each cluster, counted from the start of its query
 * @throws `core.cancelled`
 */
export async function askClusters(
  cli: Cli,
  clusters: readonly ClusterConfig[],
  seconds: number,
): Promise<Answer[]> {
  const limit = pLimit(AT_ONCE);
  const total = clusters.length;
  let done = 0;
  const tell = () => cli.context.progress({ phase: 'Checking the clusters', done, total });
  tell();
  const over = new AbortController();
  void widenInSilence(limit, over.signal);
  try {
    return await limit.map(clusters, async (cluster) => {
      const answer = await ask(cli, cluster, seconds);
      done += 1;
      tell();
      return answer;
    });
  } finally {
    over.abort();
  }
}

/** Doubles the concurrency whenever no server has responded for a while. */
async function widenInSilence(limit: LimitFunction, over: AbortSignal): Promise<void> {
  let answers = 0;
  const count = () => void (answers += 1);
  for (const channel of ANSWERS) subscribe(channel, count);
  while (!over.aborted) {
    const before = answers;
    await patience(SILENCE, over);
    if (answers === before) limit.concurrency *= 2;
  }
  for (const channel of ANSWERS) unsubscribe(channel, count);
}

async function patience(milliseconds: number, over: AbortSignal): Promise<void> {
  for (let step = 0; step < STEPS && !over.aborted; step += 1) {
    await delay(milliseconds / STEPS, undefined, { signal: over }).catch(() => undefined);
  }
}

async function ask(cli: Cli, cluster: ClusterConfig, seconds: number): Promise<Answer> {
  const { context } = cli;
  throwIfCancelled(context.signal);
  const late = new AbortController();
  const answered = new AbortController();
  const expired = async (): Promise<never> => {
    await patience(seconds * 1000, answered.signal);
    late.abort();
    const message = `Cluster "${cluster.name}" did not respond within ${seconds} s.`;
    throw cliErrors.noAnswer({ message });
  };
  const signal = AbortSignal.any([context.signal, late.signal]);
  try {
    const ready = await resolved(cli, cluster, { ask: false });
    const operations = await cli.operations();
    const asked = operations.status(
      { cluster: ready },
      { ...context, progress: () => undefined, signal },
    );
    return { status: await Promise.race([asked, expired()]) };
  } catch (error) {
    throwIfCancelled(context.signal);
    const { detail, ...info } = toErrorInfo(error);
    if (detail !== undefined) context.log.debug(detail);
    return { error: info };
  } finally {
    answered.abort();
  }
}
