import type { RestoreCheck, RunContext, WholeRestoreRequest } from '../../../core/ports';
import { defined } from '../../../core/util/defined';
import { sleepUnlessCancelled } from '../../../core/util/retry';
import type { UcpConnections } from '../api/connections';
import { ucpErrors } from '../errors';
import {
  checkManagersHealth,
  reachManagers,
  type ManagersHealth,
  type PingedManager,
} from '../health/managerHealth';
import { pingResultText } from '../health/ping';

const POLL_INTERVAL_MS = 2000;

/**
 * Waits after a restore until every manager with UCP is healthy.
 *
 * @throws `ucp.notHealthy` if that takes longer than `timeouts.healthy`
 */
export async function checkRestored(
  ucp: UcpConnections,
  { content }: Pick<WholeRestoreRequest, 'content'>,
  context: RunContext,
): Promise<RestoreCheck[]> {
  const { expected, skipped } = await waitUntilHealthy(ucp, context, content.facts);
  return [
    { name: 'Healthy managers', expected: expected.length, found: expected.length },
    ...skipped.map(({ name, why }) => ({
      name: `Manager ${name}: ${why}`,
      expected: 0,
      found: undefined,
    })),
  ];
}

/**
 * Polls the managers until all expected ones are healthy.
 *
 * @param facts `SnapshotReport.facts` of the restored backup, if known
 */
export async function waitUntilHealthy(
  ucp: UcpConnections,
  context: RunContext,
  facts?: Readonly<Record<string, unknown>>,
): Promise<ManagersHealth> {
  const { timeouts } = ucp.connection;
  const deadline = performance.now() + timeouts.healthy * 1000;
  for (;;) {
    // Connect again each time: a restore may have created the swarm, and engines return errors meanwhile.
    const health = await pollHealth();
    if ('expected' in health) {
      const { expected } = health;
      const done = expected.filter(({ answer }) => answer.state === 'healthy').length;
      context.progress({
        phase: waitingPhase(expected),
        done,
        total: expected.length,
        unit: 'records',
      });
      if (expected.length > 0 && done === expected.length) return health;
    }
    if (performance.now() > deadline) throw notHealthyError(health, timeouts.healthy);
    await sleepUnlessCancelled(POLL_INTERVAL_MS, context.signal);
  }

  async function pollHealth(): Promise<ManagersHealth | { failure: unknown }> {
    try {
      return await checkManagersHealth(ucp, await reachManagers(ucp, context), context, facts);
    } catch (failure) {
      context.signal.throwIfAborted();
      return { failure };
    }
  }
}

/** Names a manager that gives no usable answer, because a firewall or a wrong CA would otherwise look like a slow start. */
export function waitingPhase(managers: readonly PingedManager[]): string {
  const phase = 'Waiting for healthy managers';
  const unanswered = managers.find(
    ({ answer }) => answer.state === 'silent' || answer.state === 'untrusted',
  );
  return unanswered ? `${phase}: ${unanswered.name} ${pingResultText(unanswered.answer)}` : phase;
}

/** Returns the next step if all these managers have the same cause outside of UCP. */
export function adviceForAll(unhealthy: readonly PingedManager[]): string | undefined {
  if (unhealthy.every(({ answer }) => answer.state === 'untrusted'))
    return 'The restore itself is complete. Check /_ping by hand, and set `apiCaFile` to the file of the CA that signed the controllers’ certificate.';
  if (unhealthy.every(({ answer }) => answer.state === 'silent'))
    return 'The restore itself has finished. On that manager, run docker ps. If ucp-controller runs, let this machine reach its port: 443, or that of `apiAddress`. If it is still starting, raise `timeouts.healthy`.';
  return undefined;
}

function notHealthyError(health: ManagersHealth | { failure: unknown }, seconds: number) {
  if ('failure' in health) {
    const why = health.failure instanceof Error ? ` ${health.failure.message}` : '';
    return ucpErrors.notHealthy({
      message: `The managers did not report their health within ${seconds} seconds.${why}`,
      cause: health.failure,
    });
  }
  const unhealthy = health.expected.filter(({ answer }) => answer.state !== 'healthy');
  if (unhealthy.length === 0) {
    return ucpErrors.notHealthy({
      message: `No manager started a controller within ${seconds} seconds.`,
    });
  }
  const details = unhealthy.map(
    ({ name, address, answer }) => `${name} (${address}) ${pingResultText(answer)}`,
  );
  return ucpErrors.notHealthy({
    message: `Not every manager was healthy within ${seconds} seconds: ${details.join('; ')}.`,
    ...defined({ next: adviceForAll(unhealthy) }),
  });
}
