import pLimit, { type LimitFunction } from 'p-limit';
import { subscribe, unsubscribe } from 'node:diagnostics_channel';
import { setTimeout as delay } from 'node:timers/promises';
import type { ClusterConfig } from '../../core/config/parse';
import { type ErrorInfo, throwIfCancelled, toErrorInfo } from '../../core/errors';
import type { ClusterStatus } from '../../core/model/model';
import type { Cli } from '../cli';
import { cliErrors } from '../cliErrors';
import { resolveClusterSecrets, resolveConnectionSecrets } from '../secrets';

/** How many clusters are queried at once, as long as servers respond. */
const INITIAL_CONCURRENCY = 32;
/**
 * If no server responds for this long, more clusters are queried at once. Waiting for a dead cluster costs only a
 * socket.
 */
const IDLE_MS = 250;
/**
 * A timeout is split into this many sleeps, so that time in which a busy machine could not read responses does not
 * count.
 */
const SLEEP_STEPS = 20;

/** Reports each HTTP response (nodejs.org/api/diagnostics_channel.html, "Built-in Channels"). */
const RESPONSE_CHANNEL = 'http.client.response.finish';

/** A cluster's status, or the error that prevented reading it. */
export interface StatusResult {
  status?: ClusterStatus;
  error?: Omit<ErrorInfo, 'detail'>;
}

interface StatusOptions {
  /** Also reports an error if a cluster's credentials do not allow a backup. Default: true. */
  testAccess?: boolean;
  /** Also reports an error if the passphrase is missing. Default: `testAccess`. */
  needsPassphrase?: boolean;
  keysMaxAgeMs?: number;
  /** Set by the commands that have `--timeout`, so that only they advise it. */
  hasTimeoutOption?: boolean;
}

/**
 * Queries the status of clusters: a limited number at once while servers respond, and more while none does. The results
 * are in the order of the clusters.
 *
 * @param timeoutSeconds for each cluster, counted from the start of its query
 * @throws `core.cancelled`
 */
export async function queryClusterStatuses(
  cli: Cli,
  clusters: readonly ClusterConfig[],
  timeoutSeconds: number,
  options: StatusOptions = {},
): Promise<StatusResult[]> {
  const limit = pLimit(INITIAL_CONCURRENCY);
  const total = clusters.length;
  let done = 0;
  const reportProgress = () =>
    cli.context.progress({ phase: 'Checking the clusters', done, total });
  reportProgress();
  const finished = new AbortController();
  void raiseConcurrencyWhenIdle(limit, finished.signal);
  try {
    return await limit.map(clusters, async (cluster) => {
      const result = await queryClusterStatus(cli, cluster, timeoutSeconds, options);
      done += 1;
      reportProgress();
      return result;
    });
  } finally {
    finished.abort();
  }
}

/** Doubles the concurrency whenever no server has responded for a while. */
async function raiseConcurrencyWhenIdle(
  limit: LimitFunction,
  finished: AbortSignal,
): Promise<void> {
  let responses = 0;
  const count = () => void (responses += 1);
  subscribe(RESPONSE_CHANNEL, count);
  while (!finished.aborted) {
    const before = responses;
    await sleepInSteps(IDLE_MS, finished);
    if (responses === before) limit.concurrency *= 2;
  }
  unsubscribe(RESPONSE_CHANNEL, count);
}

async function sleepInSteps(milliseconds: number, finished: AbortSignal): Promise<void> {
  for (let step = 0; step < SLEEP_STEPS && !finished.aborted; step += 1) {
    await delay(milliseconds / SLEEP_STEPS, undefined, { signal: finished }).catch(() => undefined);
  }
}

async function queryClusterStatus(
  cli: Cli,
  cluster: ClusterConfig,
  timeoutSeconds: number,
  {
    testAccess = true,
    needsPassphrase = testAccess,
    keysMaxAgeMs,
    hasTimeoutOption,
  }: StatusOptions,
): Promise<StatusResult> {
  const { context } = cli;
  throwIfCancelled(context.signal);
  const timeout = new AbortController();
  const answered = new AbortController();
  const failOnTimeout = async (): Promise<never> => {
    await sleepInSteps(timeoutSeconds * 1000, answered.signal);
    timeout.abort();
    const message = `Cluster "${cluster.name}" did not respond within ${timeoutSeconds} s.`;
    const next = 'Check the address and the network, or wait longer with --timeout SECONDS.';
    throw cliErrors.noAnswer({ message, ...(hasTimeoutOption && { next }) });
  };
  const signal = AbortSignal.any([context.signal, timeout.signal]);
  try {
    const resolvedCluster = needsPassphrase
      ? await resolveClusterSecrets(cli, cluster, { ask: false })
      : await resolveConnectionSecrets(cli, cluster);
    const readStatus = await cli.services.statusOperation();
    const request = readStatus(
      { cluster: resolvedCluster, testAccess, keysMaxAgeMs, mode: cluster.policy?.mode },
      { ...context, progress: () => undefined, signal },
    );
    return { status: await Promise.race([request, failOnTimeout()]) };
  } catch (error) {
    throwIfCancelled(context.signal);
    const { detail, ...info } = toErrorInfo(error);
    if (detail !== undefined) context.log.debug(detail);
    return { error: info };
  } finally {
    answered.abort();
  }
}
