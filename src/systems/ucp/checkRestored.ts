import type { RestoreCheck, RunContext, WholeRequest } from '../../core/ports';
import { pauseFor } from '../shared/retry';
import type { UcpConnections } from './connections';
import { ucpErrors } from './errors';
import { managersHealth, reachManagers, type ManagersHealth } from './healthyManagers';
import { pingWords } from './ping';

const PAUSE = 2000;

/**
 * Waits after a restore until every manager with UCP is healthy.
 *
 * @throws `ucp.notHealthy` if that takes longer than `timeouts.healthy`
 */
export async function checkRestored(
  ucp: UcpConnections,
  { content }: Pick<WholeRequest, 'content'>,
  context: RunContext,
): Promise<RestoreCheck[]> {
  const { expected, left } = await untilHealthy(ucp, context, content.facts);
  return [
    { name: 'Healthy managers', expected: expected.length, found: expected.length },
    ...left.map(({ name, why }) => ({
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
export async function untilHealthy(
  ucp: UcpConnections,
  context: RunContext,
  facts?: Readonly<Record<string, unknown>>,
): Promise<ManagersHealth> {
  const { timeouts } = ucp.connection;
  const end = performance.now() + timeouts.healthy * 1000;
  for (;;) {
    // Connect again each time: a restore may have created the swarm, and engines return errors meanwhile.
    const health = await look();
    if ('expected' in health) {
      const { expected } = health;
      const done = expected.filter(({ answer }) => answer.state === 'healthy').length;
      context.progress({
        phase: 'Waiting for healthy managers',
        done,
        total: expected.length,
        unit: 'records',
      });
      if (expected.length > 0 && done === expected.length) return health;
    }
    if (performance.now() > end) throw notHealthy(health, timeouts.healthy);
    await pauseFor(PAUSE, context.signal);
  }

  async function look(): Promise<ManagersHealth | { failure: unknown }> {
    try {
      return await managersHealth(ucp, await reachManagers(ucp, context), context, facts);
    } catch (failure) {
      context.signal.throwIfAborted();
      return { failure };
    }
  }
}

function notHealthy(health: ManagersHealth | { failure: unknown }, seconds: number) {
  if ('failure' in health) {
    const why = health.failure instanceof Error ? ` ${health.failure.message}` : '';
    return ucpErrors.notHealthy({
      message: `The managers did not report their health within ${seconds} seconds.${why}`,
      cause: health.failure,
    });
  }
  const ill = health.expected.filter(({ answer }) => answer.state !== 'healthy');
  if (ill.length === 0) {
    return ucpErrors.notHealthy({
      message: `No manager started a controller within ${seconds} seconds.`,
    });
  }
  const told = ill.map(({ name, address, answer }) => `${name} (${address}) ${pingWords(answer)}`);
  const untrusted = ill.every(({ answer }) => answer.state === 'untrusted');
  return ucpErrors.notHealthy({
    message: `Not every manager was healthy within ${seconds} seconds: ${told.join('; ')}.`,
    ...(untrusted && {
      next: 'The restore itself is complete. Check /_ping by hand, and set `apiCaFile` to the file of the CA that signed the controllers’ certificate.',
    }),
  });
}
